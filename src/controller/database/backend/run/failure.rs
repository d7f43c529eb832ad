//! Decides whether a failed action blocks only its own duty, or ends the whole call.

use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_tenant::grants::GrantReason;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::{Action, ActionResults, Cause, Duty};
use crate::controller::database::grants::Obstacle;
use crate::controller::database::rotation::Waiting;
use crate::process::clock;
use crate::rules::commands;

/// Records that `action` has failed with `stop`, so that its duty is not tried again in this call while the other duties go
/// on. Returns `stop` as an error if it affects all duties, as an unreachable server does.
pub(super) fn record(
    results: &mut ActionResults,
    duty: Duty,
    action: &Action,
    stop: Stop,
) -> Result<(), Stop> {
    // A failure in sharing the database, even a timeout, says nothing about the owner's login. It blocks only that duty.
    if matches!(duty, Duty::EndGrants | Duty::Admit) {
        results.failures.push((duty, grant_failure(stop.message())));
        return Ok(());
    }

    let cause = match stop {
        Stop::Failed(reason, message) => blocking_cause(duty, reason, message),
        // At the end of a rotation, waiting for the previous role's login attempts is not a failure.
        Stop::AwaitsLogins(_, message) if duty == Duty::Retire => {
            Cause::Waiting(Waiting::closing(message, clock::now()))
        }
        Stop::AwaitsLogins(reason, message) => Cause::Failed(reason, message),
        // One database may hang while the server answers, so the other duties go on and are reported.
        Stop::Unreachable(message) if *action == Action::Verify => Cause::Server(message),
        stop => return Err(stop),
    };
    results.failures.push((duty, cause));
    Ok(())
}

/// Blocks `duty` for the rest of this call, because the server has no free connections, and Covenant keeps its last session
/// for revoking access.
pub(super) fn record_refusal(results: &mut ActionResults, duty: Duty, message: String) {
    let cause = if duty == Duty::Admit { grant_failure(&message) } else { Cause::Server(message) };
    results.failures.push((duty, cause));
}

fn grant_failure(cause: &str) -> Cause {
    let message = format!("The last attempt failed, and is retried: {cause}");
    Cause::Grant(Obstacle::new(GrantReason::GrantFailed, message))
}

/// Converts an action's error into the cause that blocks `duty`. A failed step of a two-login rotation is only reported as a
/// wait, because the current credentials still work.
fn blocking_cause(duty: Duty, reason: DatabaseReason, message: String) -> Cause {
    if !matches!(duty, Duty::Retire | Duty::Switch) {
        return Cause::Failed(reason, message);
    }
    Cause::Waiting(Waiting::blocked(&[commands::with_full_stop(&message)], clock::now()))
}
