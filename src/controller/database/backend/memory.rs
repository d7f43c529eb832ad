//! What this process has seen of each server and database. Losing it costs a look, never a wrong step.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

use super::access::Access;
use super::connections::Connections;
use super::{FIRST_RETRY, LOOK, PROOF, RETRY};
use crate::controller::database::binding::{
    Database, Delivery, Instance, InstanceObservation, Observation, Tenant,
};
use crate::controller::runtime::retry;

/// Everything that is known.
#[derive(Default)]
pub(super) struct Memory {
    /// By the name of the Instance.
    pub(super) servers: HashMap<String, ServerSeen>,
    /// By the UID of the Database.
    pub(super) databases: HashMap<String, DatabaseSeen>,
}

impl Memory {
    pub(super) fn server(&mut self, instance: &str) -> &mut ServerSeen {
        self.servers.entry(instance.to_owned()).or_default()
    }

    pub(super) fn database(&mut self, database: &Database) -> &mut DatabaseSeen {
        self.databases.entry(database.metadata.uid.clone()).or_default()
    }
}

/// The connections to a server, and the outcome of the last look at it.
#[derive(Default)]
pub(super) struct ServerSeen {
    pub(super) connections: Arc<Connections>,
    /// The Instance that it is about, and its generation.
    pub(super) about: (String, i64),
    pub(super) observation: InstanceObservation,
    pub(super) access: Option<Arc<Access>>,
    /// When it is looked at again.
    pub(super) next: Option<Instant>,
    /// The markers that were found.
    pub(super) markers: BTreeSet<String>,
}

impl ServerSeen {
    /// What is known of the server of this version of an Instance.
    pub(super) fn observation(&self, instance: &Instance) -> InstanceObservation {
        let is_due = self.next.is_none_or(|next| next <= Instant::now());
        if is_due || self.about != about(instance) {
            InstanceObservation::Due
        } else {
            self.observation.clone()
        }
    }

    /// Why the server cannot be used; none if it can.
    pub(super) fn fault(&self) -> Option<&str> {
        match &self.observation {
            InstanceObservation::Failed { message, .. } => Some(message),
            _ => None,
        }
    }

    /// Whether the last look has found that the server can be used.
    pub(super) fn is_usable(&self) -> bool {
        self.fault().is_none() && self.access.is_some()
    }

    /// How the server of this very Instance is reached, or why nothing can be done on it now.
    pub(super) fn access_to(&self, instance: &Instance) -> Result<Arc<Access>, String> {
        match (self.fault(), &self.access) {
            (None, Some(access)) if self.about.0 == instance.metadata.uid => Ok(access.clone()),
            (fault, _) => Err(fault.unwrap_or("it was not looked at yet").to_owned()),
        }
    }
}

pub(super) fn about(instance: &Instance) -> (String, i64) {
    (instance.metadata.uid.clone(), instance.metadata.generation)
}

/// The Secret of a Tenant, as it was delivered and not touched since.
pub(super) struct DeliveredSecret {
    pub(super) tenant_uid: String,
    pub(super) secret_name: Option<String>,
    pub(super) access: Arc<Access>,
    pub(super) outcome: Delivery,
}

impl DeliveredSecret {
    /// Whether this Tenant would get the same on a server that is reached so.
    pub(super) fn is_for(&self, tenant: &Tenant, access: Option<&Arc<Access>>) -> bool {
        self.tenant_uid == tenant.metadata.uid
            && self.secret_name == tenant.secret_name
            && access.is_some_and(|access| self.access.endpoint == access.endpoint)
    }
}

/// What is known of one database.
#[derive(Default)]
pub(super) struct DatabaseSeen {
    /// What its Tenant has, since the last look.
    pub(super) delivered: Option<DeliveredSecret>,
    /// How often the password or the delivered Secret may have changed.
    pub(super) doubts: u64,
    /// What was asked for at the last look, and what came of it.
    last: Option<(Asked, Observation)>,
    /// When it is looked at again.
    pub(super) next: Option<Instant>,
    /// How often in a row it was not as it should be.
    failures: u32,
}

/// Everything whose change takes another look.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Asked {
    generation: i64,
    is_deleting: bool,
    rotation: Option<String>,
    former_uid: Option<String>,
    confirmed_database: Option<String>,
    extensions: Vec<String>,
    is_begun: bool,
}

impl Asked {
    fn of(database: &Database, extensions: &[String]) -> Self {
        Self {
            generation: database.metadata.generation,
            is_deleting: database.metadata.is_deleting,
            rotation: database.rotation.clone(),
            former_uid: database.former_uid.clone(),
            confirmed_database: database.confirmed_database.clone(),
            extensions: extensions.to_vec(),
            is_begun: database.status.attempt.is_some(),
        }
    }
}

impl DatabaseSeen {
    /// The outcome of the last look.
    pub(super) fn observation(&self) -> &Observation {
        self.last.as_ref().map_or(&Observation::NotYet, |(_, observation)| observation)
    }

    /// Whether it is to be looked at now: it is time, or something else is asked for than at the last look.
    pub(super) fn is_due(&self, database: &Database, extensions: &[String]) -> bool {
        self.next.is_none_or(|next| next <= Instant::now())
            || self.last.as_ref().is_none_or(|(asked, _)| *asked != Asked::of(database, extensions))
    }

    /// Neither what was delivered nor a delivery that is under way counts any more.
    pub(super) fn doubt_delivery(&mut self) {
        self.delivered = None;
        self.doubts += 1;
    }

    /// Takes in the outcome of a look; whether its Tenant has to know. What was delivered is compared again after each.
    pub(super) fn learn(
        &mut self,
        database: &Database,
        extensions: &[String],
        observation: Observation,
    ) -> bool {
        let is_verified = matches!(observation, Observation::Verified { .. });
        let rest = if is_verified {
            self.failures = 0;
            // Others set the password of an import, and say so nowhere but in a Secret that is not watched.
            retry::spread(if database.is_import() { LOOK } else { PROOF }, 0.33, &database.metadata.uid)
        } else {
            let doubled = FIRST_RETRY.saturating_mul(2_u32.saturating_pow(self.failures));
            self.failures = self.failures.saturating_add(1);
            doubled.min(RETRY)
        };
        let is_news = is_verified || self.delivered.is_some() || *self.observation() != observation;
        self.doubt_delivery();
        self.last = Some((Asked::of(database, extensions), observation));
        self.next = Some(Instant::now() + rest);
        is_news
    }
}
