//! Removes a deleted Database's finalizer, unless a revocation or the end of a grant is still owed. Nothing would carry
//! them out afterwards.

use super::Planner;
use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::api::phases::DatabasePhase;
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{EventReason, Step, StepName, remove_finalizer};
use crate::controller::database::binding::texts;
use crate::controller::database::duties::{ClusterView, Duty, Scope, Server};

/// `kept` says what stays on the server. The Event repeats it, and adds each duty that was given up.
pub(super) fn plan(planner: &Planner<'_>, mut kept: Option<String>) -> Step {
    let Planner { database, context, duties, .. } = *planner;
    let is_dropped = matches!(context.observation, Observation::Dropped { .. });
    let may_wait = !database.is_abandoned && context.crds != Crds::Deleted;
    let wait = |message: String| {
        planner.stay(DatabasePhase::Deleting, Ready::no(DatabaseReason::DeletionBlocked, message))
    };
    if !is_dropped && owes_revocation(planner) {
        if may_wait && server_answers(planner) {
            return wait(texts::deletion_waits_for_revocation(database));
        }
        let has_closed_logins = duties.is_done(Duty::Revoke) && database.status.identity.is_some();
        kept = Some(texts::revocation_given_up(kept.as_deref(), has_closed_logins));
    }
    if !is_dropped && !duties.is_done(Duty::EndGrants) {
        if may_wait {
            return wait(texts::deletion_waits_for_grants(database));
        }
        kept = Some(texts::grants_given_up(kept.as_deref()));
    }
    let step =
        remove_finalizer(StepName::RemoveDatabaseFinalizer, &database.metadata, names::DATABASE_FINALIZER);
    match kept {
        Some(message) => step.with_event(EventReason::DatabaseRetained, message),
        None => step,
    }
}

fn owes_revocation(planner: &Planner<'_>) -> bool {
    let Planner { database, graph, duties, now, .. } = *planner;
    let cluster = ClusterView::new(database, graph.bound_tenant(database), Scope::Access, now);
    cluster.asks_for(Duty::Revoke)
        && !(duties.is_done(Duty::Revoke) && duties.is_done(Duty::SetPassword))
        && database.has_provisioning_record()
        && !database.is_import()
}

fn server_answers(planner: &Planner<'_>) -> bool {
    let is_down = matches!(
        (planner.server, &planner.context.observation),
        (Server::Unusable(_), Observation::Unreachable { .. })
    );
    let instance = planner.graph.instance(&planner.database.instance);
    !is_down && instance.is_some_and(|instance| instance.fault.is_none() && !instance.is_another_server())
}
