//! Delivers the Secret of a Tenant whose binding is in order, and reports the verdicts on it.

use super::bind::bound_fields;
use super::verdicts::ReadyVerdict;
use super::{Planner, evaluate, rotation};
use crate::api::conditions::TenantReason;
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::postgresql_tenant::{DeliveredSecret, PostgreSQLTenantStatus};
use crate::controller::database::binding::notes::Note;
use crate::controller::database::binding::observation::{Delivery, Observation};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, Step, StepName};
use crate::controller::database::binding::{pending, texts};
use crate::controller::database::objects::Database;

pub(super) fn deliver_and_report(planner: &Planner<'_>, database: &Database) -> Step {
    let verdicts = evaluate::verdicts(planner, database);
    if planner.context.delivery == Delivery::Due && may_deliver(planner, verdicts.login.as_ref()) {
        return Step::Act(Act::Deliver);
    }
    let step = match verdicts.ready() {
        Some(verdict) => report(planner, database, &evaluate::for_the_present(planner, verdict)),
        None => report_unknown(planner, database),
    };
    let has_failed_to_read = planner.context.delivery == Delivery::Unknown && !planner.evidence.fits_spec;
    let awaits_password = matches!(planner.context.delivery, Delivery::Unknown | Delivery::Untested)
        && evaluate::is_replaced(planner, database);
    if has_failed_to_read || awaits_password { step.or_wait() } else { step }
}

fn may_deliver(planner: &Planner<'_>, login: Option<&ReadyVerdict>) -> bool {
    match login {
        None | Some(ReadyVerdict::Holds) => true,
        // The Secret may hold an outdated password, and the stored one may still work for the application.
        Some(ReadyVerdict::Fails(reason, _) | ReadyVerdict::StillFails(reason)) => {
            *reason == TenantReason::CredentialRefused && planner.tenant.status.binding.is_some()
        }
    }
}

fn report(planner: &Planner<'_>, database: &Database, verdict: &ReadyVerdict) -> Step {
    let phase = phase(verdict);
    let fields = if phase == TenantPhase::Bound {
        bound_fields(planner, database)
    } else {
        delivered_fields(planner, database)
    };
    let mut notes: Vec<Note> = Vec::new();
    if matches!(planner.context.delivery, Delivery::Delivered { has_earlier_endpoint: true, .. }) {
        notes.push(texts::EARLIER_ENDPOINT.to_owned().into());
    }
    if phase != TenantPhase::Bound {
        notes.extend(rotation::note(planner, database, &fields).map(Note::from));
        notes.extend(inherited_password(planner));
        notes.extend(planner.evidence.exposure_notes.iter().cloned().map(Note::from));
    }
    let ready = match verdict {
        ReadyVerdict::Holds => {
            let message = texts::delivered(fields.secret_name.as_deref().unwrap_or_default());
            let warning = planner.evidence.verification().and_then(|verification| verification.note.clone());
            Ready::yes(TenantReason::Ready, message).with_notes(warning).with_notes(notes)
        }
        ReadyVerdict::Fails(reason, message) => Ready::no(*reason, message).with_notes(notes),
        // The stored message has its notes already.
        ReadyVerdict::StillFails(reason) => {
            Ready::no(*reason, pending::plain_message(&planner.tenant.status.conditions))
        }
    };
    planner.report(StepName::ReportStatus, phase, fields, ready)
}

const fn phase(verdict: &ReadyVerdict) -> TenantPhase {
    let (ReadyVerdict::Fails(reason, _) | ReadyVerdict::StillFails(reason)) = verdict else {
        return TenantPhase::Ready;
    };
    match reason {
        TenantReason::ExtensionPending
        | TenantReason::ExtensionNotAvailable
        | TenantReason::DatabaseNotAccessible => TenantPhase::Provisioning,
        _ => TenantPhase::Bound,
    }
}

/// Without a verdict, Ready keeps its value and its generation. If it is False, it says why the last check could not look.
fn report_unknown(planner: &Planner<'_>, database: &Database) -> Step {
    let tenant = planner.tenant;
    let fields = bound_fields(planner, database);
    let failure = match &planner.context.observation {
        Observation::Unreachable { message } => {
            Some((evaluate::awaited_verification(planner, database).0, message))
        }
        Observation::Failed { message, .. } => Some((TenantReason::ProvisioningFailed, message)),
        _ => None,
    };
    let was_delivered = matches!(tenant.phase(), Some(TenantPhase::Ready | TenantPhase::Provisioning));
    if !was_delivered && let Some((reason, cause)) = failure {
        let ready = Ready::no(reason, texts::not_verified(cause));
        return planner.report(StepName::ReportStatus, TenantPhase::Bound, fields, ready);
    }
    let status = PostgreSQLTenantStatus {
        reclaim_policy: planner.reclaim_policy(&fields),
        conditions: rotation::conditions(planner, database, &tenant.status),
        ..tenant.status.clone()
    };
    tenant.write_status(StepName::ReportStatus, status)
}

/// The status of a Tenant whose login and Secret hold.
fn delivered_fields(planner: &Planner<'_>, database: &Database) -> PostgreSQLTenantStatus {
    let mut fields = bound_fields(planner, database);
    if let Delivery::Delivered { secret, credential_url, answered, login, .. } = &planner.context.delivery {
        fields = PostgreSQLTenantStatus {
            secret_name: Some(secret.clone()),
            binding: Some(DeliveredSecret { name: secret.clone() }),
            credential_url: credential_url.clone(),
            rotation: answered.rotate.clone(),
            revocation: answered.revoke.clone(),
            login: login.as_deref().cloned(),
            ..fields
        };
    }
    fields.installed_extensions = evaluate::installed_extensions(planner).to_vec();
    fields.conditions = rotation::conditions(planner, database, &fields);
    fields
}

fn inherited_password(planner: &Planner<'_>) -> Option<Note> {
    if !planner.evidence.verification()?.is_password_inherited {
        return None;
    }
    let metadata = &planner.tenant.metadata;
    Some(texts::password_is_inherited(Request::Revoke.on_tenant(&metadata.namespace, &metadata.name)))
}
