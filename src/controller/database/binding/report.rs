//! Renders the status of each kind, and turns it into a write, or into `Step::Idle` if the stored status already matches.
//! Every status that a planner writes passes through here.

use jiff::Timestamp;

use super::notes::{self, Note, Summary};
use super::observation::Observation;
use super::step::{EventReason, Operation, Status, Step, StepName};
use super::texts;
use crate::api::conditions::{
    Condition, ConditionStatus, DatabaseCondition, DatabaseReason, InstanceReason, MAX_MESSAGE_BYTES, READY,
    ReachabilityReason, TenantReason,
};
use crate::api::phases::{DatabasePhase, InstancePhase, TenantPhase};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_instance::PostgreSQLInstanceStatus;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::objects::{Database, Instance, Metadata, Tenant};
use crate::rules::conditions::{Wanted, merged, same_ignoring_time};
use crate::rules::reported;

pub(super) const LOGIN_VERIFIED: &str = DatabaseCondition::LoginVerified.as_str();

/// The desired Ready condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ready<R> {
    pub(super) status: ConditionStatus,
    pub(super) reason: R,
    pub(super) message: String,
    pub(super) qualifier: Option<DatabaseCondition>,
    pub(super) notes: Vec<Note>,
}

impl<R: Copy> Ready<R> {
    /// Converts this to the desired Ready condition. `word` returns the reason as a string.
    fn wanted(&self, word: fn(R) -> &'static str) -> Wanted<'static> {
        Wanted { type_: READY, status: self.status, reason: word(self.reason), message: self.text() }
    }

    pub(super) fn no(reason: R, message: impl Into<Summary>) -> Self {
        let Summary { text, qualifier } = message.into();
        Self { status: ConditionStatus::False, reason, message: text, qualifier, notes: Vec::new() }
    }

    pub(super) fn yes(reason: R, message: impl Into<Summary>) -> Self {
        Self { status: ConditionStatus::True, ..Self::no(reason, message) }
    }

    pub(super) fn unknown(reason: R, message: impl Into<Summary>) -> Self {
        Self { status: ConditionStatus::Unknown, ..Self::no(reason, message) }
    }

    pub(super) fn with_notes(mut self, notes: impl IntoIterator<Item = impl Into<Note>>) -> Self {
        self.notes.extend(notes.into_iter().map(Into::into));
        self
    }

    /// The message followed by its notes. If there are notes, the message gets a full stop before them, unless the text has
    /// already reached the size limit.
    pub(super) fn text(&self) -> String {
        let text = notes::render(&self.message, &self.notes);
        // The full stop before the first note must not push the last one over the limit.
        if self.notes.is_empty() || text.len() >= MAX_MESSAGE_BYTES {
            return text;
        }
        notes::render(&notes::end_sentence(&self.message), &self.notes)
    }
}

/// Whether two statuses are equal, ignoring the conditions' timestamps.
fn is_same<S: Clone + PartialEq>(stored: &S, new: &S, conditions: fn(&mut S) -> &mut Vec<Condition>) -> bool {
    let mut stored = stored.clone();
    let mut new = new.clone();
    let before = std::mem::take(conditions(&mut stored));
    let after = std::mem::take(conditions(&mut new));
    stored == new && same_ignoring_time(&before, &after)
}

fn write(step: StepName, metadata: &Metadata, status: Status) -> Step {
    Step::write(step, Operation::ReplaceStatus { object: metadata.clone(), status })
}

/// The desired ServerReachable condition of a bound Tenant, or `None` if `observation` does not show whether the server is
/// up.
fn reachability_condition(observation: &Observation) -> Option<Wanted<'static>> {
    let (status, reason, message) = match observation {
        Observation::Unreachable { message } => {
            (ConditionStatus::False, ReachabilityReason::ServerUnreachable.as_str(), texts::sanitize(message))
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
    /// Plans the write of `status` as it is, or returns `Idle` if nothing would change.
    pub(super) fn write_status(&self, step: StepName, status: PostgreSQLTenantStatus) -> Step {
        if is_same(&self.status, &status, |status| &mut status.conditions) {
            return Step::Idle;
        }
        write(step, &self.metadata, Status::Tenant(status.into()))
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
        let generation = self.metadata.generation;
        let wanted = [ready.wanted(TenantReason::as_str)].into_iter().chain(reachability_condition(server));
        let mut conditions = merged(&fields.conditions, wanted, generation, now);
        reported::qualify(&mut conditions, ready.qualifier, now);
        let status = PostgreSQLTenantStatus {
            observed_generation: Some(generation),
            phase: Some(phase.as_str().to_owned()),
            conditions,
            ..fields
        };
        self.write_status(step, status)
    }
}

impl Database {
    /// Plans the write of `status` as it is, or returns `Idle` if nothing would change.
    pub(super) fn write_status(&self, step: StepName, status: PostgreSQLDatabaseStatus) -> Step {
        if is_same(&self.status, &status, |status| &mut status.conditions) {
            return Step::Idle;
        }
        write(step, &self.metadata, Status::Database(status.into()))
    }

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
        let generation = self.metadata.generation;
        let mut wanted = ready.wanted(DatabaseReason::as_str);
        // The note about a pending password would add the full stop, and the next plan would take that for a change.
        wanted.message = notes::end_sentence(&wanted.message);

        let mut conditions = merged(&fields.conditions, [wanted], generation, now);
        reported::qualify(&mut conditions, ready.qualifier, now);
        // Only a Released Database keeps the LoginVerified condition. For any other, Ready says whether the login works.
        conditions.retain(|condition| condition.type_ != LOGIN_VERIFIED || phase == DatabasePhase::Released);
        let status = PostgreSQLDatabaseStatus {
            observed_generation: Some(generation),
            phase: Some(phase.as_str().to_owned()),
            admits_nobody: self.admits_nobody(),
            conditions,
            ..fields
        };

        let write = self.write_status(step, status);
        let is_newly_released =
            ready.reason == DatabaseReason::Released && self.reason() != Some(ready.reason);
        if is_newly_released {
            return write.with_event(EventReason::Released, ready.text());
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
        let stored = &self.status;
        let generation = self.metadata.generation;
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
