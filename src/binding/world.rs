//! What a plan for one object looks at, by the [`Graph`](super::Graph) and by what its pass knows besides.

use super::claims::Claims;
use super::observed::{DeliveredObject, Instance, ObservedDatabase, Tenant};
use super::outcome::Tried;
use super::servers::{Delivery, Observation};

/// What the plan for a Tenant looks at.
#[derive(Clone, Debug, Default)]
pub struct TenantWorld {
    /// The Tenant.
    pub tenant: Option<Tenant>,
    /// Every Database whose `spec.tenantRef.uid` is the Tenant's UID, by name.
    pub carrying: Vec<ObservedDatabase>,
    /// The Database of [`Tenant::named_database`].
    pub named: Option<ObservedDatabase>,
    /// The Database of [`Tenant::recorded_database`].
    pub recorded: Option<ObservedDatabase>,
    /// The Instance that the Tenant names, or that of the Database it names.
    pub instance: Option<Instance>,
    /// The claims that `named` needs, or that the Database needs that is to be made.
    pub claims: Claims,
    /// Whether the Tenant's namespace is being deleted.
    pub is_terminating: bool,
    /// What is known of `named` on its server.
    pub observation: Observation,
    /// What is known of the Tenant's Secret.
    pub delivery: Delivery,
    /// The ExternalSecrets that were delivered to the Tenant; none where they cannot be listed. Only needed while it is being
    /// deleted.
    pub delivered: Option<Vec<DeliveredObject>>,
    /// What became of the step that this very pass has tried, if it was not done.
    pub tried: Option<Tried>,
}

/// What the plan for a Database looks at.
#[derive(Clone, Debug, Default)]
pub struct DatabaseWorld {
    /// The Database, and the Tenants that say they are bound to it.
    pub database: Option<ObservedDatabase>,
    /// The Tenant at the namespace and name that the Database has on record.
    pub tenant: Option<Tenant>,
    /// The names of the other Databases with the same `spec.tenantRef.uid`.
    pub siblings: Vec<String>,
    /// The Tenants that ask for this Database.
    pub asking: Vec<Tenant>,
    /// The Instance of `spec.instanceRef`.
    pub instance: Option<Instance>,
    /// The claims that it needs.
    pub claims: Claims,
    /// The names of all claim Leases whose holder is this Database: a net for lost status.
    pub owned_claims: Vec<String>,
    /// What is known of the database on its server.
    pub observation: Observation,
    /// What became of the step that this very pass has tried, if it was not done.
    pub tried: Option<Tried>,
}

impl DatabaseWorld {
    /// The extensions that the Tenant asks for that it is bound to.
    pub fn extensions(&self) -> &[String] {
        let bound = self.database.as_ref().and_then(|seen| seen.database.tenant_ref.as_ref());
        match (bound, &self.tenant) {
            (Some(bound), Some(tenant)) if tenant.metadata.uid == bound.uid => &tenant.extensions,
            _ => &[],
        }
    }
}
