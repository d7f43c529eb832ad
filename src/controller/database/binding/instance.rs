//! Plans the next step for an Instance: reports its server's state, and blocks its deletion while it is in use.

use jiff::Timestamp;

use super::graph::Graph;
use super::index::Link;
use super::observation::{Crds, InstanceObservation};
use super::report::Ready;
use super::step::{Act, Step, StepName, add_finalizer, remove_finalizer};
use super::texts;
use crate::api::conditions::InstanceReason;
use crate::api::names;
use crate::api::phases::InstancePhase;
use crate::api::postgresql_instance::PostgreSQLInstanceStatus;
use crate::objects::{Instance, Tenant};
use crate::rules::commands;

/// The CRD's length limits for `status.postgresqlVersion` (in bytes) and `status.systemIdentifier` (in characters).
const VERSION_BYTES: usize = 128;
const IDENTIFIER_CHARS: usize = 64;

/// Plans the next step for an Instance: handles its deletion, or else adds the finalizer, inspects the server and reports
/// the result. `is_routine` says that this reconcile repeats the inspection of a known server.
pub(crate) fn plan(
    instance: &Instance,
    graph: &Graph,
    observation: &InstanceObservation,
    crds: Crds,
    is_routine: bool,
    now: Timestamp,
) -> Step {
    let has_finalizer = instance.metadata.has_finalizer(names::INSTANCE_FINALIZER);
    if instance.metadata.is_deleting {
        // If Covenant's CRDs are being deleted, nothing blocks the deletion, so read them first. But an Instance may wait
        // long for its Databases to go. If it already reports that, do not read the CRDs again at every periodic inspection.
        let only_waits = is_routine
            && instance.reports_deletion()
            && graph.databases_on(&instance.metadata.name).next().is_some();
        if has_finalizer && crds == Crds::NotRead && !only_waits {
            return Step::Act(Act::ReadCrds);
        }
        return plan_deletion(graph, instance, observation, crds, now);
    }

    if !has_finalizer {
        return add_finalizer(StepName::AddInstanceFinalizer, &instance.metadata, names::INSTANCE_FINALIZER);
    }
    match status_from_inspection(observation, instance) {
        Some((phase, fields, ready)) => instance.report(phase, fields, ready, now),
        None => Step::Act(Act::Inspect),
    }
}

/// Plans the deletion of an Instance. Its finalizer stays while a Database or an unbound Tenant refers to it, unless
/// Covenant's CRDs are being deleted. Its server is still inspected as long as it has Databases.
fn plan_deletion(
    graph: &Graph,
    instance: &Instance,
    observation: &InstanceObservation,
    crds: Crds,
    now: Timestamp,
) -> Step {
    let name = &instance.metadata.name;
    let databases = graph.databases_on(name);
    let databases: Vec<_> = databases.map(|database| database.metadata.name.clone()).collect();
    let waiting = graph
        .tenants_by(Link::Instance(name.clone()))
        .filter(|tenant| tenant.waits_for(name))
        .map(Tenant::identity);
    let waiting: Vec<_> = waiting.map(|tenant| format!("{}/{}", tenant.namespace, tenant.name)).collect();

    if crds == Crds::Deleted || (databases.is_empty() && waiting.is_empty()) {
        if !instance.metadata.has_finalizer(names::INSTANCE_FINALIZER) {
            return Step::Idle;
        }
        return remove_finalizer(
            StepName::RemoveInstanceFinalizer,
            &instance.metadata,
            names::INSTANCE_FINALIZER,
        );
    }

    let in_use = texts::instance::instance_in_use(&databases, &waiting);

    // Report the deletion before inspecting, which may take long. But if the endpoint leads to a different server than the
    // recorded one, inspect first: reporting DeletionBlocked would erase the reason InstanceIdentityChanged.
    let must_report_first = !instance.reports_deletion() && !instance.is_another_server();
    let may_inspect = !databases.is_empty() && !must_report_first;
    let (fields, ready) = match status_from_inspection(observation, instance) {
        // `None` means that an inspection is due.
        None if may_inspect => return Step::Act(Act::Inspect),
        None => (instance.status.clone(), Ready::no(InstanceReason::DeletionBlocked, in_use)),
        // Keep this reason instead of DeletionBlocked. It tells the Databases' reconciles not to use the wrong server.
        Some((_, fields, ready)) if ready.reason == InstanceReason::InstanceIdentityChanged => {
            (fields, ready)
        }
        // If the server cannot be used, add the cause to the message.
        Some((_, fields, ready)) => {
            let is_unusable =
                !matches!(ready.reason, InstanceReason::Ready | InstanceReason::ServerNotObserved);
            let cause = is_unusable.then(|| with_full_stop(ready.text().trim_end_matches('.')));
            (fields, Ready::no(InstanceReason::DeletionBlocked, in_use).with_notes(cause))
        }
    };
    instance.report(InstancePhase::Deleting, fields, ready, now)
}

/// Computes the Instance's phase, status fields and Ready condition from the last inspection of its server. Returns `None`
/// if the server must be inspected first.
fn status_from_inspection(
    observation: &InstanceObservation,
    instance: &Instance,
) -> Option<(InstancePhase, PostgreSQLInstanceStatus, Ready<InstanceReason>)> {
    if instance.spec_errors.is_none() && *observation == InstanceObservation::Due {
        return None;
    }

    let note = instance.note.as_deref().map(with_full_stop);
    let mut fields = instance.status.clone();

    let (phase, ready) = if instance.spec_errors.is_none()
        && let InstanceObservation::Ready { generation, version, system_identifier, extensions, note: seen } =
            observation
        && *generation == instance.metadata.generation
    {
        let found = sanitize_identifier(system_identifier);
        if let Some(known) = conflicting_identifier(instance, &found) {
            identity_changed(texts::instance::another_server(&instance.metadata.name, known, &found))
        } else {
            fields.postgresql_version = Some(commands::bounded(version, VERSION_BYTES));
            fields.system_identifier = Some(found);
            fields.available_extensions.clone_from(extensions);
            let ready = Ready::yes(InstanceReason::Ready, texts::instance::SERVER_READY);
            (InstancePhase::Ready, ready.with_notes(note).with_notes(seen.as_deref().map(with_full_stop)))
        }
    } else if instance.is_another_server() {
        // Keep reporting InstanceIdentityChanged until an inspection finds the recorded server, or a server that an
        // administrator has confirmed.
        identity_changed(instance.message().unwrap_or_default().to_owned())
    } else if let Some(errors) = &instance.spec_errors {
        (InstancePhase::Pending, Ready::no(InstanceReason::InvalidSpec, errors.clone()))
    } else if let InstanceObservation::Failed { reason, message } = observation {
        (InstancePhase::Pending, Ready::no(*reason, texts::from_server(message)).with_notes(note))
    } else {
        let ready = Ready::no(InstanceReason::ServerNotObserved, texts::instance::SERVER_UNOBSERVED);
        (InstancePhase::Pending, ready.with_notes(note))
    };
    Some((phase, fields, ready))
}

fn with_full_stop(text: &str) -> String {
    format!("{text}.")
}

/// Reduces a server's system identifier to letters and digits, because it is stored and printed in a suggested command.
fn sanitize_identifier(text: &str) -> String {
    text.chars().filter(char::is_ascii_alphanumeric).take(IDENTIFIER_CHARS).collect()
}

fn identity_changed(message: String) -> (InstancePhase, Ready<InstanceReason>) {
    (InstancePhase::Pending, Ready::no(InstanceReason::InstanceIdentityChanged, message))
}

/// Detects that the Instance now points to a different server, and returns the previous server's system identifier. `found`
/// is the current server's identifier. Returns `None` if an administrator has confirmed the new server.
fn conflicting_identifier<'a>(instance: &'a Instance, found: &str) -> Option<&'a str> {
    let known = instance.status.system_identifier.as_deref().unwrap_or_default();
    let is_confirmed = instance.confirmed_server.as_deref() == Some(found);
    (!known.is_empty() && known != found && !is_confirmed).then_some(known)
}
