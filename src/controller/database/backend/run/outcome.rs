//! Sums up a Database's duties as the observation from which its Ready condition is written.

use crate::api::conditions::DatabaseReason;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::binding::{Observation, Verification};
use crate::controller::database::duties::login_advice::LOGINS_CLOSED;
use crate::controller::database::duties::{Cause, Duties, Duty, Scope, State};
use crate::controller::database::rotation::Waiting;
use crate::controller::database::server::twin_name;

impl Worker<'_> {
    /// Sums up a call that has no runnable action left, for the Database's Ready condition.
    ///
    /// Reports the most important blocked duty. If none is blocked and the login was tested, the database is verified, and
    /// its credential may be delivered.
    pub(super) fn conclude(&self, duties: &Duties, state: RunState) -> Result<Observation, Stop> {
        if let Scope::Drop(_) = self.cluster().scope {
            return self.conclude_drop(duties, &state);
        }
        // A revocation has disabled login, but setting the new password has failed, so the application is locked out.
        if let Some(Cause::Failed(_, cause)) = duties.cause(Duty::SetPassword)
            && state.results.safeguards.has_ended_access()
            && duties.is_done(Duty::Revoke)
        {
            self.journal.lock().has_closed_logins = true;
            let message = format!("{LOGINS_CLOSED} The new password is not set yet: {cause}");
            return Err(Stop::Failed(DatabaseReason::CredentialRefused, message));
        }

        let provision = duties.cause(Duty::Provision);
        let lost = provision.filter(|cause| matches!(cause, Cause::Failed(DatabaseReason::DatabaseLost, _)));
        // A Database whose `tenantRef` was removed must not become Available with the grants of its former Tenant.
        let grants = if self.database.tenant_ref.is_none() { duties.cause(Duty::EndGrants) } else { None };
        match lost.or(duties.cause(Duty::Revoke)).or(provision).or(grants) {
            Some(cause) => blocked_observation(cause),
            None => Ok(self
                .complete_verification(duties, state)
                .map_or(Observation::NotYet, |found| self.verified(found))),
        }
    }

    /// Reports why the drop is blocked, or else whether it has left a role or the database on the server.
    fn conclude_drop(&self, duties: &Duties, state: &RunState) -> Result<Observation, Stop> {
        let ownership = self.ownership(state);
        if let Some(cause) = duties.cause(Duty::Drop) {
            return blocked_observation(cause);
        }

        let kept_role = if self.database.is_import() {
            // The owner of an imported database is never dropped.
            Some(&ownership.owner)
        } else {
            // A role is disputed if Covenant may have delivered its password, but may not change or drop it. Only one is
            // reported, preferably one that can still log in.
            ownership.disputed_logins().last().or_else(|| ownership.roles().find(|role| role.is_disputed()))
        };
        let kept_role = kept_role.map(|role| role.name.clone());
        Ok(Observation::Dropped { kept_role, kept_database: state.catalog.database.is_some() })
    }

    /// Completes the result of this call's test login with the final state of the credential, the rotation and the grants.
    /// Also marks the credential as tested, which allows writing it to the Tenant's Secret. Returns `None` if it was not tested.
    fn complete_verification(&self, duties: &Duties, mut state: RunState) -> Option<Verification> {
        if !state.results.has_logged_in {
            return None;
        }
        let verification = state.verification.take()?;
        let stored = state.stored()?;
        let credential = &stored.credential;

        // The Secret may name another Tenant's database. `handover_blocker` is set if a rotation's new role has failed to log
        // in there while the previous role may still connect. Delivering the new role could then lock the application out.
        if state.results.handover_blocker.is_none() {
            self.record_test(&credential.username, &credential.password);
        }

        let rotation_waits = rotation_wait(duties);
        let recheck_at = match &rotation_waits {
            Some(waiting) => Some(waiting.until),
            None => self.tenant.and_then(|tenant| tenant.rotation?.due_time(credential.changed_at)),
        };
        Some(Verification {
            // The `rotate` and `revoke` annotations on the Database that this password already satisfies.
            answered: credential.rotation.database.clone(),
            tenant_revocation: credential.rotation.tenant.revoke.clone(),
            is_password_inherited: self.cluster().is_password_inherited(state.login()?),
            twin_role: self.ownership(&state).twin.ours().map(|_| twin_name(&self.database.login_role)),
            credential_url: stored.url(),
            recheck_at,
            rotation_waits,
            ..verification.with_note(duties.grants.as_ref().and_then(|report| report.note.clone()))
        })
    }
}

/// What a rotation is waiting for, before it can disable the previous login role or switch to the next one.
fn rotation_wait(duties: &Duties) -> Option<Waiting> {
    [Duty::Retire, Duty::Switch].into_iter().find_map(|duty| match duties.state(duty) {
        State::Blocked(Cause::Waiting(waiting)) => Some(waiting.clone()),
        _ => None,
    })
}

/// Converts the cause that blocks a duty into the call's result: an error, or an observation if the duty only waits.
fn blocked_observation(cause: &Cause) -> Result<Observation, Stop> {
    match cause {
        Cause::Failed(reason, message) => Err(Stop::Failed(*reason, message.clone())),
        Cause::Server(message) => Err(Stop::Unreachable(message.clone())),
        // The caller passes this cause only for a Database that no longer has a Tenant.
        Cause::Grant(obstacle) => Err(Stop::Failed(
            DatabaseReason::Provisioning,
            format!("The former Tenant's grants must end first. {}", obstacle.message),
        )),
        // The drop is skipped, because another Database refers to the same database or role.
        Cause::Spared(_) => Err(Stop::Failed(DatabaseReason::ConflictOnDelete, cause.message().to_owned())),
        // The names are unused on the server (`Clear`). Creation starts once `status.attempt` is written.
        Cause::NoAttempt => Ok(Observation::Clear),
        // The duty waits for another duty, a rotation or a change of the binding, or an administrator has given up the
        // drop.
        Cause::After(_) | Cause::Waiting(_) | Cause::Binding(_) | Cause::Abandoned(_) => {
            Ok(Observation::NotYet)
        }
    }
}
