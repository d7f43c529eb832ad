//! Decides when a guest's access ends, and when a guest is admitted. `grants` decides whose.

use super::{Action, Cause, ClusterView, Duties, Duty, Scope, ServerView, State, hand_over};
use crate::api::conditions::DatabaseReason;
use crate::api::postgresql_tenant::grants::GrantReason;
use crate::controller::database::grants::{Comparison, GrantReport, Obstacle, database_fails};
use crate::controller::database::server::{DatabasePrivileges, GrantCatalog, Membership};

/// How many batches of tables one backend call prepares. The Database's other duties and its status wait that long.
const MAX_BATCHES: usize = 10;

/// One step of the two duties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum GrantAction {
    /// Read the members of the groups, and the memberships of the Database's own role.
    ReadMembers,
    /// Revoke CONNECT, end the sessions, and revoke the membership, which until then records the unfinished work.
    End(Vec<Membership>),
    /// Log in as the owner, and look at the privileges in its database.
    ReadPrivileges,
    /// Create the groups that are missing, and record in the comments of both whether the database is prepared.
    MarkGroups { is_prepared: bool },
    /// Log in as the owner, and give the groups their privileges on future objects and on a batch of existing ones.
    Prepare,
    /// Grant the membership and CONNECT.
    Admit(Vec<Membership>),
}

/// What the [`GrantAction`]s of the current backend call have done or found out.
#[derive(Clone, Debug, Default)]
pub(crate) struct GrantResults {
    /// `None` until it is read, and again after each change.
    pub(crate) catalog: Option<GrantCatalog>,
    pub(crate) privileges: Option<DatabasePrivileges>,
    pub(crate) ended: Vec<Membership>,
    /// The guests that were admitted. A GRANT can succeed without effect, so it is not repeated in the same call.
    pub(crate) admitted: Vec<Membership>,
    pub(crate) batches: usize,
    /// Why the preparation cannot go on now.
    pub(crate) delay: Option<String>,
}

const fn run(action: GrantAction) -> State {
    State::Runnable(Action::Grant(action))
}

fn blocked(obstacle: impl Into<Obstacle>) -> State {
    State::Blocked(Cause::Grant(obstacle.into()))
}

/// The first step in granting or revoking guests' access: read the group memberships from the server. That query is skipped
/// if neither the server nor the Kubernetes objects show any sign of a grant.
fn read_members_if_needed(cluster: &ClusterView<'_>, server: &ServerView<'_>) -> State {
    let is_on_server =
        server.ownership.is_guest || server.ownership.groups().any(|group| group.found.is_some());
    let is_in_objects = !server.guests.is_empty() || cluster.database.status.has_grants;
    if is_on_server || is_in_objects { run(GrantAction::ReadMembers) } else { State::Done }
}

/// Collects the inputs for comparing the declared grants with the server. `None` until the memberships have been read.
fn build_comparison<'a>(cluster: &ClusterView<'a>, server: &ServerView<'a>) -> Option<Comparison<'a>> {
    let ownership = server.ownership;
    let results = &server.results.grants;
    Some(Comparison {
        database: cluster.database,
        is_in_use: cluster.tenant.is_some_and(|tenant| !tenant.metadata.is_deleting),
        list: server.guests,
        ownership,
        catalog: results.catalog.as_ref()?,
        privileges: results.privileges.as_ref(),
        ended: &results.ended,
    })
}

/// Decides the next step in revoking guests' access that no grant covers. This needs no password and runs in every state.
/// It stays blocked while a former guest has access that Covenant cannot revoke.
pub(super) fn end(cluster: &ClusterView<'_>, server: &ServerView<'_>) -> State {
    let Some(comparison) = build_comparison(cluster, server) else {
        return read_members_if_needed(cluster, server);
    };
    let memberships = comparison.to_end();
    if !memberships.is_empty() {
        return run(GrantAction::End(memberships));
    }
    comparison.revocation_obstacle().map_or(State::Done, blocked)
}

/// Decides the next step in giving other Tenants (guests) access to this database, as members of its reader or writer group
/// role. It is blocked until the Tenant that owns the database is ready.
pub(super) fn admit(cluster: &ClusterView<'_>, server: &ServerView<'_>) -> State {
    let ownership = server.ownership;
    let results = &server.results.grants;
    let Some(comparison) = build_comparison(cluster, server) else {
        return read_members_if_needed(cluster, server);
    };

    // The groups get their table privileges ("are prepared") as soon as the owner names a guest, even one that has not
    // consented yet. The owner can then revoke the privileges on a private table before any guest can read it.
    let awaits_preparation = !server.guests.guests.is_empty() && !comparison.is_prepared();
    if comparison.entitled().next().is_none() && !awaits_preparation {
        return State::Done;
    }

    let is_tenant_valid = cluster.tenant.is_some_and(|tenant| tenant.spec_errors.is_none());
    let is_owner_ready = cluster.scope == Scope::Provision
        && is_tenant_valid
        && ownership.database.is_ours()
        && server.results.has_logged_in
        && !hand_over::is_held(cluster, server);
    if !is_owner_ready {
        return blocked(GrantReason::OwnerNotReady);
    }
    plan_admission(comparison, results)
}

/// The next step once the owner is ready: upgrade existing guests, read the database's privileges, grant privileges to the
/// reader and writer group roles, and then add the new guests to those groups.
fn plan_admission(comparison: Comparison<'_>, results: &GrantResults) -> State {
    // A GRANT can succeed without effect, so each is tried once per backend call and otherwise reported as pending.
    let is_untried = |guests: &[Membership]| guests.iter().any(|guest| !results.admitted.contains(guest));
    // Upgrade read-only guests to read-write first. They can connect already, so this need not wait for the privileges to
    // be read, which takes a connection as the owner.
    let widened = comparison.to_widen();
    if is_untried(&widened) {
        return run(GrantAction::Admit(widened));
    }

    if results.privileges.is_none() {
        return run(GrantAction::ReadPrivileges);
    }
    // Admit no one if someone else's role has the name of a group, or if every role may create objects in a schema. A guest
    // could put a function there that the owner then runs.
    if let Some(obstacle) = comparison.group_conflict().or_else(|| comparison.open_schema()) {
        return blocked(obstacle);
    }

    if !comparison.is_prepared() {
        return plan_group_privileges(comparison, results);
    }
    let guests = comparison.to_admit();
    if is_untried(&guests) {
        run(GrantAction::Admit(guests))
    } else if guests.is_empty() {
        State::Done
    } else {
        blocked(GrantReason::GrantPending)
    }
}

/// Decides the next step for reader and writer group roles that are not both "prepared". A prepared group was granted
/// privileges on all tables once, and is marked as such in its `COMMENT ON ROLE`. The marks do not count if the groups have
/// lost all privileges.
fn plan_group_privileges(comparison: Comparison<'_>, results: &GrantResults) -> State {
    let ownership = comparison.ownership;
    let was_prepared = ownership.prepared_groups() > 0;
    // The privileges were granted, but one group has since lost its mark or was dropped. Only restore the mark: granting
    // again would expose the tables on which the owner has revoked the privileges.
    if was_prepared && comparison.catalog.has_privileges {
        return run(GrantAction::MarkGroups { is_prepared: true });
    }

    // Granting starts from two unmarked groups, so create missing ones, and unmark those that have lost all privileges.
    // With the old mark, a crash after the first batch of tables would leave them looking fully prepared.
    let is_group_missing = ownership.groups().any(|group| group.found.is_none());
    if was_prepared || is_group_missing {
        return run(GrantAction::MarkGroups { is_prepared: false });
    }

    // Each `Prepare` handles one batch of tables. The limit lets the Database's other duties run in between.
    match &results.delay {
        Some(cause) => blocked(Obstacle::new(GrantReason::Preparing, cause)),
        None if results.batches >= MAX_BATCHES => blocked(GrantReason::Preparing),
        None => run(GrantAction::Prepare),
    }
}

/// What to report once no duty is runnable. `None` if the Database has no grants, or they could not be read.
pub(super) fn report(
    cluster: &ClusterView<'_>,
    server: &ServerView<'_>,
    duties: &Duties,
) -> Option<GrantReport> {
    if duties.next().is_some() {
        return None;
    }
    let comparison = build_comparison(cluster, server)?;
    Some(comparison.report(duties.obstacle(Duty::EndGrants), admit_obstacle(duties).as_ref()))
}

/// Why no guest is admitted. If the owner is not ready, this gives the cause, unless the owner's Ready condition has it.
fn admit_obstacle(duties: &Duties) -> Option<Obstacle> {
    let obstacle = duties.obstacle(Duty::Admit)?;
    if obstacle.reason == GrantReason::OwnerNotReady
        && let Some(Cause::Failed(reason, cause)) = duties.cause(Duty::Provision)
        && !matches!(reason, DatabaseReason::CredentialRefused | DatabaseReason::DatabaseLost)
    {
        return Some(database_fails(cause));
    }
    Some(obstacle.clone())
}

impl Duties {
    /// The grant problem that blocks `duty`. `None` if the duty is not blocked, or is blocked by something else, such as an
    /// outage.
    pub(crate) fn obstacle(&self, duty: Duty) -> Option<&Obstacle> {
        match self.cause(duty)? {
            Cause::Grant(obstacle) => Some(obstacle),
            _ => None,
        }
    }
}
