//! Carries out one action of a duty, and keeps what it has found out.

use super::job::Worker;
use super::pool::Connection;
use super::stop::Stop;
use crate::api::conditions::DatabaseReason;
use crate::controller::database::binding::Verification;
use crate::controller::database::credentials::{Credential, Stored};
use crate::controller::database::duties::{Action, Findings, Seen, StoredLogin, Users};
use crate::controller::database::provision::{DropAction, Found};

/// What one backend call knows about a database.
pub(super) struct Known {
    pub(super) found: Found,
    /// The stored credential, or why the store cannot be read.
    pub(super) stored: Result<Option<Stored>, String>,
    pub(super) former_uid: Option<String>,
    pub(super) findings: Findings,
    /// The result of the last login with the stored credential.
    pub(super) verification: Option<Verification>,
}

impl Known {
    pub(super) fn stored(&self) -> Option<&Stored> {
        self.stored.as_ref().ok()?.as_ref()
    }

    pub(super) fn credential(&self) -> Option<&Credential> {
        self.stored().map(|stored| &stored.credential)
    }

    fn needed(&self) -> Result<&Stored, Stop> {
        self.stored().ok_or(Stop::Outdated)
    }

    pub(super) fn seen(&self) -> Seen<'_> {
        let login = self.credential().map(|credential| StoredLogin {
            username: &credential.username,
            has_next: credential.next.is_some(),
            rotation: &credential.rotation,
            evidence: credential.evidence.as_ref(),
            changed_at: credential.changed_at,
        });
        let stored = self.stored.as_ref().map(|_| login).map_err(String::as_str);
        Seen { found: &self.found, stored, former_uid: self.former_uid.as_deref(), findings: &self.findings }
    }

    /// Replaces the stored credential. If it has another login, the findings about the old one are void.
    pub(super) fn replace(&mut self, stored: Result<Option<Stored>, String>) {
        let before = std::mem::replace(&mut self.stored, stored).ok().flatten();
        let is_same = match (before, self.credential()) {
            (Some(Stored { credential: before, .. }), Some(now)) => {
                before.username == now.username && before.password == now.password
            }
            (before, now) => before.is_none() && now.is_none(),
        };
        if !is_same {
            self.forget();
        }
    }

    pub(super) fn forget(&mut self) {
        let Findings { failures, is_owner_cleared, .. } = std::mem::take(&mut self.findings);
        self.findings = Findings { failures, is_owner_cleared, ..Findings::default() };
    }

    fn store(&mut self, stored: Stored) {
        self.replace(Ok(Some(stored)));
    }
}

impl Worker<'_> {
    /// Carries out any action except `Create`, which gives the connection back.
    pub(super) async fn act(
        &self,
        action: Action,
        connection: &mut Connection<'_>,
        known: &mut Known,
    ) -> Result<(), Stop> {
        match action {
            Action::Inspect | Action::Create(_) => {}
            Action::StoreState(rotation) => {
                let stored = known.needed()?;
                known.store(self.store(stored, Credential { rotation, ..stored.credential.clone() }).await?);
            }
            Action::FindRestored => {
                if let Some(restored) = self.restored_credential(connection, &known.found).await? {
                    known.store(restored);
                }
                known.findings.has_looked_for_restored = true;
            }
            Action::Verify => {
                let Ok(Some(stored)) = &mut known.stored else { return Err(Stop::Outdated) };
                let former_uid = known.former_uid.as_deref();
                known.verification = Some(self.verify(connection, stored, &known.found, former_uid).await?);
                known.findings.has_logged_in = true;
            }
            Action::ReadSecret { tries_other } => {
                known.findings.secret =
                    Some(self.read_secret(connection, known.credential(), tries_other).await);
            }
            Action::FindUsers(role) => {
                let clients = connection.administrator().await?.clients_of(&role).await?;
                known.findings.users = Some(Users { pods: self.consumers().await?, clients });
            }
            Action::TryDelivery => {
                self.try_delivery(connection, known.credential()).await?;
                known.findings.can_deliver = true;
            }
            Action::StoreNext(rotation) => known.store(self.store_next(known.stored(), rotation).await?),
            Action::CloseLogins { roles, was_open } => {
                self.close_logins(connection, known.stored(), &known.found, &roles, was_open).await?;
                known.findings.has_ended_access = true;
            }
            Action::SetPassword { opens_owner, relocates } => {
                if relocates {
                    self.relocate(known).await?;
                }
                known.store(self.set_password(connection, known.needed()?, &known.found, opens_owner).await?);
            }
            Action::PrepareSwitch => {
                let blockers =
                    self.prepare_switch(connection, &known.needed()?.credential, &known.found).await?;
                if !blockers.is_empty() {
                    return Err(Stop::Failed(DatabaseReason::Provisioning, blockers.join(" ")));
                }
                known.findings.can_switch = true;
            }
            Action::Switch => {
                self.relocate(known).await?;
                known.store(self.switch(connection, known.needed()?).await?);
                known.findings.has_logged_in = true;
            }
            Action::CancelSwitch => known.store(self.cancel_switch(known.needed()?).await?),
            Action::RecordDelivery(at) => known.store(self.record_delivery(known.needed()?, at).await?),
            Action::Retire(role) => {
                if let Some(stored) = self.retire(connection, known.stored(), role.as_deref()).await? {
                    known.store(stored);
                }
            }
            Action::ClearOwnerPassword => {
                self.clear_owner_password(connection, known.needed()?, &known.found).await?;
                self.pool.record_cleared_owner(self.uid());
                known.findings.is_owner_cleared = true;
            }
            Action::StartDrop => self.start_drop().await?,
            Action::EndSessions => {
                self.drop_provisioned(connection, &known.found, None).await?;
                known.findings.has_ended_access = true;
            }
            Action::Drop(step) => {
                self.drop_provisioned(connection, &known.found, Some(&step)).await?;
                known.findings.has_ended_access |= step == DropAction::CloseLogins;
                known.findings.is_credential_removed = step == DropAction::Done;
            }
            Action::DropImported => self.drop_imported(connection, &known.found).await?,
        }
        Ok(())
    }

    /// Moves the credential to the store that `--credential-store` selects. This precedes the password change, so that the
    /// pending change repeats an interrupted move.
    async fn relocate(&self, known: &mut Known) -> Result<(), Stop> {
        if let Some(moved) = self.backend.credentials.relocate(&self.owner(), known.needed()?).await? {
            known.store(moved);
        }
        Ok(())
    }
}
