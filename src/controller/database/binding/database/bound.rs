//! A Database with a `spec.tenantRef`, not being deleted: bound while its Tenant lives, released once it is gone.

use super::{Party, Pass, contested_phase, hand_back, on_record, record_release, releasing};
use crate::api::conditions::DatabaseReason;
use crate::api::names;
use crate::api::phases::DatabasePhase;
use crate::api::postgresql_database::effective::ReclaimPolicy;
use crate::api::postgresql_database::{PostgreSQLDatabaseStatus, Release};
use crate::api::refs::TenantRef;
use crate::controller::database::binding::objects::Tenant;
use crate::controller::database::binding::observation::{Crds, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, Step, StepName, delete};
use crate::controller::database::binding::texts;

pub(super) fn plan(pass: &Pass<'_>, tenant: &TenantRef) -> Result<Step, Step> {
    let party = pass.party(&tenant.uid);
    if is_contested(pass, tenant, &party) {
        return Ok(pass.stay(contested_phase(pass.database), pass.contradiction()));
    }
    pass.protected()?;
    match (party, pass.database.release_of(&tenant.uid)) {
        // A record of release that names a live Tenant is false, and is left out of what is written.
        (Party::Live(live), _) => bound(pass, tenant, live),
        (Party::Going(_), Some(_)) => {
            let (phase, ready) = releasing(tenant, pass.database);
            Ok(pass.stay(phase, ready))
        }
        // The Tenant's own pass records the release.
        (Party::Going(going), None) if going.metadata.has_finalizer(names::TENANT_FINALIZER) => {
            Ok(Step::Idle)
        }
        (Party::Going(going), None) => {
            let policy = match (pass.policy_of_release(), pass.context.crds) {
                (ReclaimPolicy::Retain, _) | (_, Crds::Deleted) => ReclaimPolicy::Retain,
                (policy, Crds::Installed) => policy,
                (_, Crds::NotRead) => return Ok(Step::Act(Act::ReadCrds)),
                (_, Crds::Unreadable) => return Ok(Step::Wait),
            };
            released(pass, tenant, policy, Some(going.records(pass.database)))
        }
        // An absent Tenant need not have been deleted: after a restore it has another UID, or is still to come.
        (Party::Gone, None) => released(pass, tenant, ReclaimPolicy::Retain, None),
        (Party::Gone, Some(release)) => gone(pass, tenant, release),
    }
}

/// Records the release for a Tenant that cannot do so itself. A restored Database claims what it stands for before that.
fn released(
    pass: &Pass<'_>,
    tenant: &TenantRef,
    policy: ReclaimPolicy<'_>,
    completed: Option<bool>,
) -> Result<Step, Step> {
    let _ = pass.claimed()?;
    Ok(record_release(pass.database, tenant, policy, completed, pass.now))
}

/// Whether other records say that the binding is not so.
fn is_contested(pass: &Pass<'_>, tenant: &TenantRef, party: &Party<'_>) -> bool {
    if tenant.uid.is_empty() || tenant.name.is_empty() || tenant.namespace.is_empty() {
        return true;
    }
    let (graph, database) = (pass.graph, pass.database);
    match party {
        Party::Live(found) | Party::Going(found) => graph.contradicts(database, found),
        // A referrer may have the UID, though it is not where spec.tenantRef says.
        Party::Gone => pass.has_referrers() || graph.is_recorded_for_another(database, &tenant.uid),
    }
}

/// Everything that a bound Database shows, with its Tenant on record.
fn bound(pass: &Pass<'_>, tenant: &TenantRef, live: &Tenant) -> Result<Step, Step> {
    let claimed = pass.claimed()?;
    let mut fields = PostgreSQLDatabaseStatus { release: None, ..on_record(pass.database, tenant) };
    if pass.database.is_being_handed_back() {
        fields.last_release = pass.database.status.release.clone().or(fields.last_release);
    }
    let trusted = pass.instance().ok();
    if let Some(instance) = trusted {
        fields.instance_uid = Some(instance.metadata.uid.clone());
    }
    let ready = if let Some(fault) = &pass.database.fault {
        Ready::no(DatabaseReason::InvalidSpec, fault.clone())
    } else if !pass.graph.siblings(pass.database).is_empty() || has_another(pass, live) {
        pass.contradiction()
    } else if let Some(obstacle) = claimed {
        obstacle
    } else {
        match (&pass.context.observation, trusted) {
            (Observation::Due, Some(_)) => return Ok(Step::Act(Act::Provision)),
            (Observation::Clear, Some(_)) => {
                return Ok(pass.begin(StepName::RecordBinding, DatabasePhase::Bound, fields));
            }
            (_, Some(instance)) if pass.context.observation.verifies(pass.database, instance) => {
                fields = pass.proven(fields);
                Ready::yes(DatabaseReason::Bound, pass.with_rotation(texts::BOUND))
            }
            (Observation::NotYet, _) if is_current(pass) => return Ok(Step::Idle),
            (Observation::Unreachable { .. }, _)
                if is_current(pass) && pass.database.reason() == Some(DatabaseReason::Bound) =>
            {
                return Ok(pass.stands(DatabasePhase::Bound, DatabaseReason::Bound, texts::BOUND));
            }
            _ => pass.unverified(texts::BOUND_UNVERIFIED),
        }
    };
    Ok(pass.database.report(StepName::RecordBinding, DatabasePhase::Bound, fields, ready, pass.now))
}

/// Whether the Tenant has another Database on record.
fn has_another(pass: &Pass<'_>, live: &Tenant) -> bool {
    live.recorded_database().is_some() && !live.records(pass.database)
}

/// Whether what is stored is about this generation and this binding, so that it can stand until something was observed.
fn is_current(pass: &Pass<'_>) -> bool {
    pass.database.is_currently(DatabasePhase::Bound)
        && pass.database.status.release.is_none()
        && pass.database.recorded_tenant() == pass.database.tenant_ref
        && pass.database.reason().is_some_and(is_about_the_server)
}

/// Whether a reason tells what was seen on the server, and not what the objects say.
const fn is_about_the_server(reason: DatabaseReason) -> bool {
    matches!(
        reason,
        DatabaseReason::Bound
            | DatabaseReason::ServerNotObserved
            | DatabaseReason::Provisioning
            | DatabaseReason::ServerUnreachable
            | DatabaseReason::DatabaseLost
            | DatabaseReason::CredentialLost
            | DatabaseReason::CredentialRefused
            | DatabaseReason::CredentialStoreFailed
            | DatabaseReason::ImportRefused
    )
}

/// The Tenant is gone and the release recorded: deleted, or Released. The policy that was captured counts, and only with that of
/// the spec, which is fixed from then on: a status alone deletes nothing.
fn gone(pass: &Pass<'_>, tenant: &TenantRef, release: &Release) -> Result<Step, Step> {
    let database = pass.database;
    // Every word but Delete keeps the database.
    let deletes = release.policy.as_deref() == Some(ReclaimPolicy::Delete.as_str());
    let policy = if deletes { ReclaimPolicy::Delete } else { ReclaimPolicy::Retain }.as_str();
    if deletes && database.reclaim_policy == ReclaimPolicy::Delete {
        if let Some(message) = pass.context.refusal(StepName::DeleteDatabase) {
            let ready = Ready::no(DatabaseReason::Releasing, texts::deletion_refused(tenant, message));
            return Ok(pass.stay(DatabasePhase::Releasing, ready).or_wait());
        }
        return Ok(delete(StepName::DeleteDatabase, &database.metadata));
    }
    let claimed = pass.claimed()?;
    let is_served = claimed.is_none();
    let is_awaited = hand_back::waiting_tenant(pass).is_some();
    let fields = pass.proven(on_record(database, tenant));
    let ready = match claimed {
        Some(ready) if ready.reason == DatabaseReason::Conflict => ready,
        _ => {
            let message = texts::released(database, tenant, fields.rotation.as_deref(), is_awaited);
            Ready::no(DatabaseReason::Released, pass.with_rotation(&message))
        }
    };
    let release = Release { policy: Some(policy.to_owned()), ..release.clone() };
    let fields = PostgreSQLDatabaseStatus { release: Some(release), ..fields };
    let step = pass.database.report(StepName::ReportStatus, DatabasePhase::Released, fields, ready, pass.now);
    // Its password is the one thing that changes before it is re-opened, and only where that is asked for.
    let asks = is_served && pass.wants_rotation() && pass.context.observation == Observation::Due;
    Ok(if asks && database.reason() == Some(DatabaseReason::Released) {
        Step::Act(Act::Provision)
    } else {
        step
    })
}
