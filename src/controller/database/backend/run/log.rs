//! The debug log of one backend call.
//!
//! A line has only fixed words, the Database's name, and a cause that its status could show. The arguments of an action are
//! left out, because a user name holds a password if the keys of a Secret are mixed up.

use std::time::Instant;

use crate::api::Kind;
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::{Action, Cause, Creation, DropAction, Duties, Duty, GrantAction};
use crate::objects::Database;
use crate::process::telemetry::milliseconds;
use crate::rules::commands;

const KIND: &str = Kind::PostgreSQLDatabase.as_str();

/// An action whose start has been logged.
pub(super) struct ActionLog {
    database: String,
    duty: &'static str,
    action: &'static str,
    started: Instant,
}

impl ActionLog {
    /// Logs the start of an action, so that the log also shows one that hangs.
    pub(super) fn start(database: &Database, duty: Duty, action: &Action) -> Self {
        let name = &database.metadata.name;
        let duty = duty_name(duty);
        let action = action_name(action);
        tracing::debug!(kind = KIND, namespace = "", name, duty, action, "action started");
        Self { database: name.clone(), duty, action, started: Instant::now() }
    }

    /// Logs the outcome and the duration of the action, and passes its result on.
    pub(super) fn finish<T>(self, result: Result<T, Stop>) -> Result<T, Stop> {
        let stop = result.as_ref().err();
        tracing::debug!(
            kind = KIND,
            namespace = "",
            name = self.database,
            duty = self.duty,
            action = self.action,
            outcome = stop.map_or("succeeded", outcome_of),
            duration_ms = milliseconds(self.started.elapsed()),
            cause = stop.map(cause_of),
            "action finished"
        );
        result
    }
}

/// Logs each duty that is still blocked when no action is left to run, with its cause.
pub(super) fn blocked_duties(database: &Database, duties: &Duties) {
    for duty in Duty::ALL {
        let cause = match duties.cause(duty) {
            None => continue,
            Some(Cause::NoAttempt) => "the start of provisioning must first be recorded in status.attempt",
            Some(cause) => cause.message(),
        };
        tracing::debug!(
            kind = KIND,
            namespace = "",
            name = database.metadata.name,
            duty = duty_name(duty),
            cause = commands::cut(cause.to_owned(), MAX_MESSAGE_BYTES),
            "duty blocked"
        );
    }
}

/// Logs why a call has ended before it could run all its actions.
pub(super) fn interrupted_call(database: &Database, stop: &Stop) {
    tracing::debug!(
        kind = KIND,
        namespace = "",
        name = database.metadata.name,
        outcome = outcome_of(stop),
        cause = cause_of(stop),
        "all duties interrupted"
    );
}

const fn outcome_of(stop: &Stop) -> &'static str {
    match stop {
        Stop::Unreachable(_) | Stop::Failed(..) => "failed",
        Stop::AwaitsLogins(..) => "waiting",
        Stop::Outdated | Stop::Postponed => "postponed",
    }
}

fn cause_of(stop: &Stop) -> String {
    let cause = match stop {
        Stop::Outdated => "an object or the stored credentials have changed, so the controller decides again",
        Stop::Postponed => "a new password must be delivered first, or more urgent work may be due",
        _ => stop.message(),
    };
    commands::cut(cause.to_owned(), MAX_MESSAGE_BYTES)
}

const fn duty_name(duty: Duty) -> &'static str {
    match duty {
        Duty::SetPassword => "set password",
        Duty::Revoke => "revoke",
        Duty::EndGrants => "end grants",
        Duty::Provision => "provision and verify",
        Duty::Retire => "finish rotation",
        Duty::Switch => "start rotation",
        Duty::Admit => "grant access",
        Duty::Drop => "drop",
    }
}

/// What the action does, in words for someone who has not read the code.
const fn action_name(action: &Action) -> &'static str {
    match action {
        Action::Inspect => "read the catalog",
        Action::StoreState(_) => "store the rotation state",
        Action::Inquire(_) => "look up the previous owner",
        Action::InheritCredential => "copy the restored credentials",
        Action::Create(Creation::StoreCredential) => "store the first password",
        Action::Create(Creation::CreateRole) => "create the owner role",
        Action::Create(Creation::TakeOver) => "adopt the roles after a restore",
        Action::Create(Creation::CreateDatabase) => "create the database",
        Action::Create(Creation::Open) => "allow connections to the database",
        Action::Verify => "test the stored credentials",
        Action::RecordTenant(_) => "record the Tenant on the server",
        Action::ReadSecret { .. } => "read the Tenant's Secret",
        Action::FindUsers(_) => "find the Pods and sessions that use the credentials",
        Action::TryDelivery => "write the Tenant's Secret as a dry run",
        Action::StoreNext(_) => "store the next password",
        Action::CloseLogins { .. } | Action::Drop(DropAction::CloseLogins) => {
            "disable login and end sessions"
        }
        Action::SetPassword { .. } => "set the new password",
        Action::PrepareSwitch => "prepare the other login role",
        Action::Switch => "switch to the other login role",
        Action::CancelSwitch => "cancel the switch of login roles",
        Action::RecordDelivery(_) => "record the time of delivery",
        Action::CloseLastLogin => "disable the last login role",
        Action::Retire(_) => "disable the previous login role",
        Action::ClearOwnerPassword => "leave the owner role with LOGIN and no password",
        Action::Grant(GrantAction::ReadMembers) => "read the role memberships",
        Action::Grant(GrantAction::End(_)) => "revoke the guests' access",
        Action::Grant(GrantAction::ReadPrivileges) => "read the privileges in the database",
        Action::Grant(GrantAction::MarkGroups { .. }) => "create or mark the group roles",
        Action::Grant(GrantAction::Prepare) => "grant privileges to the group roles",
        Action::Grant(GrantAction::Admit(_)) => "add guests to the group roles",
        Action::FindDuplicate => "look for a duplicate Database",
        Action::StartDrop => "record the start of the drop",
        Action::EndSessions => "end sessions",
        Action::Drop(DropAction::Rename { .. }) => "rename the database and its owner",
        Action::Drop(DropAction::DropDatabase) | Action::DropImported => "drop the database",
        Action::Drop(DropAction::DropTwin) => "drop the second login role",
        Action::Drop(DropAction::DropRole) => "drop the owner role",
        Action::Drop(DropAction::Done) => "delete the stored credentials",
        Action::DropGroup(_) => "drop a group role",
    }
}
