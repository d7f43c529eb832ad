//! The plan for a Tenant.
//!
//! The modules: `release` a Tenant that is being deleted; `bound` one whose status names a Database; `bind` one whose
//! identity a Database carries; `unbound` one that nothing carries.

mod bind;
mod bound;
mod release;
mod superseded;
mod unbound;

use std::ops::ControlFlow::{self, Break, Continue};

use jiff::Timestamp;

use super::claims::{Claim, Claims, Holder, Standing};
use super::context::Context;
use super::graph::Graph;
use super::objects::{Database, Target, Tenant};
use super::observation::Observation;
use super::outcome::{Outcome, Tried};
use super::report::Ready;
use super::step::{Decided, Step, StepName, add_finalizer};
use super::texts;
use crate::api::conditions::TenantReason;
use crate::api::names;
use crate::api::phases::{DatabasePhase, TenantPhase};
use crate::api::postgresql_database::effective::Source;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;

/// The one step for a Tenant. What this very reconcile has tried in vain is not asked for again.
pub fn plan(tenant: &Tenant, graph: &Graph, context: &Context, now: Timestamp) -> Step {
    let carrying = graph.carrying(&tenant.metadata.uid).collect();
    let planner = Planner { tenant, graph, context, carrying, claims: graph.tenant_claims(tenant), now };
    let Break(step) = decide(&planner);
    let has_failed = |tried: &Tried| {
        let is_same = step.as_write().is_some_and(|write| write.name == tried.step);
        is_same && !matches!(tried.outcome, Outcome::Admitted | Outcome::Changed)
    };
    if context.tried.as_ref().is_some_and(has_failed) { Step::Wait } else { step }
}

fn decide(planner: &Planner<'_>) -> Decided {
    let tenant = planner.tenant;
    if tenant.metadata.is_deleting {
        return Break(release::plan(planner));
    }
    if let Some(fault) = &tenant.fault {
        return Break(planner.wrong(planner.phase_when_bound(), TenantReason::InvalidSpec, fault.clone()));
    }
    match (tenant.recorded_database(), planner.carrying.as_slice()) {
        (_, [one]) if planner.graph.is_superseded(one, tenant) => Break(superseded::plan(planner, one)),
        (Some(recorded), _) => bound::plan(planner, recorded),
        (None, []) => unbound::plan(planner),
        (None, [one]) => bind::plan(planner, one),
        (None, _) => Break(planner.contradiction(None)),
    }
}

/// What the parts share.
struct Planner<'a> {
    tenant: &'a Tenant,
    graph: &'a Graph,
    context: &'a Context,
    /// The Databases whose `spec.tenantRef` has the Tenant's UID, by name.
    carrying: Vec<&'a Database>,
    /// The claims that its Database needs; none where the Instance is not known.
    claims: Option<Claims<'a>>,
    now: Timestamp,
}

impl<'a> Planner<'a> {
    /// The Database that the Tenant has recorded. Another UID at the name is another Database.
    fn recorded(&self) -> Option<&'a Database> {
        self.graph.database(self.tenant.recorded_database()?).filter(|database| self.tenant.records(database))
    }

    /// The claim that another party has, if there is one.
    fn taken_claim(&self) -> Option<&Claim<'a>> {
        self.claims.iter().flatten().find(|claim| matches!(claim.standing, Standing::Taken(_)))
    }

    /// Whether its Database holds both claims.
    fn holds_claims(&self) -> bool {
        self.claims.as_ref().is_some_and(|claims| claims.iter().all(|claim| claim.standing == Standing::Held))
    }

    /// Writes the status if it differs; else there is nothing to do.
    fn report(
        &self,
        step: StepName,
        phase: TenantPhase,
        fields: PostgreSQLTenantStatus,
        ready: Ready<TenantReason>,
    ) -> Step {
        // Of a Tenant that is bound to nothing no server is known.
        let is_bound = fields.database_ref.is_some();
        let server = if is_bound { &self.context.observation } else { &Observation::NotObserved };
        self.tenant.report(step, phase, fields, ready, server, self.now)
    }

    /// Says why nothing goes on, with the phase and the rest as they are.
    fn stay(&self, phase: TenantPhase, reason: TenantReason, message: impl Into<String>) -> Step {
        let ready = Ready::no(reason, message);
        self.report(StepName::ReportStatus, phase, self.tenant.status.clone(), ready)
    }

    /// Says why a Tenant without a binding recorded waits; its spec can be edited, and the names are not fixed. A Database that
    /// is being deleted can then be sure that no completion is under way.
    fn pending(&self, reason: TenantReason, message: impl Into<String>) -> Step {
        let step = if self.tenant.is_frozen() { StepName::BackToPending } else { StepName::ReportStatus };
        let fields =
            PostgreSQLTenantStatus { database: None, login_role: None, ..self.tenant.status.clone() };
        self.report(step, TenantPhase::Pending, fields, Ready::no(reason, message))
    }

    /// The phase of a Tenant that was bound, by its own word; none of one that never was.
    fn phase_when_bound(&self) -> Option<TenantPhase> {
        let was_bound = self.tenant.recorded_database().is_some() || self.tenant.has_lost_its_record();
        let is_lost = self.tenant.phase() == Some(TenantPhase::Lost);
        was_bound.then_some(if is_lost { TenantPhase::Lost } else { TenantPhase::Bound })
    }

    /// Says what is wrong: in this phase, or where there is none, as Pending.
    fn wrong(&self, phase: Option<TenantPhase>, reason: TenantReason, message: String) -> Step {
        match phase {
            Some(phase) => self.stay(phase, reason, message),
            None => self.pending(reason, message),
        }
    }

    /// The one answer to records that do not agree on the Tenant's Database.
    fn contradiction(&self, phase: Option<TenantPhase>) -> Step {
        let carrying = self.carrying.iter().map(|database| database.metadata.name.as_str());
        let message = texts::records_of_tenant(self.tenant.recorded_database(), carrying.collect());
        self.wrong(phase, TenantReason::Conflict, message)
    }

    /// The conflict over a name that another party has claimed.
    fn name_is_taken(&self, claim: &Claim<'_>) -> Step {
        let kept = match &claim.standing {
            Standing::Taken(Holder::Rival(holder)) => self.hand_back_advice(holder),
            _ => None,
        };
        self.pending(
            TenantReason::Conflict,
            kept.unwrap_or_else(|| texts::name_is_taken(&self.tenant.target, claim)),
        )
    }

    /// How to get the Database of this name back, if it was kept from a former Tenant with this one's namespace and name.
    fn hand_back_advice(&self, name: &str) -> Option<String> {
        let database = self.graph.database(name)?;
        let is_kept = database.phase() == Some(DatabasePhase::Released) && database.is_kept_for(self.tenant);
        let text = if database.was_never_provisioned() {
            texts::left_by_former_tenant
        } else {
            texts::kept_from_former_tenant
        };
        is_kept.then(|| text(name))
    }

    /// Our finalizer, unless nothing may be begun in the namespace.
    fn protected(&self) -> ControlFlow<Step> {
        if self.tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
            return Continue(());
        }
        self.open_namespace()?;
        Break(add_finalizer(StepName::AddTenantFinalizer, &self.tenant.metadata, names::TENANT_FINALIZER))
    }

    /// Whether something may be begun in the namespace. In one that goes, the Tenant is about to be deleted as well: no word of it.
    const fn open_namespace(&self) -> ControlFlow<Step> {
        if self.context.is_terminating { Break(Step::Idle) } else { Continue(()) }
    }
}

/// In which fields a Database that exists differs from what the Tenant asks for.
fn differences(tenant: &Tenant, database: &Database) -> Vec<&'static str> {
    let identity = tenant.identity();
    let mut fields = Vec::new();
    let mut differs = |is_different: bool, field: &'static str| fields.extend(is_different.then_some(field));
    differs(database.tenant_ref.as_ref() != Some(&identity), "spec.tenantRef");
    match &tenant.target {
        Target::Provision { instance, database: name, login_role } => {
            differs(!database.is_dynamic(), "metadata.name");
            differs(database.instance != *instance, "spec.instanceRef");
            differs(database.database != *name, "spec.database");
            differs(database.login_role != *login_role, "spec.loginRole");
            differs(database.source != Source::Provision.as_str(), "spec.source");
        }
        Target::Existing { name } => differs(database.metadata.name != *name, "metadata.name"),
        Target::Invalid => differs(true, "spec"),
    }
    fields
}
