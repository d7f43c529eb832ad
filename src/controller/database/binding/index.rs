//! Indexes objects by their *links*, the names and UIDs that they have or refer to, so that a planner need not scan all
//! objects.

use std::collections::{BTreeSet, HashMap};

use super::claims::ClaimKind;
use super::graph::Object;
use crate::objects::{ObjectKey, ObjectName, Resource, Target};

/// An index key: a name or UID that an object has or refers to. Two objects can affect each other's reconciles only if they
/// share a link.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Link {
    /// An Instance, by name.
    Instance(String),
    /// A Database, by name.
    Database(String),
    /// A Database, by UID.
    DatabaseUid(String),
    /// A Tenant, by name.
    Tenant(ObjectName),
    /// A Tenant that a grant names.
    Guest(ObjectName),
    /// A Tenant, by UID.
    TenantUid(String),
    /// The name of a database or role on the server of an Instance.
    Claim { instance: String, kind: ClaimKind, name: String },
}

impl Link {
    pub(super) fn claim(instance: &str, kind: ClaimKind, name: &str) -> Self {
        Self::Claim { instance: instance.to_owned(), kind, name: name.to_owned() }
    }

    /// The index keys for a database on a server: its Instance, its database name and its role name.
    fn on_server(instance: &str, database: &str, login_role: &str) -> [Self; 3] {
        [
            Self::Instance(instance.to_owned()),
            Self::claim(instance, ClaimKind::Database, database),
            Self::claim(instance, ClaimKind::Role, login_role),
        ]
    }

    /// The keys under which `object` is indexed: the names and UIDs by which it identifies itself or refers to other
    /// objects, and the database and role names that it uses on a server. Related objects are found through a link that
    /// they share.
    pub(super) fn all(object: &Object) -> Vec<Self> {
        let metadata = object.metadata();
        let mut links = Vec::new();
        match object {
            Object::Instance(_) => links.push(Self::Instance(metadata.name.clone())),
            Object::Lease(lease) => {
                links.push(Self::DatabaseUid(lease.holder.clone()));
                links.extend(lease.database.clone().map(Self::Database));
            }
            Object::Database(database) => {
                links
                    .extend([Self::Database(metadata.name.clone()), Self::DatabaseUid(metadata.uid.clone())]);
                links.extend(Self::on_server(&database.instance, &database.database, &database.login_role));
                links.extend(database.tenant_ref.as_ref().map(|tenant| Self::TenantUid(tenant.uid.clone())));
                let tenant = database.named_tenant();
                links.extend(tenant.map(|(namespace, name)| Self::Tenant(ObjectName::new(namespace, name))));
            }
            Object::Tenant(tenant) => {
                links.extend([Self::Tenant(metadata.key().1), Self::TenantUid(metadata.uid.clone())]);
                links.extend(tenant.named_database().map(Self::Database));
                links.extend(tenant.named_guests().into_iter().map(Self::Guest));
                if let Some(record) = &tenant.status.database_ref {
                    links
                        .extend([Self::Database(record.name.clone()), Self::DatabaseUid(record.uid.clone())]);
                }
                if let Target::Provision { instance, database, login_role } = &tenant.target {
                    links.extend(Self::on_server(instance, database, login_role));
                }
            }
        }
        links
    }
}

/// Maps each link (a name or UID) to the keys of the objects that have it or refer to it.
#[derive(Clone, Debug, Default)]
pub(super) struct Index(HashMap<Link, BTreeSet<ObjectKey>>);

impl Index {
    /// Updates the index after an object changed from `before` to `after`. `None` means that the object does not exist.
    pub(super) fn replace(&mut self, key: &ObjectKey, before: Option<&Object>, after: Option<&Object>) {
        for link in before.into_iter().flat_map(Link::all) {
            if self.0.get_mut(&link).is_some_and(|keys| keys.remove(key) && keys.is_empty()) {
                self.0.remove(&link);
            }
        }
        for link in after.into_iter().flat_map(Link::all) {
            self.0.entry(link).or_default().insert(key.clone());
        }
    }

    /// The keys of the objects of one kind that are indexed under `link`, sorted by name.
    pub(super) fn keys<'a>(
        &'a self,
        resource: Resource,
        link: &Link,
    ) -> impl Iterator<Item = &'a ObjectKey> + use<'a> {
        // The keys are sorted by kind and then by name, so the empty name marks where this kind begins.
        let from_first = self.0.get(link).into_iter().flat_map(move |keys| keys.range(resource.key("")..));
        from_first.take_while(move |key| key.0 == resource)
    }
}
