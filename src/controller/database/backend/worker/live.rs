//! Reads a Database and its Tenant from the API server, and writes the records that must precede a change on the server.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::Worker;
use super::stop::Stop;
use crate::api::Kind;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::cluster::objects;
use crate::controller::database::backend::Job;
use crate::controller::database::binding::Object;
use crate::controller::database::grants::GuestList;
use crate::objects::{Database, Instance, Metadata, Resource, Tenant};
use crate::rules::facts::Lookup;

const fn failed(message: String) -> Stop {
    Stop::Failed(DatabaseReason::Provisioning, message)
}

impl Worker<'_> {
    /// Returns the job with the current versions of its Database and Tenant. Fails if the Database is gone.
    pub(in super::super) async fn read_job(&self) -> Result<Job, Stop> {
        let database = match self.parse(Resource::Database, &self.read_database().await?) {
            Some(Object::Database(database)) if database.metadata.uid == self.uid() => *database,
            _ => return Err(gone()),
        };
        let tenant = self.read_tenant(&database).await?;
        Ok(Job { database, tenant, instance: self.instance.clone() })
    }

    /// Reads the guests, which are the Tenants in `spec.grants`, and their Databases from the API server. For each guest,
    /// reads the Databases that its Tenant names in spec or status, and those that the earlier list `known` has for it.
    pub(in super::super) async fn read_guests(&self, known: &GuestList) -> Result<GuestList, Stop> {
        let mut found = BTreeMap::new();
        let guests: Vec<_> = self.tenant.iter().flat_map(|owner| owner.grants.keys()).collect();
        for name in guests {
            let tenant = self.read_named_tenant(&name.namespace, &name.name).await?;
            let mut names = known.guest(name).map_or_default(|guest| guest.databases.clone());
            names.extend(tenant.as_ref().and_then(Tenant::named_database));
            names.extend(tenant.as_ref().and_then(Tenant::recorded_database).map(str::to_owned));

            let mut databases = Vec::new();
            for database_name in names {
                let read = self.read(Kind::PostgreSQLDatabase, None, &database_name).await?;
                if let Some(Object::Database(database)) =
                    read.and_then(|read| self.parse(Resource::Database, &read))
                {
                    databases.push(*database);
                }
            }
            found.insert(name, (tenant, databases));
        }

        Ok(GuestList::new(self.database, self.tenant, |name| match found.get(name) {
            Some((tenant, databases)) => (tenant.as_ref(), databases.iter().collect()),
            None => (None, Vec::new()),
        }))
    }

    /// Reads the Database and its Tenant again, and fails if a spec was edited, an object deleted, or the annotation
    /// `abandon` changed since the action was decided. Other annotations do not matter: removing `rotate` or `revoke` cancels
    /// nothing.
    pub(in super::super) async fn check_objects(&self) -> Result<(), Stop> {
        let version = |database: &Database, tenant: Option<&Tenant>| {
            // A Tenant whose deletion the Database has already recorded counts as gone.
            let tenant = tenant.filter(|tenant| !database.has_released(tenant));
            (
                database.metadata.generation,
                database.is_abandoned,
                tenant.map(|tenant| tenant.metadata.generation),
            )
        };
        let live = self.read_job().await?;
        let is_same = version(&live.database, live.tenant.as_ref()) == version(self.database, self.tenant);
        if is_same { Ok(()) } else { Err(Stop::Outdated) }
    }

    /// Replaces the Database's status, unless the Database has changed since it was read.
    pub(in super::super) async fn write_status(&self, status: PostgreSQLDatabaseStatus) -> Result<(), Stop> {
        let read = self.read_database().await?;
        if Metadata::of_object(Resource::Database, &read).as_ref() != Some(&self.database.metadata) {
            return Err(Stop::Outdated);
        }
        let databases = objects::collection(Kind::PostgreSQLDatabase, None);
        match objects::replace_status(&self.backend.client, &databases, &read, json!(status), false).await {
            Ok(_) => Ok(()),
            Err(error) if error.code() == Some(409) => Err(Stop::Outdated),
            Err(error) => Err(failed(format!(
                "The status of the PostgreSQLDatabase cannot be written: {}",
                error.message
            ))),
        }
    }

    async fn read_database(&self) -> Result<Value, Stop> {
        self.read(Kind::PostgreSQLDatabase, None, &self.database.metadata.name).await?.ok_or_else(gone)
    }

    pub(in super::super) async fn read_instance(&self, name: &str) -> Result<Option<Instance>, Stop> {
        let read = self.read(Kind::PostgreSQLInstance, None, name).await?;
        Ok(match read.and_then(|instance| self.parse(Resource::Instance, &instance)) {
            Some(Object::Instance(instance)) => Some(*instance),
            _ => None,
        })
    }

    pub(in super::super) async fn read_tenant(&self, database: &Database) -> Result<Option<Tenant>, Stop> {
        let Some(bound) = &database.tenant_ref else { return Ok(None) };
        let tenant = self.read_named_tenant(&bound.namespace, &bound.name).await?;
        Ok(tenant.filter(|tenant| tenant.metadata.uid == bound.uid))
    }

    /// Reads a Tenant from the API server. `None` if it does not exist or cannot be parsed, or if `namespace` is not a
    /// valid URL segment.
    async fn read_named_tenant(&self, namespace: &str, name: &str) -> Result<Option<Tenant>, Stop> {
        if !objects::is_segment(namespace) {
            return Ok(None);
        }
        let read = self.read(Kind::PostgreSQLTenant, Some(namespace), name).await?;
        Ok(match read.and_then(|tenant| self.parse(Resource::Tenant, &tenant)) {
            Some(Object::Tenant(tenant)) => Some(*tenant),
            _ => None,
        })
    }

    async fn read(&self, kind: Kind, namespace: Option<&str>, name: &str) -> Result<Option<Value>, Stop> {
        let unreadable = |why: String| failed(format!("The {} cannot be read: {why}", kind.as_str()));
        match objects::read(&self.backend.client, &objects::collection(kind, namespace), name).await {
            Lookup::Found(object) => Ok(Some(object)),
            Lookup::Absent => Ok(None),
            Lookup::Failed(failure) => Err(unreadable(failure.to_string())),
            Lookup::Forbidden => Err(unreadable("the controller may not get it".to_owned())),
            Lookup::NotServed | Lookup::NotInInput => {
                Err(unreadable("the API server does not serve this kind".to_owned()))
            }
        }
    }

    /// Lists the objects of `kind` whose selectable `field` has `value`.
    pub(in super::super) async fn list(
        &self,
        kind: Kind,
        field: &str,
        value: &str,
    ) -> Result<Vec<Value>, Stop> {
        let list =
            objects::list(&self.backend.client, &objects::collection(kind, None), &[(field, value)]).await;
        list.map_err(|failure| failed(format!("The {} cannot be listed: {failure}", kind.plural())))
    }

    pub(in super::super) fn parse(&self, resource: Resource, object: &Value) -> Option<Object> {
        Object::of_stored(resource, object, &self.backend.installation)
    }
}

fn gone() -> Stop {
    failed("The PostgreSQLDatabase no longer exists.".to_owned())
}
