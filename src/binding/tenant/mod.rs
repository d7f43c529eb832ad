//! The plan for a Tenant.
//!
//! Who decides what: `release` a Tenant that is being deleted; `bound` one whose status names a Database; `bind` one whose
//! identity a Database carries; `judge` one that nothing carries.

mod bind;
mod bound;
mod judge;
mod release;

use jiff::Timestamp;

use super::claims::Claim;
use super::observed::{Database, Target, Tenant};
use super::outcome::{Outcome, Tried};
use super::report::Ready;
use super::servers::Observation;
use super::step::{Step, StepName, add_finalizer};
use super::texts;
use super::world::TenantWorld;
use crate::api::conditions::TenantReason;
use crate::api::names;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_database::effective::Source;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;

/// The one step for a Tenant. What this very pass has tried in vain is not asked for again.
pub fn plan(world: &TenantWorld, now: Timestamp) -> Step {
    // What a Tenant left on a Database that is gone itself is released by the Database's own pass.
    let Some(tenant) = &world.tenant else { return Step::Idle };
    let step = decide(&Pass { world, tenant, now });
    let in_vain = |tried: &Tried| {
        let is_same = step.as_write().is_some_and(|write| write.name == tried.step);
        is_same && !matches!(tried.outcome, Outcome::Admitted | Outcome::Changed)
    };
    if world.tried.as_ref().is_some_and(in_vain) { Step::Wait } else { step }
}

fn decide(pass: &Pass<'_>) -> Step {
    let tenant = pass.tenant;
    if tenant.metadata.is_deleting {
        return release::plan(pass);
    }
    if let Some(fault) = &tenant.fault {
        return pass.wrong(pass.phase_when_bound(), TenantReason::InvalidSpec, fault.clone());
    }
    match (tenant.recorded_database(), pass.world.carrying.as_slice()) {
        (Some(recorded), carried) => bound::plan(pass, recorded, carried),
        (None, []) => judge::plan(pass),
        (None, [one]) => bind::plan(pass, one),
        (None, _) => pass.contradiction(None),
    }
}

/// What the parts share.
struct Pass<'a> {
    world: &'a TenantWorld,
    tenant: &'a Tenant,
    now: Timestamp,
}

impl<'a> Pass<'a> {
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
        let server = if is_bound { &self.world.observation } else { &Observation::NotObserved };
        self.tenant.report(step, phase, fields, ready, server, self.now)
    }

    /// Says why nothing goes on, with the phase and the rest as they are.
    fn stay(&self, phase: TenantPhase, reason: TenantReason, message: impl Into<String>) -> Step {
        let ready = Ready::no(reason, message);
        self.report(StepName::ReportStatus, phase, self.tenant.status.clone(), ready)
    }

    /// Says why a Tenant without a binding on record waits; its spec can be edited, and the names are not fixed. A Database that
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
        let carrying = self.world.carrying.iter().map(|seen| seen.database.metadata.name.as_str());
        let message = texts::records_of_tenant(self.tenant.recorded_database(), carrying.collect());
        self.wrong(phase, TenantReason::Conflict, message)
    }

    /// The conflict over a name that somebody else has claimed.
    fn name_is_taken(&self, claim: &Claim, name: &str, instance: &str) -> Step {
        let message = texts::name_is_taken(&self.tenant.target, claim, name, instance);
        self.pending(TenantReason::Conflict, message)
    }

    /// Our finalizer, unless nothing may be begun in the namespace. `Err` holds what to do instead of going on.
    fn protected(&self) -> Result<(), Step> {
        if self.tenant.metadata.has_finalizer(names::TENANT_FINALIZER) {
            return Ok(());
        }
        self.open_namespace()?;
        Err(add_finalizer(StepName::AddTenantFinalizer, &self.tenant.metadata, names::TENANT_FINALIZER))
    }

    /// Whether something may be begun in the namespace. In one that goes, the Tenant is about to be deleted as well: no word of it.
    const fn open_namespace(&self) -> Result<(), Step> {
        if self.world.is_terminating { Err(Step::Idle) } else { Ok(()) }
    }

    /// What the request that this pass has tried came to, if that is still of interest.
    fn outcome(&self) -> Option<&'a Outcome> {
        self.world.tried.as_ref().map(|tried| &tried.outcome)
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
            differs(!database.is_made_for(&identity.uid), "metadata.name");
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
