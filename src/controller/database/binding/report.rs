//! Turns a desired status into a write, or into `Step::Idle` if the stored status already matches.

use jiff::Timestamp;

use super::observation::Observation;
use super::step::{EventReason, Operation, Status, Step, StepName};
use super::texts;
use crate::api::conditions::{
    Condition, ConditionStatus, DatabaseCondition, DatabaseReason, InstanceReason, READY, ReachabilityReason,
    TenantReason,
};
use crate::api::phases::{DatabasePhase, InstancePhase, TenantPhase};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_instance::PostgreSQLInstanceStatus;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::controller::database::objects::{Database, Instance, Metadata, Tenant};
use crate::rules::conditions::{Wanted, merged, same_ignoring_time};

pub(super) const LOGIN_VERIFIED: &str = DatabaseCondition::LoginVerified.as_str();

/// The desired Ready condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ready<R> {
    pub(super) status: ConditionStatus,
    pub(super) reason: R,
    pub(super) message: String,
}

impl<R: Copy> Ready<R> {
    /// Converts this to the desired Ready condition. `word` returns the reason as a string.
    fn wanted(&self, word: fn(R) -> &'static str) -> Wanted<'static> {
        Wanted { type_: READY, status: self.status, reason: word(self.reason), message: self.message.clone() }
    }

    pub(super) fn no(reason: R, message: impl Into<String>) -> Self {
        Self { status: ConditionStatus::False, reason, message: message.into() }
    }

    pub(super) fn yes(reason: R, message: impl Into<String>) -> Self {
        Self { status: ConditionStatus::True, reason, message: message.into() }
    }
}

/// Whether two statuses are equal, ignoring the conditions' timestamps.
fn is_same<S: Clone + PartialEq>(stored: &S, new: &S, conditions: fn(&mut S) -> &mut Vec<Condition>) -> bool {
    let (mut stored, mut new) = (stored.clone(), new.clone());
    let [before, after] = [&mut stored, &mut new].map(|status| std::mem::take(conditions(status)));
    stored == new && same_ignoring_time(&before, &after)
}

fn write(step: StepName, metadata: &Metadata, status: Status) -> Step {
    Step::write(step, Operation::ReplaceStatus { object: metadata.clone(), status })
}

/// The desired ServerReachable condition of a bound Tenant, or `None` if `observation` does not show whether the server is
/// up.
fn reachable(observation: &Observation) -> Option<Wanted<'static>> {
    let (status, reason, message) = match observation {
        Observation::Unreachable { message } => {
            (ConditionStatus::False, ReachabilityReason::ServerUnreachable.as_str(), texts::foreign(message))
        }
        // These results can only come from a server that responded.
        Observation::Verified { .. }
        | Observation::Failed {
            reason:
                DatabaseReason::Conflict | DatabaseReason::DatabaseLost | DatabaseReason::CredentialRefused,
            ..
        } => (
            ConditionStatus::True,
            ReachabilityReason::ServerReached.as_str(),
            texts::SERVER_REACHED.to_owned(),
        ),
        _ => return None,
    };
    Some(Wanted { type_: DatabaseCondition::ServerReachable.as_str(), status, reason, message })
}

impl Tenant {
    /// Plans a status write that changes only the conditions and the reclaim policy. Returns `Idle` if they are unchanged.
    pub(super) fn report_conditions(
        &self,
        conditions: Vec<Condition>,
        reclaim_policy: Option<String>,
    ) -> Step {
        if same_ignoring_time(&self.status.conditions, &conditions)
            && self.status.reclaim_policy == reclaim_policy
        {
            return Step::Idle;
        }
        let status = PostgreSQLTenantStatus { reclaim_policy, conditions, ..self.status.clone() };
        write(StepName::ReportStatus, &self.metadata, Status::Tenant(status.into()))
    }

    /// Plans a status write, or returns `Idle` if nothing would change. The new status is `fields` with the observed
    /// generation, the phase and the conditions Ready and ServerReachable filled in.
    pub(super) fn report(
        &self,
        step: StepName,
        phase: TenantPhase,
        fields: PostgreSQLTenantStatus,
        ready: Ready<TenantReason>,
        server: &Observation,
        now: Timestamp,
    ) -> Step {
        let (stored, generation) = (&self.status, self.metadata.generation);
        let wanted = [ready.wanted(TenantReason::as_str)].into_iter().chain(reachable(server));
        let status = PostgreSQLTenantStatus {
            observed_generation: Some(generation),
            phase: Some(phase.as_str().to_owned()),
            conditions: merged(&fields.conditions, wanted, generation, now),
            ..fields
        };
        if is_same(stored, &status, |status| &mut status.conditions) {
            return Step::Idle;
        }
        write(step, &self.metadata, Status::Tenant(status.into()))
    }
}

impl Database {
    /// Plans a status write, or returns `Idle` if nothing would change. The new status is `fields` with the observed
    /// generation, the phase and the conditions filled in.
    pub(super) fn report(
        &self,
        step: StepName,
        phase: DatabasePhase,
        fields: PostgreSQLDatabaseStatus,
        ready: Ready<DatabaseReason>,
        now: Timestamp,
    ) -> Step {
        let (stored, generation) = (&self.status, self.metadata.generation);
        let wanted = ready.wanted(DatabaseReason::as_str);
        let mut conditions = merged(&fields.conditions, [wanted], generation, now);
        // In the other phases, the reason of Ready says whether the login works.
        conditions.retain(|condition| condition.type_ != LOGIN_VERIFIED || phase == DatabasePhase::Released);
        let status = PostgreSQLDatabaseStatus {
            observed_generation: Some(generation),
            phase: Some(phase.as_str().to_owned()),
            conditions,
            ..fields
        };
        if is_same(stored, &status, |status| &mut status.conditions) {
            return Step::Idle;
        }
        let write = write(step, &self.metadata, Status::Database(status.into()));
        if ready.reason == DatabaseReason::Released && self.reason() != Some(ready.reason) {
            return write.with_event(EventReason::Released, ready.message);
        }
        write
    }
}

impl Instance {
    /// Plans a status write, or returns `Idle` if nothing would change. The new status is `fields` with the observed
    /// generation, the phase and the conditions filled in.
    pub(super) fn report(
        &self,
        phase: InstancePhase,
        fields: PostgreSQLInstanceStatus,
        ready: Ready<InstanceReason>,
        now: Timestamp,
    ) -> Step {
        let (stored, generation) = (&self.status, self.metadata.generation);
        let wanted = ready.wanted(InstanceReason::as_str);
        let status = PostgreSQLInstanceStatus {
            observed_generation: Some(generation),
            phase: Some(phase.as_str().to_owned()),
            conditions: merged(&stored.conditions, [wanted], generation, now),
            ..fields
        };
        if is_same(stored, &status, |status| &mut status.conditions) {
            return Step::Idle;
        }
        write(StepName::ReportStatus, &self.metadata, Status::Instance(status.into()))
    }
}
