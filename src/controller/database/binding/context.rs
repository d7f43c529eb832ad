//! What a reconcile knows besides the [`Graph`](super::Graph).

use super::observation::{Crds, Delivery, Observation, Withdrawal};
use super::outcome::{Outcome, Tried};
use super::step::StepName;

/// What a reconcile over a Tenant or a Database has found out so far.
#[derive(Clone, Debug, Default)]
pub struct Context {
    /// What is known of the database on its server. For a Tenant it is the one that the Tenant names.
    pub observation: Observation,
    /// What is known of the Tenant's Secret.
    pub delivery: Delivery,
    /// Whether the ExternalSecrets of a Tenant that is being deleted were removed.
    pub withdrawal: Withdrawal,
    /// The state of the CRDs.
    pub crds: Crds,
    /// Whether the Tenant's namespace is being deleted.
    pub is_terminating: bool,
    /// What became of the step that this reconcile has tried, if it was not done.
    pub tried: Option<Tried>,
}

impl Context {
    /// What became of the step that was tried, whichever it was.
    pub(super) fn outcome(&self) -> Option<&Outcome> {
        self.tried.as_ref().map(|tried| &tried.outcome)
    }

    /// The API server's message, if it has refused this step.
    pub(super) fn refusal(&self, step: StepName) -> Option<&str> {
        match self.tried.as_ref()? {
            Tried { step: tried, outcome: Outcome::Refused { message } } if *tried == step => Some(message),
            _ => None,
        }
    }
}
