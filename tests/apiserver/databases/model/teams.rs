//! Keeps the teams apart. Each has a marker row in its database, which no other team may read or drop.

use harness::lab::{DATABASE, TENANT, uid};
use serde_json::json;

use super::clients::{Catalog, Login};
use super::record::{Data, Record};
use super::run::Run;
use super::steps::Name;
use super::waiting::{is_ready, require};

impl Run<'_> {
    /// Ends the bookkeeping for a database that has no objects any more. Its applications keep running.
    pub fn retire(&mut self, name: Name) {
        let mut record = std::mem::take(&mut self[name]);
        self[name].consumers = std::mem::take(&mut record.consumers);
        self.former.push(record);
    }

    /// A team in another namespace takes the names of a dropped database, and then deletes its objects with `Retain`.
    pub fn reuse_names(&mut self, name: Name) {
        let (lab, owner) = (&self.world.lab, self[name].owner.clone());
        self.retire(name);
        let namespace = format!("{}-team-{}", lab.namespace, self.step);
        let tenant = format!("{namespace}/{}", name.as_str());
        lab.another_namespace(&namespace);
        let spec =
            json!({"provision": {"instanceRef": {"name": "main"}, "database": owner, "loginRole": owner}});
        let database = format!("tenant-{}", uid(&lab.create(TENANT, &tenant, &spec)));
        self.until(|_, _| require(is_ready(&lab.get(TENANT, &tenant)), "another team gets the freed names"));

        let marker = format!("another team of step {}", self.step);
        let statements = format!(
            "SET ROLE {owner}; CREATE TABLE marker AS SELECT '{marker}'; \
             SELECT unnest(ARRAY[oid, datdba]) FROM pg_database WHERE datname = current_database()"
        );
        let [database_oid, role_oid] = self.clients.as_superuser(&owner, &statements).try_into().unwrap();
        self.former.push(Record {
            owner,
            data: Some(Data { marker, database_oid, role_oid }),
            ..Record::default()
        });

        lab.delete(TENANT, &tenant);
        lab.delete(DATABASE, &database);
        self.until(|_, _| {
            let are_gone = lab.find(DATABASE, &database).is_none() && lab.find(TENANT, &tenant).is_none();
            require(are_gone, "the other team's objects are gone")
        });
        lab.delete_namespace(&namespace);
    }

    /// Asserts that `login`, which was delivered for `name`, cannot read the marker row of another team.
    pub fn check_isolation(&mut self, name: Name, login: &Login, catalog: &Catalog) {
        let own = &self.records[name as usize];
        let others = self.records.iter().chain(&self.former).filter(|other| other.database != own.database);
        for data in others.filter_map(|other| other.data.as_ref()) {
            if let Some(database) = catalog.databases.get(&data.database_oid)
                && self.tried_markers.insert((login.password.clone(), data.marker.clone()))
            {
                assert!(
                    self.clients.read_marker(login, database).as_ref() != Some(&data.marker),
                    "Teams are kept apart: the login in {:?} reads {:?}",
                    login.secret,
                    data.marker
                );
            }
        }
    }

    /// Asserts that the databases whose objects went without a drop are still there.
    pub fn check_retained(&self, catalog: &Catalog) {
        for data in self.former.iter().filter_map(Record::retained) {
            let stays = catalog.databases.contains_key(&data.database_oid);
            assert!(stays, "Data is dropped only on request: the retained {:?} is gone", data.marker);
        }
    }

    /// The row versions and comments of the roles of those databases.
    pub fn retained_roles(&self) -> Vec<String> {
        let retained = self.former.iter().filter(|record| record.retained().is_some());
        let owners: Vec<&str> = retained.map(|record| record.owner.as_str()).collect();
        self.role_versions(&owners)
    }

    /// The row versions and comments of these owners and their twins.
    pub fn role_versions(&self, owners: &[&str]) -> Vec<String> {
        let query = format!(
            "SELECT concat_ws(' ', rolname, xmin, shobj_description(oid, 'pg_authid')) FROM pg_authid \
             WHERE ltrim(rolname, '_') = ANY ('{{{}}}') ORDER BY 1",
            owners.join(",")
        );
        self.clients.as_superuser("postgres", &query)
    }
}
