//! The results on which a revocation and a drop rely.

use super::{DropAction, DropVerdict};

/// What one backend call has established that allows a revocation or a drop to take its next step.
///
/// **Invariant:** a result is recorded only after its action has succeeded, and is invalidated as soon as the call does or sees
/// something that could make it untrue. Without the result, the duty repeats the action, which is always safe.
///
/// | Result | Allows | Is invalidated when |
/// |---|---|---|
/// | access has ended | completing a revocation; renaming and dropping | another role turns out to be Covenant's; a disabled role has LOGIN again; a drop has to disable login |
/// | the verdict on duplicates | starting a drop; dropping an import | the next action is executed |
/// | the credential is removed | completing a drop | another step of the drop succeeds |
///
/// Each call starts without results. It discards them all when the stored user or password changes, and after a step of creation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Safeguards {
    has_ended_access: bool,
    drop_verdict: Option<DropVerdict>,
    is_credential_removed: bool,
}

impl Safeguards {
    /// Whether the roles have NOLOGIN, their sessions were terminated, and the wait for login attempts in progress is over.
    pub(crate) const fn has_ended_access(&self) -> bool {
        self.has_ended_access
    }

    /// Whether the drop may go on, or another Database refers to the same database or role. `None` if that must be checked first.
    pub(crate) const fn drop_verdict(&self) -> Option<&DropVerdict> {
        self.drop_verdict.as_ref()
    }

    /// Whether the stored credential of the dropped database was removed.
    pub(crate) const fn is_credential_removed(&self) -> bool {
        self.is_credential_removed
    }

    /// Records that the sessions of the disabled roles were terminated, and that the wait for their login attempts is over.
    pub(crate) const fn record_access_ended(&mut self) {
        self.has_ended_access = true;
    }

    /// Makes the revocation or drop terminate sessions again, because a client may be connected.
    pub(crate) const fn invalidate_access_ended(&mut self) {
        self.has_ended_access = false;
    }

    /// Records the result of a completed search for duplicates.
    pub(crate) fn record_drop_verdict(&mut self, verdict: DropVerdict) {
        self.drop_verdict = Some(verdict);
    }

    /// Discards the result of the search for duplicates, because a duplicate can be created at any time.
    pub(crate) fn invalidate_drop_verdict(&mut self) {
        self.drop_verdict = None;
    }

    /// Records that `step` of a drop has succeeded. The last step, `Done`, removes the stored credential.
    pub(crate) fn record_drop_step(&mut self, step: &DropAction) {
        // The roles had LOGIN until now, so a client may have connected since their sessions were last terminated.
        if *step == DropAction::CloseLogins {
            self.invalidate_access_ended();
        }
        self.is_credential_removed = *step == DropAction::Done;
    }
}
