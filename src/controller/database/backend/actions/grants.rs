//! Carries out the steps that admit guests and end their access.

use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_tenant::grants::Access;
use crate::controller::database::backend::ChangeKind;
use crate::controller::database::backend::pool::Connection;
use crate::controller::database::backend::worker::Worker;
use crate::controller::database::backend::worker::state::RunState;
use crate::controller::database::backend::worker::stop::Stop;
use crate::controller::database::duties::GrantAction;
use crate::controller::database::ownership::Ownership;
use crate::controller::database::postgres::{Batch, PgError, PgErrorKind, Session, Transactions};
use crate::controller::database::server::{Membership, drop_name, group_name, marker, prepared_marker};
use crate::rules::text::first_of;

/// Ending a membership takes two transactions, and each can collide once with another reconcile that does the same.
const MAX_COLLISIONS: usize = 2;

impl Worker<'_> {
    /// Executes one step in sharing the database with other Tenants (guests), or in ending their access.
    pub(super) async fn execute_grant_action(
        &self,
        action: GrantAction,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        match action {
            GrantAction::ReadMembers => self.refresh_members(connection, state).await,
            GrantAction::End(guests) => self.remove_guests(&guests, connection, state).await,
            GrantAction::ReadPrivileges => self.refresh_privileges(connection, state).await,
            GrantAction::MarkGroups { is_prepared } => self.mark_groups(is_prepared, connection, state).await,
            GrantAction::Prepare => self.grant_privileges_batch(connection, state).await,
            GrantAction::Admit(guests) => self.admit(&guests, connection, state).await,
        }
    }

    /// Reads the guests' group memberships from the server into `state`. If the query fails, `state` keeps no outdated copy.
    async fn refresh_members(
        &self,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let database = self.database;
        let session = connection.admin_session().await?;
        state.results.grants.catalog = None;
        let catalog =
            session.grant_catalog(&database.database, &database.login_role, &state.guests.roles()).await?;
        state.results.grants.catalog = Some(catalog);
        Ok(())
    }

    /// Reads the guests (the Tenants that the database is shared with) from the API server. If they have changed, updates
    /// `state` and fails with `Outdated`, so that the action is decided again.
    async fn refresh_guests(&self, state: &mut RunState) -> Result<(), Stop> {
        let live = self.read_guests(&state.guests).await?;
        if live == state.guests {
            return Ok(());
        }
        state.guests = live;
        state.results.grants.catalog = None;
        Err(Stop::Outdated)
    }

    /// Revokes the access of `guests` to shared databases, and records the successes in `state`. After a failure, goes on
    /// with the other guests while the session lasts, and returns the last error.
    async fn remove_guests(
        &self,
        guests: &[Membership],
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        self.refresh_guests(state).await?;
        connection.session().ok_or(Stop::Outdated)?;

        let mut result = Ok(());
        let before = state.results.grants.catalog.take();
        let mut ended = Vec::new();
        let mut locked = Vec::new();

        for guest in guests {
            // The other guests of a locked database would each wait for the same lock.
            if locked.contains(&&guest.host) {
                continue;
            }
            match self.end_membership(connection, guest, guests).await {
                Ok(()) => ended.push(guest.clone()),
                Err(error) => {
                    if error.kind == PgErrorKind::Locked {
                        locked.push(&guest.host);
                    }
                    result = Err(error);
                }
            }

            if connection.session().is_none_or(Session::is_closed) {
                break;
            }
        }

        self.refresh_members(connection, state).await?;
        // Report only real changes. A membership that cannot be revoked is retried at every check, without effect.
        if state.results.grants.catalog != before {
            for Membership { role, groups, .. } in &ended {
                let what = format!("Revoked the access of role {role:?} through {:?}", groups.join(", "));
                self.report_change(ChangeKind::GuestRemoved, what);
            }
        }
        state.results.grants.ended.extend(ended);
        Ok(result?)
    }

    /// Ends a guest's access to a shared database, and retries after a collision. `leaving` are all guests whose access ends
    /// now.
    async fn end_membership(
        &self,
        connection: &mut Connection<'_>,
        guest: &Membership,
        leaving: &[Membership],
    ) -> Result<(), PgError> {
        // The reconciles of the shared Database and of the guest's Database may do this at the same time. The slower one then
        // fails with "tuple concurrently updated".
        for _ in 0..MAX_COLLISIONS {
            match self.try_end_membership(connection, guest, leaving).await {
                Err(error) if error.kind == PgErrorKind::Other => {}
                result => return result,
            }
        }
        self.try_end_membership(connection, guest, leaving).await
    }

    /// Revokes a guest's CONNECT on the shared database (`host`) and its group membership, and terminates its sessions. The
    /// membership is revoked after CONNECT, so that after a crash it still shows that work is left.
    ///
    /// `host` is `None` if the group's database was not found. Then only the membership is revoked.
    async fn try_end_membership(
        &self,
        connection: &mut Connection<'_>,
        guest: &Membership,
        leaving: &[Membership],
    ) -> Result<(), PgError> {
        let change = format!("the end of the grant to {:?}", guest.role);
        if let Some(host) = &guest.host {
            self.check_leadership()?;
            let revoked = open_session(connection)?.revoke_connect(guest, host, leaving).await;
            self.confirm_on_primary(connection, revoked, change.clone()).await?;
        }

        self.check_leadership()?;
        let revoked = open_session(connection)?.revoke_membership(guest).await;
        self.confirm_on_primary(connection, revoked, change).await?;

        // A guest that can still connect, for example through PUBLIC, may have sessions. Terminate them, because an open
        // cursor keeps returning rows after the membership is revoked.
        if let Some(host) = &guest.host {
            open_session(connection)?.disconnect_guest(guest, host).await?;
        }
        Ok(())
    }

    /// Grants each of `guests` its group membership and CONNECT on the shared database. Each grant commits only if the
    /// objects are unchanged and this process is still the leader. A lock timeout stops the loop; other errors skip only that
    /// guest.
    async fn admit(
        &self,
        guests: &[Membership],
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        self.refresh_guests(state).await?;
        let session = connection.session().ok_or(Stop::Outdated)?;

        let mut result = Ok(());
        state.results.grants.catalog = None;
        for guest in guests {
            let is_still_wanted =
                async { self.check_objects().await.is_ok() && self.check_leadership().is_ok() };
            match session.admit(guest, is_still_wanted).await {
                Ok(true) => {
                    state.results.grants.ended.retain(|ended| ended.role != guest.role);
                    let what = format!("Admitted role {:?} to {:?}", guest.role, guest.groups.join(", "));
                    self.report_change(ChangeKind::GuestAdmitted, what);
                }
                Ok(false) => return Err(Stop::Outdated),
                Err(error) if error.kind == PgErrorKind::Locked => return Err(error.into()),
                Err(error) => result = Err(error),
            }
        }

        // Record the failed guests too, so that no GRANT is repeated in this call.
        state.results.grants.admitted.extend_from_slice(guests);
        Ok(result?)
    }

    async fn log_in_as_owner<'c>(
        &self,
        connection: &'c mut Connection<'_>,
        state: &RunState,
    ) -> Result<&'c Session, Stop> {
        let credential = state.credential().ok_or(Stop::Outdated)?;
        let database = &self.database.database;
        Ok(self.log_in_with(connection, credential, database).await?)
    }

    /// Logs in as the database's owner, and reads the privileges on its schemas and tables into `state`.
    async fn refresh_privileges(
        &self,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let session = self.log_in_as_owner(connection, state).await?;
        state.results.grants.privileges = Some(session.read_privileges(&self.database.login_role).await?);
        Ok(())
    }

    /// Creates the database's two group roles, for read-only and read-write guests, if they are missing, and sets their
    /// comments, which hold the Database's UID. With `is_prepared`, they also say that Covenant has granted the groups
    /// their privileges on the tables, which keeps it from granting them again.
    async fn mark_groups(
        &self,
        is_prepared: bool,
        connection: &Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        // Forget the open transactions that an earlier attempt to grant the privileges was waiting for.
        self.memory().awaited_transactions = None;
        let ownership = self.ownership(state);
        let missing: Vec<&str> =
            ownership.groups().filter(|group| group.found.is_none()).map(|group| &*group.name).collect();

        let session = connection.session().ok_or(Stop::Outdated)?;
        let comment = if is_prepared { prepared_marker(self.uid()) } else { marker(self.uid()) };
        session.mark_groups(&[&ownership.readers.name, &ownership.writers.name], &missing, &comment).await?;
        if is_prepared {
            // A group that was just recreated has no privileges, despite that comment. Discard the cached privileges, so that
            // they are read again and the status reports the missing ones.
            state.results.grants.privileges = None;
        }

        for group in missing {
            self.report_change(ChangeKind::GroupCreated, format!("Created role {group:?}"));
        }
        Ok(())
    }

    /// Logs in as the owner, and grants the guests' group roles their privileges: on future objects, and on one batch of
    /// existing tables and sequences. After the last batch, records on the server that the database is prepared for guests.
    async fn grant_privileges_batch(
        &self,
        connection: &mut Connection<'_>,
        state: &mut RunState,
    ) -> Result<(), Stop> {
        let owner = &self.database.login_role;
        let session = self.log_in_as_owner(connection, state).await?;
        self.check_leadership()?;

        let results = &mut state.results.grants;
        results.batches += 1;
        session.begin_preparation(owner).await?;
        let has_defaults = results.catalog.as_ref().is_some_and(|catalog| catalog.has_default_privileges);
        // The default privileges are about to be set, so the cached catalog must be read again.
        if !has_defaults {
            results.catalog = None;
        }

        let open = self.share_future_objects(session, has_defaults).await?;
        match session.grant_on_existing_objects(owner).await? {
            // Objects may be left for the next batch.
            Batch::Partial => {}
            // The `open` transactions began before the default privileges were set. They may have created tables that lack
            // the privileges, and that no batch can see until they commit.
            Batch::Complete | Batch::Stalled(_) if !open.is_empty() => {
                results.delay = Some(open_transactions_message(&open));
            }
            // Every GRANT that this batch tried has failed.
            Batch::Stalled(error) => {
                results.delay = Some(format!(
                    "Covenant could not grant privileges on a table or sequence, and retries ({error})."
                ));
            }
            Batch::Complete => {
                results.catalog = None;
                results.privileges = None;
                self.record_preparation(connection, state).await?;
            }
        }
        Ok(())
    }

    /// Sets the default privileges for the guests' groups, unless this process has already done so.
    ///
    /// Returns the writing transactions that were open at that moment and still are, because tables that they create may lack
    /// the privileges. Later transactions are left out, or the wait would never end in a busy database.
    async fn share_future_objects(
        &self,
        session: &Session,
        has_defaults: bool,
    ) -> Result<Transactions, Stop> {
        let remembered = self.memory().awaited_transactions.take();
        // If the server has no default privileges (`has_defaults` is false), start over, whatever this process remembers.
        let awaited = if has_defaults { remembered } else { None };
        if awaited.is_none() {
            session.grant_on_future_objects(&self.database.login_role).await?;
        }
        let mut open = session.writing_transactions().await?;
        if let Some(awaited) = &awaited {
            open.retain(|id, _| awaited.contains_key(id));
        }
        self.memory().awaited_transactions = Some(open.clone());
        Ok(open)
    }

    /// Records in the comments of the two group roles that all their privileges are granted, so that guests can be admitted.
    async fn record_preparation(
        &self,
        connection: &mut Connection<'_>,
        state: &RunState,
    ) -> Result<(), Stop> {
        // The privileges were granted in the owner's session. Make sure that the admin role's session, which writes the
        // comments, sees the same server, database and groups.
        if self.read_catalog(connection).await? != state.catalog {
            return Err(Stop::Outdated);
        }

        let Ownership { readers, writers, .. } = self.ownership(state);
        let session = connection.session().ok_or(Stop::Outdated)?;
        self.check_leadership()?;
        session.mark_groups(&[&readers.name, &writers.name], &[], &prepared_marker(self.uid())).await?;

        self.memory().awaited_transactions = None;
        self.report_change(
            ChangeKind::GroupsPrepared,
            format!("Prepared database {:?} for guests", self.database.database),
        );
        Ok(())
    }

    /// Drops a group role for guests, after its database was dropped. If the role still has privileges in another database,
    /// renames it instead, so that the guests of a later database with the same names do not inherit them.
    pub(super) async fn drop_group(&self, connection: &Connection<'_>, access: Access) -> Result<(), Stop> {
        let session = connection.session().ok_or(Stop::Outdated)?;
        let group = group_name(&self.database.login_role, access);
        let fallback = group_name(&drop_name(self.uid()), access);
        let was_dropped =
            session.drop_group(&group, self.uid(), &fallback).await.map_err(|error| match error.into() {
                Stop::Failed(_, cause) => Stop::Failed(
                    DatabaseReason::DropBlocked,
                    format!("The database is dropped, but its group role for spec.grants is not: {cause}"),
                ),
                other => other,
            })?;

        if was_dropped {
            self.report_change(ChangeKind::RoleDropped, format!("Dropped role {group:?}"));
        } else {
            let advice = " Covenant could not drop the role, because it has privileges in another database. Ask an \
                 administrator of the PostgreSQL server to drop it.";
            self.report_change_with_advice(
                ChangeKind::GroupRetained,
                &format!("Renamed role {group:?} to {fallback:?}"),
                advice,
            );
        }
        Ok(())
    }
}

/// Returns the admin role's current session. Does not reconnect, because a new session might reach another server.
fn open_session<'c>(connection: &'c Connection<'_>) -> Result<&'c Session, PgError> {
    let closed = || PgError { kind: PgErrorKind::Closed, message: "the connection has ended".to_owned() };
    connection.session().ok_or_else(closed)
}

fn open_transactions_message(open: &Transactions) -> String {
    let names = open.iter().map(|(id, pid)| {
        pid.map_or_else(|| format!("prepared transaction {id}"), |pid| format!("PID {pid}"))
    });
    format!(
        "Covenant will finish granting access once older transactions end, because they might create tables ({}).",
        first_of(names, 5)
    )
}
