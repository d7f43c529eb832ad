//! Plans the next step for a Tenant. The Tenant's state decides which submodule does that:
//!
//! - `release`: the Tenant is being deleted.
//! - `unbound`: no Database *carries* the Tenant, that is, has its UID in `spec.tenantRef`.
//! - `bind`: a Database carries the Tenant, but the Tenant's `status.databaseRef` is still empty.
//! - `bound`: the Tenant's `status.databaseRef` is set. If the binding is in order, `evaluate` and `verdicts` decide whether
//!   the Tenant is Ready, and `status` reports that.
//! - `restored`: the Tenant was restored from a backup with its predecessor's status, or before its Database.

mod bind;
mod bound;
mod evaluate;
mod grants;
mod release;
mod restored;
mod rotation;
mod status;
mod unbound;
mod verdicts;

use std::ops::ControlFlow::{self, Break, Continue};

use jiff::Timestamp;

use super::claims::{Claim, ClaimState, Claims, Holder};
use super::context::Context;
use super::evidence::ReadyEvidence;
use super::graph::Graph;
use super::notes::Summary;
use super::observation::Observation;
use super::outcome::{Outcome, Tried};
use super::report::Ready;
use super::requests;
use super::step::{Act, Decided, Step, StepName, add_finalizer};
use super::texts;
use crate::api::conditions::TenantReason;
use crate::api::names;
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::effective::Source;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::objects::{Database, Metadata, Target, Tenant};

/// The next step for a Tenant. A write that has failed in this reconcile is not planned again.
pub(crate) fn plan(
    tenant: &Tenant,
    graph: &Graph,
    context: &Context,
    evidence: &ReadyEvidence,
    now: Timestamp,
) -> Step {
    let assigned_databases = graph.databases_of_tenant(&tenant.metadata.uid).collect();
    let planner = Planner {
        tenant,
        graph,
        context,
        evidence,
        assigned_databases,
        claims: graph.tenant_claims(tenant),
        now,
    };
    let Break(step) = plan_by_state(&planner);

    let has_failed = |tried: &Tried| {
        let is_same = step.as_write().is_some_and(|write| write.name == tried.step);
        // A passed dry run (`Admitted`) and a conflict with a newer version (`Changed`) are not failures.
        is_same && !matches!(tried.outcome, Outcome::Admitted | Outcome::Changed)
    };
    if context.tried.as_ref().is_some_and(has_failed) { Step::Wait } else { step }
}

/// Chooses the Tenant's next step. Deletion comes first, then password requests, grants, an invalid spec and a restore from
/// backup. Otherwise the step depends on how far the binding to a Database has got.
fn plan_by_state(planner: &Planner<'_>) -> Decided {
    let tenant = planner.tenant;
    if tenant.metadata.is_deleting {
        // First pass an unfinished `revoke` request on to the Database, so that it is not lost with the Tenant.
        return Break(
            requests::hand_over_revocation(tenant, planner.graph).unwrap_or_else(|| release::plan(planner)),
        );
    }

    if let Some(step) = requests::record_on_tenant(tenant, planner.graph) {
        return Break(step);
    }
    if rotation::must_deliver(planner) {
        return Break(Step::Act(Act::Deliver));
    }
    if let Some(step) = grants::plan_status_update(planner) {
        return Break(step);
    }

    if let Some(errors) = &tenant.spec_errors {
        return Break(planner.report_error(
            planner.phase_when_bound(),
            TenantReason::InvalidSpec,
            errors.clone(),
        ));
    }

    // The Tenant was restored before its original Database, and got an unused duplicate in the meantime.
    if let [one] = planner.assigned_databases.as_slice()
        && planner.graph.is_superseded(one, tenant)
    {
        return Break(restored::plan_superseded(planner, one));
    }
    // The Tenant was restored with its old status. It has a new UID, so no Database names it.
    if planner.assigned_databases.is_empty() && planner.graph.has_restored_status(tenant) {
        return Break(restored::plan(planner));
    }

    // Compare the Tenant's `status.databaseRef` with the Databases whose `spec.tenantRef` names the Tenant.
    match (tenant.recorded_database(), planner.assigned_databases.as_slice()) {
        (Some(recorded), _) => bound::plan(planner, recorded),
        (None, []) => unbound::plan(planner),
        (None, [one]) => bind::plan(planner, one),
        (None, _) => Break(planner.report_reference_conflict(None)),
    }
}

/// Everything that is needed to plan a Tenant's next step.
struct Planner<'a> {
    tenant: &'a Tenant,
    graph: &'a Graph,
    context: &'a Context,
    evidence: &'a ReadyEvidence,
    /// The Databases whose `spec.tenantRef` has the Tenant's UID, sorted by name.
    assigned_databases: Vec<&'a Database>,
    /// The state of the two Leases that reserve the Tenant's database and role names. `None` if the Instance is unknown.
    claims: Option<Claims<'a>>,
    now: Timestamp,
}

impl<'a> Planner<'a> {
    /// The Database in `status.databaseRef`. Both name and UID must match.
    fn find_recorded_database(&self) -> Option<&'a Database> {
        self.graph.database(self.tenant.recorded_database()?).filter(|database| self.tenant.records(database))
    }

    /// The first of the Tenant's two names (database, role) that another Database has reserved.
    fn taken_claim(&self) -> Option<&Claim<'a>> {
        self.claims.iter().flatten().find(|claim| matches!(claim.state, ClaimState::Taken(_)))
    }

    /// Whether the Tenant's Database holds the Leases for both the database name and the role name.
    fn holds_claims(&self) -> bool {
        self.claims.as_ref().is_some_and(|claims| claims.iter().all(|claim| claim.state == ClaimState::Held))
    }

    /// Copies what a team may not read from the Database that `status` names, if that Database is bound to the Tenant.
    fn copy_from_database(&self, status: &mut PostgreSQLTenantStatus) {
        let uid = status.database_ref.as_ref().map(|recorded| &recorded.uid);
        let database = self.assigned_databases.iter().find(|database| Some(&database.metadata.uid) == uid);
        status.instance = database.map(|database| database.instance.clone());
        status.reclaim_policy = database.map(|database| database.reclaim_policy.as_str().to_owned());
        let delivered = database.filter(|_| status.binding.is_some());
        status.database_requests = Some(delivered.map_or_default(|it| it.undelivered_requests(status)));
    }

    /// Plans the write of the Tenant's status, unless it is unchanged. It completes `fields` with the progress of any
    /// password requests and with the copies from the Database.
    fn report(
        &self,
        step: StepName,
        phase: TenantPhase,
        fields: PostgreSQLTenantStatus,
        ready: Ready<TenantReason>,
    ) -> Step {
        let (mut fields, ready) = rotation::add_request_progress(self, fields, ready);
        self.copy_from_database(&mut fields);
        // Only a bound Tenant gets the ServerReachable condition.
        let is_bound = fields.database_ref.is_some();
        let server = if is_bound { &self.context.observation } else { &Observation::NotObserved };
        self.tenant.report(step, phase, fields, ready, server, self.now)
    }

    /// Reports why the Tenant is not Ready, and keeps the other status fields.
    fn report_not_ready(
        &self,
        phase: TenantPhase,
        reason: TenantReason,
        message: impl Into<Summary>,
    ) -> Step {
        let ready = Ready::no(reason, message);
        self.report(StepName::ReportStatus, phase, self.tenant.status.clone(), ready)
    }

    /// Reports a write that has timed out. The phase stays, because the write may have been applied.
    fn report_timeout(&self) -> Step {
        let phase = self.tenant.phase().unwrap_or(TenantPhase::Pending);
        self.report_not_ready(phase, TenantReason::AdmissionUnavailable, texts::TIMED_OUT).or_wait()
    }

    /// Sets the phase Pending and reports why the Tenant cannot be bound yet. In Pending, the spec can be edited again, and
    /// the Tenant's Database can be deleted without waiting for the Tenant.
    fn report_pending(&self, reason: TenantReason, message: impl Into<Summary>) -> Step {
        let step = if self.tenant.is_frozen() { StepName::BackToPending } else { StepName::ReportStatus };
        let fields =
            PostgreSQLTenantStatus { database: None, login_role: None, ..self.tenant.status.clone() };
        self.report(step, TenantPhase::Pending, fields, Ready::no(reason, message))
    }

    /// The phase to report along with an error: Lost if the Tenant is already Lost, and otherwise Bound. Returns `None` if
    /// the Tenant was never bound to a Database.
    fn phase_when_bound(&self) -> Option<TenantPhase> {
        let was_bound = self.tenant.recorded_database().is_some() || self.tenant.has_lost_its_record();
        if !was_bound {
            return None;
        }
        let is_lost = self.tenant.phase() == Some(TenantPhase::Lost);
        Some(if is_lost { TenantPhase::Lost } else { TenantPhase::Bound })
    }

    /// Reports an error with the given phase. If `phase` is `None`, the Tenant returns to Pending.
    fn report_error(&self, phase: Option<TenantPhase>, reason: TenantReason, message: String) -> Step {
        match phase {
            Some(phase) => self.report_not_ready(phase, reason, message),
            None => self.report_pending(reason, message),
        }
    }

    /// Reports a Conflict because the references between this Tenant and the Databases contradict each other.
    fn report_reference_conflict(&self, phase: Option<TenantPhase>) -> Step {
        let assigned = self.assigned_databases.iter().map(|database| database.metadata.name.as_str());
        let message = texts::records_of_tenant(self.tenant.recorded_database(), assigned.collect());
        self.report_error(phase, TenantReason::Conflict, message)
    }

    /// Reports a Conflict because another Database has reserved the database or role name.
    ///
    /// If a deleted Tenant of the same name left that Database, the message describes its deletion or how to get it back.
    /// Otherwise the message does not reveal the Database.
    fn report_name_taken(&self, claim: &Claim<'_>) -> Step {
        let predecessor_message = match &claim.state {
            ClaimState::Taken(Holder::Rival(holder)) => self
                .describe_predecessor_deletion(holder)
                .or_else(|| self.hand_back_advice(holder).map(Summary::from)),
            _ => None,
        };
        self.report_pending(
            TenantReason::Conflict,
            predecessor_message.unwrap_or_else(|| texts::name_is_taken(&self.tenant.target, claim).into()),
        )
    }

    /// Returns advice for a recreated Tenant whose predecessor left the Database `name`. The advice explains how to
    /// give that Database to this Tenant, or how to delete it. Returns `None` for any other Database.
    fn hand_back_advice(&self, name: &str) -> Option<String> {
        let database = self.left_by_predecessor(name).filter(|database| !database.metadata.is_deleting)?;
        let text = if database.phase() != Some(DatabasePhase::Released) {
            texts::not_released_yet
        } else if database.was_never_ready() {
            texts::left_by_former_tenant
        } else if database.is_kept_for(self.tenant) {
            texts::kept_from_former_tenant
        } else {
            texts::kept_with_other_settings
        };
        Some(text(name))
    }

    /// The message for a recreated Tenant that must wait until the Database `name` of the former Tenant is deleted. Returns
    /// `None` if that Database belongs to someone else, or is neither being deleted nor about to be.
    fn describe_predecessor_deletion(&self, name: &str) -> Option<Summary> {
        self.left_by_predecessor(name)
            .filter(|database| database.metadata.is_deleting || database.awaits_drop())
            .map(texts::former_is_being_deleted)
    }

    /// The Database `name`, if it names a former Tenant with this Tenant's namespace and name.
    fn left_by_predecessor(&self, name: &str) -> Option<&'a Database> {
        let database = self.graph.database(name)?;
        let Metadata { namespace, name: own_name, uid, .. } = &self.tenant.metadata;
        let former = database.tenant_ref.as_ref()?;
        let is_predecessor = former.namespace == *namespace && former.name == *own_name && former.uid != *uid;
        is_predecessor.then_some(database)
    }

    /// Adds the finalizer if it is missing.
    fn ensure_finalizer(&self) -> ControlFlow<Step> {
        if self.tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
            return Continue(());
        }
        self.stop_if_namespace_is_terminating()?;
        Break(add_finalizer(StepName::AddTenantFinalizer, &self.tenant.metadata, names::TENANT_FINALIZER))
    }

    /// Stops planning, without a status update, if the namespace is terminating. The Tenant is about to be deleted anyway.
    const fn stop_if_namespace_is_terminating(&self) -> ControlFlow<Step> {
        if self.context.is_terminating { Break(Step::Idle) } else { Continue(()) }
    }
}

/// The fields in which a Database differs from what the Tenant asks for.
fn differences(tenant: &Tenant, database: &Database) -> Vec<&'static str> {
    let identity = tenant.identity();
    let mut fields = Vec::new();
    if database.tenant_ref.as_ref() != Some(&identity) {
        fields.push("spec.tenantRef");
    }

    match &tenant.target {
        Target::Provision { instance, database: name, login_role } => {
            // A Database that Covenant creates for `spec.provision` is named `tenant-<UID>`.
            if !database.is_dynamic() {
                fields.push("metadata.name");
            }
            if database.instance != *instance {
                fields.push("spec.instanceRef");
            }
            if database.database != *name {
                fields.push("spec.database");
            }
            if database.login_role != *login_role {
                fields.push("spec.loginRole");
            }
            if database.source != Source::Provision.as_str() {
                fields.push("spec.source");
            }
        }
        Target::Existing { name } if database.metadata.name != *name => fields.push("metadata.name"),
        Target::Existing { .. } => {}
        Target::Invalid => fields.push("spec"),
    }
    fields
}
