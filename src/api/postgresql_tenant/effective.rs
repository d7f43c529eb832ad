//! A borrowed view of a raw `PostgreSQLTenant` with defaults applied.

use serde_json::Value;

use super::EXTENSIONS;
use super::delivery::STANDARD_KEYS;
use crate::api::names::DELIVERY_SUFFIX;
use crate::api::raw::{self, Indexed};

/// A Tenant's `spec` with every default filled in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveTenant<'a> {
    /// `metadata.name`, if set. The default names of the database, role and Secret derive from it.
    pub name: Option<&'a str>,
    /// `metadata.namespace`, if the object has one.
    pub namespace: Option<&'a str>,
    /// Where the database comes from.
    pub source: TenantSource<'a>,
    /// `extensions` in order, up to the schema's limit.
    pub extensions: Vec<Indexed<&'a str>>,
    /// `secretName` as written; [`EffectiveTenant::secret_name`] fills in the default.
    pub declared_secret_name: Option<&'a str>,
    /// `delivery` as written.
    pub delivery: Option<&'a Value>,
}

/// Where a Tenant's database comes from. A valid Tenant has exactly one source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TenantSource<'a> {
    /// `provision`: a database is made.
    Provision(EffectiveProvision<'a>),
    /// `databaseRef`: an existing database, by name; the name is absent only in an invalid Tenant.
    DatabaseRef(Option<&'a str>),
    /// Both are declared: invalid.
    Both {
        /// `provision`.
        provision: EffectiveProvision<'a>,
        /// `databaseRef.name`.
        database_ref: Option<&'a str>,
    },
    /// Neither is declared: invalid.
    Neither,
}

/// `provision` as written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EffectiveProvision<'a> {
    /// `instanceRef.name`; absent only in an invalid Tenant.
    pub instance: Option<&'a str>,
    /// `database` as written; [`EffectiveTenant::database`] fills in the default.
    pub database: Option<&'a str>,
    /// `loginRole` as written; [`EffectiveTenant::login_role`] fills in the default.
    pub login_role: Option<&'a str>,
    /// `locale`, if set.
    pub locale: Option<&'a str>,
    /// `encoding`, if set.
    pub encoding: Option<&'a str>,
}

impl<'a> TenantSource<'a> {
    /// `provision`, if declared.
    pub const fn provision(&self) -> Option<EffectiveProvision<'a>> {
        match self {
            Self::Provision(provision) | Self::Both { provision, .. } => Some(*provision),
            Self::DatabaseRef(_) | Self::Neither => None,
        }
    }

    /// `databaseRef.name`, if declared.
    pub const fn database_ref(&self) -> Option<&'a str> {
        match self {
            Self::DatabaseRef(name) | Self::Both { database_ref: name, .. } => *name,
            Self::Provision(_) | Self::Neither => None,
        }
    }
}

/// The default name of the Secret that `tenant` gets from `instance`.
pub fn delivery_name(instance: &str, tenant: &str) -> String {
    format!("{instance}-{tenant}-{DELIVERY_SUFFIX}")
}

impl<'a> EffectiveTenant<'a> {
    /// Reads a whole object.
    pub fn of_object(object: &'a Value) -> Self {
        let metadata = raw::object(Some(object), "metadata");
        Self {
            namespace: raw::text(metadata, "namespace"),
            ..Self::of_spec(raw::text(metadata, "name"), raw::field(Some(object), "spec"))
        }
    }

    /// Reads a `spec` of the Tenant with this name; an absent one reads as empty.
    pub fn of_spec(name: Option<&'a str>, spec: Option<&'a Value>) -> Self {
        let provision = raw::object(spec, "provision").map(|provision| EffectiveProvision {
            instance: raw::text(raw::object(Some(provision), "instanceRef"), "name"),
            database: raw::text(Some(provision), "database"),
            login_role: raw::text(Some(provision), "loginRole"),
            locale: raw::text(Some(provision), "locale"),
            encoding: raw::text(Some(provision), "encoding"),
        });
        let database_ref =
            raw::object(spec, "databaseRef").map(|reference| raw::text(Some(reference), "name"));
        let source = match (provision, database_ref) {
            (Some(provision), None) => TenantSource::Provision(provision),
            (None, Some(database_ref)) => TenantSource::DatabaseRef(database_ref),
            (Some(provision), Some(database_ref)) => TenantSource::Both { provision, database_ref },
            (None, None) => TenantSource::Neither,
        };
        Self {
            name,
            namespace: None,
            source,
            extensions: raw::texts(spec, "extensions")
                .take_while(|extension| extension.index < EXTENSIONS)
                .collect(),
            declared_secret_name: raw::text(spec, "secretName"),
            delivery: raw::object(spec, "delivery"),
        }
    }

    /// The name of the database to create, by default the Tenant's name. `None` with `databaseRef`, or without any
    /// name.
    pub fn database(&self) -> Option<&'a str> {
        self.source.provision()?.database.or(self.name)
    }

    /// The name of the role to create, by default the Tenant's name. `None` with `databaseRef`, or without any name.
    pub fn login_role(&self) -> Option<&'a str> {
        self.source.provision()?.login_role.or(self.name)
    }

    /// `provision.instanceRef.name`. With `databaseRef`, the Instance comes from the Database instead.
    pub fn instance(&self) -> Option<&'a str> {
        self.source.provision()?.instance
    }

    /// The name of the ExternalSecret that is delivered from `instance`: `<instance>-<tenant>-postgresql`.
    pub fn delivery_name(&self, instance: &str) -> Option<String> {
        self.name.map(|name| delivery_name(instance, name))
    }

    /// The name of the delivered Secret: `secretName`, or by default the ExternalSecret's name.
    pub fn secret_name(&self, instance: &str) -> Option<String> {
        self.declared_secret_name.map(str::to_owned).or_else(|| self.delivery_name(instance))
    }

    /// Every key that the delivered Secret may have: the [`STANDARD_KEYS`] and those in `delivery.keys`.
    pub fn secret_keys(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let added = raw::object(self.delivery, "keys").and_then(Value::as_object);
        STANDARD_KEYS.into_iter().chain(added.into_iter().flatten().map(|(key, _)| key.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn names_default_to_the_tenants_own() {
        let object = json!({"metadata": {"name": "orders", "namespace": "shop"}, "spec": {
            "provision": {"instanceRef": {"name": "main"}, "loginRole": "orders_app"},
        }});
        let tenant = EffectiveTenant::of_object(&object);
        assert_eq!(tenant.namespace, Some("shop"));
        assert_eq!(tenant.database(), Some("orders"));
        assert_eq!(tenant.login_role(), Some("orders_app"));
        assert_eq!(tenant.instance(), Some("main"));
        assert_eq!(tenant.secret_name("main").as_deref(), Some("main-orders-postgresql"));
    }

    #[test]
    fn an_existing_database_gives_the_names() {
        let object = json!({"metadata": {"name": "orders"}, "spec": {
            "databaseRef": {"name": "legacy"}, "secretName": "db", "extensions": ["hstore", 3, "citext"],
        }});
        let tenant = EffectiveTenant::of_object(&object);
        assert_eq!(tenant.source, TenantSource::DatabaseRef(Some("legacy")));
        assert_eq!((tenant.database(), tenant.instance()), (None, None));
        assert_eq!(tenant.secret_name("main").as_deref(), Some("db"));
        assert_eq!(tenant.extensions[1], Indexed { index: 2, value: "citext" });
    }

    #[test]
    fn both_and_neither_source_are_distinguished() {
        let both = json!({"provision": {}, "databaseRef": {}});
        assert!(matches!(EffectiveTenant::of_spec(None, Some(&both)).source, TenantSource::Both { .. }));
        assert_eq!(EffectiveTenant::of_spec(None, None::<&Value>).source, TenantSource::Neither);
        let wrong = json!({"provision": "yes", "databaseRef": {"name": 7}});
        assert_eq!(EffectiveTenant::of_spec(None, Some(&wrong)).source, TenantSource::DatabaseRef(None));
    }
}
