//! Reads a Database and its Tenant from the API server, and writes the records that must precede a change on the server.

use serde_json::{Value, json};

use super::Job;
use super::job::Worker;
use super::stop::Stop;
use crate::api::Kind;
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::cluster::objects;
use crate::controller::database::binding::Object;
use crate::controller::database::objects::{Database, Metadata, Resource, Tenant};
use crate::rules::facts::Lookup;

const fn failed(message: String) -> Stop {
    Stop::Failed(DatabaseReason::Provisioning, message)
}

impl Worker<'_> {
    /// Returns the job with the current versions of its Database and Tenant. Fails if the Database is gone.
    pub(super) async fn read_job(&self) -> Result<Job, Stop> {
        let database = match self.parse(Resource::Database, &self.read_database().await?) {
            Some(Object::Database(database)) if database.metadata.uid == self.uid() => *database,
            _ => return Err(gone()),
        };
        let tenant = self.read_tenant(&database).await?;
        Ok(Job { database, tenant, instance: self.instance.clone() })
    }

    /// Fails if the Database or its Tenant was edited, deleted or abandoned since the action was decided. A request for a
    /// new password cannot be withdrawn by its annotation, so other annotations do not count.
    pub(super) async fn check_objects(&self) -> Result<(), Stop> {
        let version = |database: &Database, tenant: Option<&Tenant>| {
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
    pub(super) async fn write_status(&self, status: PostgreSQLDatabaseStatus) -> Result<(), Stop> {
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

    async fn read_tenant(&self, database: &Database) -> Result<Option<Tenant>, Stop> {
        let Some(bound) = database.tenant_ref.as_ref().filter(|bound| objects::is_segment(&bound.namespace))
        else {
            return Ok(None);
        };
        let read = self.read(Kind::PostgreSQLTenant, Some(&bound.namespace), &bound.name).await?;
        Ok(match read.and_then(|tenant| self.parse(Resource::Tenant, &tenant)) {
            Some(Object::Tenant(tenant)) if tenant.metadata.uid == bound.uid => Some(*tenant),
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
            Lookup::NotServed | Lookup::NotInInput => Err(unreadable("its kind is not served".to_owned())),
        }
    }

    fn parse(&self, resource: Resource, object: &Value) -> Option<Object> {
        Object::of_stored(resource, object, &self.backend.installation)
    }
}

fn gone() -> Stop {
    failed("The PostgreSQLDatabase no longer exists.".to_owned())
}
