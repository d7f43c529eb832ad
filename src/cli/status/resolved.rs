//! Decides which Events are out of date. To call a problem resolved needs proof, because some Warnings report something
//! lasting that no condition repeats, such as ChangeUnconfirmed.

use serde_json::Value;

use super::revocation;
use crate::api::Kind;
use crate::api::conditions::{
    Condition, ConditionStatus, ContractReason, DatabaseCondition, DatabaseReason, Health, InstanceReason,
    PasswordChangeReason, PodsCondition, PodsReason, READY, RotationReason, TenantReason,
};
use crate::api::postgresql_tenant::grants::GrantReason;
use crate::cli::json::{conditions, generation, text_at};
use crate::cli::view::{DatabaseView, TenantView};

/// What has become of the state that an Event reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// Nothing shows that it has ended.
    Open,
    /// Ready has another reason now. The problem may be over, or only hidden by a worse one, as an outage hides a taken name.
    Replaced,
    /// The problem is over.
    Resolved,
}

/// The outcome of each of an object's `events`. They are ordered from the oldest to the newest.
pub(super) fn among(kind: Kind, object: &Value, events: &[Value]) -> Vec<Outcome> {
    let status = Status { kind, object, conditions: conditions(object) };
    let last_recovery = events.iter().rposition(|event| is_recovery(kind, event));

    let mut outcomes = Vec::new();
    for (position, event) in events.iter().enumerate() {
        let was_ready_since = last_recovery.is_some_and(|recovery| position < recovery);
        outcomes.push(status.outcome(text_at(event, "/reason"), was_ready_since));
    }
    outcomes
}

/// Whether the Event says that its object has become Ready again.
fn is_recovery(kind: Kind, event: &Value) -> bool {
    let reason = text_at(event, "/reason");
    // A Database also gets the Event Bound before it is verified.
    health(kind, reason) == Some(Health::Healthy) && reason != DatabaseReason::Bound.as_str()
}

/// The health that a reason of Ready stands for. `None` for any other word.
fn health(kind: Kind, reason: &str) -> Option<Health> {
    match kind {
        Kind::SecretContract => ContractReason::from_word(reason).map(ContractReason::health),
        Kind::PostgreSQLInstance => InstanceReason::from_word(reason).map(InstanceReason::health),
        Kind::PostgreSQLDatabase => DatabaseReason::from_word(reason).map(DatabaseReason::health),
        Kind::PostgreSQLTenant => TenantReason::from_word(reason).map(TenantReason::health),
    }
}

struct Status<'a> {
    kind: Kind,
    object: &'a Value,
    conditions: Vec<Condition>,
}

impl Status<'_> {
    fn outcome(&self, reason: &str, was_ready_since: bool) -> Outcome {
        if self.conditions.iter().any(|condition| condition.reason == reason) {
            Outcome::Open
        } else if self.shows_end_of(reason, was_ready_since) {
            Outcome::Resolved
        } else if self.has_replaced(reason) {
            Outcome::Replaced
        } else {
            Outcome::Open
        }
    }

    /// Whether `reason`, which no condition has now, was one of Ready and has given way to another.
    fn has_replaced(&self, reason: &str) -> bool {
        // The Event Released says what became of the former team's password, which outlasts the phase.
        if health(self.kind, reason).is_none() || reason == DatabaseReason::Released.as_str() {
            return false;
        }

        // RotationComplete can have the reason DeliveryPending too, and Ready says nothing about that.
        let has_rotation =
            self.conditions.iter().any(|it| it.type_ == DatabaseCondition::RotationComplete.as_str());
        if has_rotation && self.proves_end_of_rotation_problem(reason) == Some(false) {
            return false;
        }

        self.conditions.iter().any(|condition| condition.type_ == READY)
    }

    /// Whether each part of the status that can have `reason` is in order now. False if no part can have it.
    fn shows_end_of(&self, reason: &str, was_ready_since: bool) -> bool {
        let mut proofs = Vec::new();
        if health(self.kind, reason).is_some_and(|health| health != Health::Healthy) {
            proofs.push(was_ready_since || self.holds(READY));
        }

        if self.kind == Kind::SecretContract {
            // Nodes keep a replaced immutable Secret in their caches, whatever the condition says.
            let is_lasting = reason == PodsReason::ImmutableSecretReplaced.as_str();
            if PodsReason::from_word(reason).is_some_and(|it| it.status() != ConditionStatus::True) {
                proofs.push(!is_lasting && self.holds(PodsCondition::PodsCurrent.as_str()));
            }
        } else {
            proofs.extend(self.proves_end_of_rotation_problem(reason));
            // During an outage, the condition no longer reports an old role that can still log in.
            if reason == PasswordChangeReason::RetirementPending.as_str() {
                return false;
            }

            if PasswordChangeReason::from_word(reason).is_some() {
                let is_requested = revocation::warning(self.kind, self.object).is_some();
                proofs.push(self.lacks(DatabaseCondition::PasswordChangePending) && !is_requested);
            }
            if GrantReason::from_word(reason).is_some_and(|it| it != GrantReason::Granted) {
                proofs.push(self.are_grants_in_order());
            }
        }

        !proofs.is_empty() && proofs.iter().all(|proof| *proof)
    }

    /// Whether RotationComplete is in order. `None` if `reason` is no problem of that condition.
    fn proves_end_of_rotation_problem(&self, reason: &str) -> Option<bool> {
        let normal = [RotationReason::Complete, RotationReason::OverlapRunning];
        if normal.contains(&RotationReason::from_word(reason)?) {
            return None;
        }
        let type_ = DatabaseCondition::RotationComplete;
        let reason = self.current(type_.as_str()).and_then(|it| RotationReason::from_word(&it.reason));
        Some(self.lacks(type_) || reason.is_some_and(|reason| normal.contains(&reason)))
    }

    fn are_grants_in_order(&self) -> bool {
        // During an outage, a Database with grants stays Ready, and leaves the report to its Tenant.
        let database = DatabaseView::of(self.object);
        if database.status.has_grants || database.may_hide_work || !self.holds(READY) {
            return false;
        }
        let tenant = TenantView::of(self.object);
        self.lacks(DatabaseCondition::GrantsEnding)
            && !tenant.may_hide_work
            && tenant.status.grants.iter().all(|grant| grant.reason == GrantReason::Granted.as_str())
    }

    /// The condition `type_`, if it is about the object's present generation.
    fn current(&self, type_: &str) -> Option<&Condition> {
        let generation = generation(self.object);
        self.conditions.iter().find(|it| it.type_ == type_ && it.observed_generation >= generation)
    }

    fn holds(&self, type_: &str) -> bool {
        self.current(type_).is_some_and(|condition| condition.status == ConditionStatus::True)
    }

    /// Whether the controller has left the condition out. An empty or outdated status is no evidence of that.
    fn lacks(&self, type_: DatabaseCondition) -> bool {
        self.current(READY).is_some() && !self.conditions.iter().any(|it| it.type_ == type_.as_str())
    }
}
