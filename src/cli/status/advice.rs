//! Advice in `covenant status` that needs more context than a condition's reason, such as the object that manages a Secret.

use std::collections::HashMap;

use serde_json::Value;

use super::Subject;
use super::report::{Problem, Remedy};
use crate::api::conditions::{ConditionStatus, ContractReason, PodsCondition, PodsReason, READY};
use crate::api::postgresql_tenant::requests::Request;
use crate::api::secret_contract::{EffectiveContract, WorkloadStatus};
use crate::api::{Kind, names, raw};
use crate::cli::json::text_at;
use crate::cli::server::Server;
use crate::format::shell::quote;
use crate::rules::scan::ObjectRef;
use crate::rules::scan::makers::Maker;

/// The remedy for an object that the controller has not processed: check that the controller is running.
pub(super) fn check_controller() -> Remedy {
    let command = "kubectl --namespace covenant-system get deployment covenant-controller".to_owned();
    Remedy { step: "check that the controller is running", command: Some(command), is_in_messages: false }
}

/// Returns the remedy for a condition message that contains a command to recover the database. It overrides the default
/// remedy, which would wrongly suggest giving up the database.
pub(super) fn recovery_step(message: &str) -> Option<&'static str> {
    let sets = |annotation| message.contains(&format!("{annotation}="));
    if sets(names::HAND_BACK_ANNOTATION) {
        Some("have an administrator hand the kept database back with the command in the message")
    } else if sets(names::CONFIRMED_DATABASE_ANNOTATION) {
        Some(
            "if this is the restored database, have an administrator confirm it with the command in the message",
        )
    } else {
        None
    }
}

/// Returns a problem if the object is being deleted and still has one of Covenant's finalizers.
pub(super) fn waiting_deletion(object: &Value) -> Option<Problem> {
    let metadata = raw::object(Some(object), "metadata");
    let since = raw::text(metadata, "deletionTimestamp")?;
    let ours = [names::TENANT_FINALIZER, names::DATABASE_FINALIZER, names::INSTANCE_FINALIZER];
    let finalizer =
        raw::texts(metadata, "finalizers").find(|finalizer| ours.contains(&finalizer.value))?.value;
    Some(Problem {
        condition: READY.to_owned(),
        status: ConditionStatus::Unknown,
        reason: "Pending".to_owned(),
        counts_for_ready: true,
        faults: vec![format!(
            "since {since} the deletion waits for the controller to remove the finalizer {finalizer}; removing it by hand skips the cleanup"
        )],
        remedy: Some(check_controller()),
    })
}

/// Returns one problem for each reason why a contract's workloads may have outdated Pods, with a suggested kubectl command.
pub(super) fn of_pods(namespace: &str, workloads: &[WorkloadStatus]) -> Vec<Problem> {
    use PodsReason as R;
    let problem = |reason: &R| {
        let workloads: Vec<_> =
            workloads.iter().filter(|workload| workload.reason == reason.as_str()).collect();
        let verb = match reason {
            // Do not report NotEvaluated: the contract's other conditions already show the cause.
            R::AllPodsCurrent | R::NotEvaluated => return None,
            _ if workloads.is_empty() => return None,
            R::PodsOutdated | R::RestartReverted | R::NoRecord => Some("rollout restart"),
            R::RestartRunning => Some("rollout status"),
            R::RolloutStuck => Some("describe"),
            _ => None,
        };
        let names: Vec<_> = workloads
            .iter()
            .map(|one| quote(&format!("{}/{}", one.kind.to_ascii_lowercase(), one.name)).into_owned())
            .collect();
        let command =
            verb.map(|verb| format!("kubectl --namespace {} {verb} {}", quote(namespace), names.join(" ")));
        Some(Problem {
            condition: PodsCondition::PodsCurrent.to_string(),
            status: reason.status(),
            reason: reason.to_string(),
            counts_for_ready: false,
            faults: workloads.iter().map(ToString::to_string).collect(),
            remedy: Some(Remedy { step: reason.next_step(), command, is_in_messages: false })
                .filter(|remedy| !remedy.step.is_empty()),
        })
    };
    R::ALL.iter().filter_map(problem).collect()
}

/// Corrects the advice for Secrets that a Tenant or ExternalSecret manages, because a manual edit would be undone.
pub(super) fn for_made_secrets(server: &Server, subjects: &mut [Subject]) {
    // Caches of each namespace's Tenants and ExternalSecrets. A list is empty if the user may not read it.
    let (mut tenants, mut external_secrets) = (HashMap::new(), HashMap::new());
    for Subject { object: contract, report, .. } in subjects {
        let (Some(namespace), Some(secret)) =
            (&report.namespace, EffectiveContract::of_object(contract).secret_name)
        else {
            continue;
        };
        let creates_secret = |object: &&Value| {
            let makers = Maker::of_object(object, &ObjectRef::new(object, namespace, 0));
            text_at(object, "/status/secretName") == secret
                || makers.iter().any(|maker| maker.secret == secret)
        };
        for problem in &mut report.problems {
            let list = || server.list(Kind::PostgreSQLTenant, Some(namespace)).unwrap_or_default();
            let tenant = tenants.entry(namespace.clone()).or_insert_with(list).iter().find(creates_secret);
            let remedy = if let Some(tenant) = tenant {
                of_delivered(&problem.reason, contract, tenant)
            } else {
                let all = external_secrets
                    .entry(namespace.clone())
                    .or_insert_with(|| server.external_secrets(namespace));
                all.iter().find(creates_secret).and_then(|maker| of_external_secret(&problem.reason, maker))
            };
            if let Some(remedy) = remedy {
                problem.remedy = Some(remedy);
                if problem.reason == ContractReason::SecretNotFound.as_str() {
                    // Replace the condition's message: its generic advice does not apply to a Secret that a Tenant or
                    // ExternalSecret creates.
                    problem.faults = vec![format!("Secret \"{secret}\" does not exist")];
                }
            }
        }
    }
}

fn of_external_secret(reason: &str, maker: &Value) -> Option<Remedy> {
    let step = match ContractReason::from_word(reason)? {
        ContractReason::SecretNotFound => {
            "an ExternalSecret is to make it, and its status says why it has not"
        }
        ContractReason::KeysInvalid => {
            "an ExternalSecret makes this Secret; correct that, its source, or the rules"
        }
        _ => return None,
    };
    let [namespace, name] =
        ["/metadata/namespace", "/metadata/name"].map(|field| quote(text_at(maker, field)));
    let command = format!("kubectl --namespace {namespace} describe externalsecret {name}");
    Some(Remedy { step, command: Some(command), is_in_messages: false })
}

fn of_delivered(reason: &str, contract: &Value, tenant: &Value) -> Option<Remedy> {
    use ContractReason as R;
    let namespace = quote(text_at(contract, "/metadata/namespace"));
    let (step, command) = match ContractReason::from_word(reason)? {
        R::KeysInvalid | R::TypeMismatch | R::RotationTimeMissing => (
            "Covenant delivers this Secret to a PostgreSQLTenant and undoes edits of it; correct the contract",
            format!(
                "kubectl --namespace {namespace} edit sctr {}",
                quote(text_at(contract, "/metadata/name"))
            ),
        ),
        R::MaxAgeExceeded if tenant.pointer("/spec/rotation").is_some() => (
            "Covenant delivers this Secret to a PostgreSQLTenant; ask for a rotation, and set its spec.rotation.every",
            Request::Rotate
                .on_tenant(text_at(tenant, "/metadata/namespace"), text_at(tenant, "/metadata/name")),
        ),
        R::MaxAgeExceeded => (
            "Covenant delivers this Secret to a PostgreSQLTenant; an administrator can ask for a new password",
            Request::Rotate.on_database(text_at(tenant, "/status/databaseRef/name")),
        ),
        R::SecretNotFound => (
            "Covenant delivers this Secret to a PostgreSQLTenant, whose status says why it is missing",
            format!(
                "covenant status --namespace {namespace} pgt/{}",
                quote(text_at(tenant, "/metadata/name"))
            ),
        ),
        _ => return None,
    };
    Some(Remedy { step, command: Some(command), is_in_messages: false })
}
