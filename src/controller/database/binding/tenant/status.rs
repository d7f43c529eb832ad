//! Delivers the Secret of a Tenant whose binding is in order, and reports the verdicts on it.

use super::bind::bound_fields;
use super::verdicts::ReadyVerdict;
use super::{Planner, evaluate, rotation};
use crate::api::conditions::{DatabaseCondition, TenantReason};
use crate::api::phases::TenantPhase;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::postgresql_tenant::{DeliveredSecret, PostgreSQLTenantStatus};
use crate::controller::database::binding::access::AccessConditions;
use crate::controller::database::binding::notes::{Note, Summary};
use crate::controller::database::binding::observation::{Delivery, Observation, Silence};
use crate::controller::database::binding::report::Ready;
use crate::controller::database::binding::step::{Act, Step, StepName};
use crate::controller::database::binding::{pending, texts};
use crate::objects::Database;
use crate::rules::reported;

/// Plans for a correctly bound Tenant: updates its Secret if that is due, and otherwise writes its status. Requeues with a
/// backoff if the Secret could not be checked, or still has a password that was replaced.
pub(super) fn deliver_and_report(planner: &Planner<'_>, database: &Database) -> Step {
    let verdicts = evaluate::verdicts(planner, database);
    if planner.context.delivery == Delivery::Due && may_deliver(planner, verdicts.login.as_ref()) {
        return Step::Act(Act::Deliver);
    }
    let step = match verdicts.ready() {
        Some(verdict) => report_verdict(planner, database, verdict),
        None => report_unknown(planner, database),
    };
    if must_retry_delivery(planner, database) { step.or_wait() } else { step }
}

/// Whether to try the delivery again after a backoff, because the Secret may not fit the spec or has a replaced password.
fn must_retry_delivery(planner: &Planner<'_>, database: &Database) -> bool {
    match planner.context.delivery {
        // The Secret could not be compared in full. `fits_spec` says that all but its password and endpoint is right.
        Delivery::Unknown => !planner.evidence.fits_spec || evaluate::is_password_replaced(planner, database),
        // The Secret keeps its old password until Covenant has logged in with the new one.
        Delivery::Untested => evaluate::is_password_replaced(planner, database),
        _ => false,
    }
}

/// Whether the Secret may be written, given the result of the last test login. After a failed test, it may only if the
/// server refused the credentials and the Tenant already has a Secret.
///
/// `None` means that no result is known. A new failure (`Fails`) and one from the stored status (`StillFails`) count alike.
fn may_deliver(planner: &Planner<'_>, login: Option<&ReadyVerdict>) -> bool {
    match login {
        None | Some(ReadyVerdict::Holds) => true,
        // An existing Secret may hold an outdated password. The one in the credential store may work for the application,
        // even though the server has refused Covenant's own login with it.
        Some(ReadyVerdict::Fails(reason, _) | ReadyVerdict::StillFails(reason)) => {
            let has_had_secret = planner.tenant.status.binding.is_some();
            *reason == TenantReason::CredentialRefused && has_had_secret
        }
    }
}

/// Plans the status write that reports `verdict` as the Tenant's phase and Ready condition, with any warnings as notes.
fn report_verdict(planner: &Planner<'_>, database: &Database, verdict: &ReadyVerdict) -> Step {
    let phase = phase_for_verdict(verdict);
    // The phase Bound means that the login or the Secret does not work. In the other phases, both do.
    let mut fields = if phase == TenantPhase::Bound {
        bound_fields(planner, database)
    } else {
        delivered_fields(planner, database)
    };

    let exposure_notes = record_exposure(planner, &mut fields);

    let mut notes: Vec<Note> = Vec::new();
    if matches!(planner.context.delivery, Delivery::Delivered { has_earlier_endpoint: true, .. }) {
        notes.push(texts::EARLIER_ENDPOINT.to_owned().into());
    }
    if phase != TenantPhase::Bound {
        notes.extend(rotation::ignored_request_note(planner, database, &fields).map(Note::from));
        notes.extend(inherited_password_note(planner));
        notes.extend(exposure_notes);
    }

    let ready = match verdict {
        ReadyVerdict::Holds if is_server_silent(planner) => silent_server().with_notes(notes),
        ReadyVerdict::Holds => {
            let message = texts::delivered(fields.secret_name.as_deref().unwrap_or_default());
            let warning = planner.evidence.verification().and_then(|verification| verification.note.clone());
            Ready::yes(TenantReason::Ready, message).with_notes(warning).with_notes(notes)
        }
        ReadyVerdict::Fails(reason, _) | ReadyVerdict::StillFails(reason)
            if let Some(summary) = evaluate::as_last_seen(planner, verdict) =>
        {
            Ready::no(*reason, summary).with_notes(notes)
        }
        ReadyVerdict::Fails(reason, message) => Ready::no(*reason, message).with_notes(notes),
        // Nothing newer is known than the failure in the stored status. Reuse its message, which has its notes already.
        ReadyVerdict::StillFails(reason) => {
            let stored = &planner.tenant.status.conditions;
            Ready::no(
                *reason,
                Summary { text: pending::plain_message(stored), qualifier: reported::qualifier(stored) },
            )
        }
    };
    planner.report(StepName::ReportStatus, phase, fields, ready)
}

/// Whether the server has given no answer for too long to call the Tenant Ready. Only an answer ends that, so a restart of the
/// controller does not.
fn is_server_silent(planner: &Planner<'_>) -> bool {
    match planner.context.silence {
        Silence::Lasting => true,
        Silence::Undecided => planner.tenant.reason() == Some(TenantReason::ServerNotAnswering),
        Silence::Over => false,
    }
}

fn silent_server() -> Ready<TenantReason> {
    Ready::unknown(
        TenantReason::ServerNotAnswering,
        "The database has given no answer for five minutes, so the credentials in the Secret may not work. Give the \
         message of the condition ServerReachable to the platform team. Covenant tests them when it answers again.",
    )
}

/// Updates the conditions about access that Covenant has not given, and returns their notes. The conditions stay as they are
/// until this process has looked for such access.
fn record_exposure(planner: &Planner<'_>, fields: &mut PostgreSQLTenantStatus) -> Vec<Note> {
    // A Tenant that waits for its first Secret gets them with that, which saves a write.
    if planner.context.delivery == Delivery::NotYet {
        return Vec::new();
    }
    let Some(exposure) = &planner.evidence.exposure else { return Vec::new() };

    let generation = planner.tenant.metadata.generation;
    let mut conditions =
        AccessConditions { conditions: &mut fields.conditions, generation, now: planner.now };

    let mut notes = Vec::new();
    for (type_, warning) in [
        (DatabaseCondition::LoginMaySurvive, exposure.missed_logins.clone()),
        (DatabaseCondition::OtherRolesCanConnect, exposure.other_access_for_team()),
    ] {
        notes.extend(warning.iter().map(|warning| Note::from(warning.message.clone())));
        conditions.set(type_, warning);
    }
    notes
}

/// The phase of a bound Tenant: Ready if all checks pass, Provisioning if only an extension or the access to a shared
/// database is missing, and otherwise Bound.
const fn phase_for_verdict(verdict: &ReadyVerdict) -> TenantPhase {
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

/// Plans the status write when it is unknown whether the Tenant is Ready. If the last check of the server failed, and the
/// phase shows no working Secret, Ready reports that error. Otherwise, unless the server is silent, the stored Ready condition
/// is kept, and only the copies from the Database and RotationComplete are updated.
fn report_unknown(planner: &Planner<'_>, database: &Database) -> Step {
    let tenant = planner.tenant;
    let failure = match &planner.context.observation {
        Observation::Unreachable { message } => {
            let (reason, _) = evaluate::explain_unverified(planner, database);
            Some((reason, message))
        }
        Observation::Failed { message, .. } => Some((TenantReason::ProvisioningFailed, message)),
        _ => None,
    };

    // In the phase Provisioning, only an extension or the access to a shared database is missing.
    let has_working_secret = matches!(tenant.phase(), Some(TenantPhase::Ready | TenantPhase::Provisioning));
    if !has_working_secret && let Some((reason, cause)) = failure {
        let fields = bound_fields(planner, database);
        let ready = Ready::no(reason, texts::not_verified(cause));
        return planner.report(StepName::ReportStatus, TenantPhase::Bound, fields, ready);
    }

    // A Ready condition of an earlier generation promises nothing, and must not pass for one of this generation.
    let is_current = tenant.status.observed_generation == Some(tenant.metadata.generation);
    if is_current && tenant.reason() == Some(TenantReason::Ready) && is_server_silent(planner) {
        return planner.report(
            StepName::ReportStatus,
            TenantPhase::Ready,
            tenant.status.clone(),
            silent_server(),
        );
    }

    let mut status = tenant.status.clone();
    status.conditions = rotation::conditions(planner, database, &status);
    planner.copy_from_database(&mut status);
    tenant.write_status(StepName::ReportStatus, status)
}

/// The status fields of a Tenant whose credentials work and whose Secret is up to date.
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

/// A warning with the command to revoke the password, if the database's former Tenant can still log in with it.
fn inherited_password_note(planner: &Planner<'_>) -> Option<Note> {
    if !planner.evidence.verification()?.is_password_inherited {
        return None;
    }
    let metadata = &planner.tenant.metadata;
    Some(texts::password_is_inherited(Request::Revoke.on_tenant(&metadata.namespace, &metadata.name)))
}
