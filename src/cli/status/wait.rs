//! `covenant status --wait`: polls until the objects are Ready and up to date. Checking conditions is not enough: right
//! after a Secret changes, its contract's status still describes the old content.

use std::ops::ControlFlow::{self, Break, Continue};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use serde_json::Value;

use super::events::age;
use super::related::Related;
use super::requests::{Reading, Tracker};
use super::restarts::lacks_taken_key;
use super::subject::{Subject, Subjects};
use super::{controller, freshness, grants, listed};
use crate::api::Kind;
use crate::api::conditions::{Condition, ConditionStatus, PodsCondition, TenantReason};
use crate::api::names::TENANT_UID_LABEL;
use crate::api::secret_contract::effective::EffectiveWorkload;
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::cli::exit::{Code, Failure, tell};
use crate::cli::json::namespace_of;
use crate::cli::server::Server;
use crate::cli::view::{DatabaseView, TenantView, status_of};
use crate::process::clock::now;
use crate::rules::facts::{Lookup, ReadFailure};

const PAUSE: Duration = Duration::from_secs(1);
const UNREPORTED: &str =
    "does not show the requests on its Database; ask a cluster administrator to upgrade the controller";

/// What the command waits for, and until when, if that is known.
#[derive(Debug, PartialEq, Eq)]
struct Awaited(String, Option<Timestamp>);

impl From<String> for Awaited {
    fn from(what: String) -> Self {
        Self(what, None)
    }
}

impl Awaited {
    fn text(&self) -> String {
        self.1.map_or_else(|| self.0.clone(), |time| format!("{} in {}", self.0, age(now(), time)))
    }
}

/// Polls until nothing is pending or the timeout expires. Returns the last objects read, and why the wait has failed.
pub(super) fn wait(
    server: &Server,
    limit: Duration,
    read: impl Fn() -> Result<Subjects, Failure>,
) -> Result<Subjects, Failure> {
    let begun = Instant::now();
    // An error in the first read is fatal, because it usually means a wrong name or a missing permission. Later errors are
    // retried.
    let (mut subjects, None) = read()? else {
        return Err(Failure::new(
            "not all objects can be read",
            "name the objects to wait for, as in sctr/web",
        ));
    };

    listed::check_permissions(server, &contracts(&subjects))?;

    let mut requests = Tracker::default();
    let mut announced = None;
    let give_up = |subjects, why: String| {
        tell(&why);
        Ok((subjects, Some(why)))
    };
    loop {
        if !subjects.iter().any(|subject| subject.counts) {
            return give_up(
                subjects,
                "there is nothing to wait for; check the namespace, and apply the objects first".to_owned(),
            );
        }

        // Check for a pending password change first, and only then let `awaited` check the Secrets. In the opposite order, a
        // rotation could finish between the two checks. The wait would then end before the Pods have the new password.
        let password = match awaited_password(server, &subjects, &mut requests) {
            Ok(Continue(password)) => password,
            Ok(Break(failure)) if failure.code() == Code::Unusable => return Err(failure),
            Ok(Break(failure)) => return give_up(subjects, failure.to_string()),
            Err(failure) => Some(format!("cannot tell whether a rotation is pending: {failure}")),
        };
        let Some(awaited) = awaited(server, &subjects, password)? else { return Ok((subjects, None)) };

        if announced.as_ref() != Some(&awaited) && !limit.is_zero() {
            tell(format!("waiting: {}", awaited.text()));
        }
        if begun.elapsed() >= limit {
            return give_up(subjects, format!("timed out: {}", awaited.text()));
        }
        announced = Some(awaited);

        std::thread::sleep(PAUSE);
        match read() {
            Ok((newer, None)) => subjects = newer,
            Ok(_) => {}
            Err(failure) => {
                if let Some(deleted) = subjects.iter().position(|subject| is_gone(server, subject)) {
                    let title = subjects.remove(deleted).report.title();
                    return give_up(subjects, format!("{title} was deleted during the wait"));
                }
                if begun.elapsed() >= limit {
                    return Err(failure);
                }
            }
        }
    }
}

fn contracts(subjects: &[Subject]) -> Vec<&Subject> {
    subjects.iter().filter(|subject| subject.kind == Kind::SecretContract).collect()
}

/// Whether an object that was named on the command line no longer exists.
fn is_gone(server: &Server, Subject { kind, report, is_named, .. }: &Subject) -> bool {
    *is_named && matches!(server.get(*kind, report.namespace.as_deref(), &report.name), Ok(None))
}

/// Describes the first thing that the command is still waiting for, or returns `None` if the wait is over. `password`
/// describes a pending password change, from [`awaited_password`].
fn awaited(
    server: &Server,
    subjects: &[Subject],
    password: Option<String>,
) -> Result<Option<Awaited>, Failure> {
    if controller::outage(server).is_some() {
        return Ok(Some("no controller is running".to_owned().into()));
    }

    let in_status = subjects.iter().filter(|subject| subject.counts).find_map(|subject| {
        awaited_in_status(subject)
            .or_else(|| grants::awaited(&TenantView::of(&subject.object)).map(Awaited::from))
    });
    if let Some(awaited) = in_status.or(password.map(Awaited::from)) {
        return Ok(Some(awaited));
    }

    let contracts = contracts(subjects);
    let mut round = listed::Round::new(server);
    for (contract, verdict) in contracts.iter().zip(freshness::check(server, &contracts)) {
        match if verdict == Ok(None) { round.awaited(&contract.object) } else { verdict } {
            Ok(None) => {}
            Ok(Some(awaited)) => return Ok(Some(awaited.into())),
            Err(failure) => {
                if failure == ReadFailure::Status(403) {
                    listed::check_permissions(server, &contracts)?;
                }
                let title = contract.report.title();
                return Ok(Some(
                    format!("the Secret or the Pods of {title} cannot be read: {failure}").into(),
                ));
            }
        }
    }

    for Subject { report, .. } in contracts.iter().filter(|contract| !names_workloads(&contract.object)) {
        tell(format!("{} has no spec.workloadRefs, so no Pods were waited for", report.title()));
    }
    Ok(None)
}

/// Describes what the command is still waiting for, based only on the object's own status.
fn awaited_in_status(Subject { object, report, .. }: &Subject) -> Option<Awaited> {
    let title = report.title();
    let SecretContractStatus { conditions, workloads, .. } = status_of(object);
    let pods = Condition::find(&conditions, PodsCondition::PodsCurrent.as_str());

    let what = if report.is_deleted && !report.is_ready() {
        format!("{title} is being deleted")
    } else if !report.is_ready() {
        let reason = if report.is_outdated { None } else { report.reason.as_deref() };
        format!("{title} is not Ready ({})", reason.map_or("not evaluated yet", in_plain_words))
    } else if pods.map_or_else(|| names_restartable(object), |pods| pods.status != ConditionStatus::True) {
        let Some(workload) = workloads.iter().find(|it| pods.is_some_and(|pods| pods.reason == it.reason))
        else {
            return Some(format!("the Pods of {title} are not known to be current").into());
        };
        let name = format!("{} {}/{}", workload.kind, namespace_of(object), workload.name);
        let what = workload
            .waiting_until
            .map_or(format!("{name}: {}", workload.message), |_| format!("{name} restarts"));
        return Some(Awaited(what, workload.waiting_until));
    } else if lacks_taken_key(object) {
        // Keep waiting: a Pod that needs a missing key cannot start, and PodsCurrent does not report such Pods.
        format!("a workload of {title} needs a key that the Secret lacks")
    } else {
        return None;
    };
    Some(what.into())
}

/// Replaces the reasons that every new Tenant passes through, because they do not say what is awaited.
fn in_plain_words(reason: &str) -> &str {
    match TenantReason::from_word(reason) {
        Some(TenantReason::Binding) => "it is being bound to a Database",
        Some(TenantReason::BindingComplete) => "its database is being created or checked",
        _ => reason,
    }
}

/// Checks whether a password change is pending. This covers the selected Tenants and Databases, and any Tenant that writes
/// the Secret of a selected contract. Returns `Continue` with a description of the pending change, if any. Returns `Break`
/// if the change will never complete, or if the user may not see it.
///
/// This does not wait until the old login of a rotation is disabled, which can take days.
fn awaited_password(
    server: &Server,
    subjects: &[Subject],
    requests: &mut Tracker,
) -> Result<ControlFlow<Failure, Option<String>>, ReadFailure> {
    let of_kind = |kind| subjects.iter().filter(move |subject| subject.kind == kind && subject.counts);
    let mut readings: Vec<_> =
        of_kind(Kind::PostgreSQLDatabase).map(|database| Reading::of_database(&database.object)).collect();
    let mut tenants: Vec<Value> =
        of_kind(Kind::PostgreSQLTenant).map(|tenant| tenant.object.clone()).collect();

    let contracts: Vec<_> = of_kind(Kind::SecretContract).collect();
    for contracts in contracts.chunk_by(|one, next| one.report.namespace == next.report.namespace) {
        let namespace = contracts.first().and_then(|first| first.report.namespace.as_deref());
        let delivers = |tenant: &Value| {
            let tenant = TenantView::of(tenant);
            let Some(secret) = &tenant.status.secret_name else { return tenant.may_hide_work };
            contracts.iter().any(|one| EffectiveContract::of_object(&one.object).secret_name == Some(secret))
        };
        let listed = match server.list(Kind::PostgreSQLTenant, namespace) {
            Err(ReadFailure::Status(403)) => {
                for contract in contracts {
                    if has_tenants_secret(server, contract)? {
                        return Ok(Break(tenants_forbidden(contract)));
                    }
                }
                Vec::new()
            }
            listed => if_visible(listed)?,
        };
        tenants.extend(listed.into_iter().filter(delivers));
    }

    let mut related = Related::default();
    related.add(server, tenants.iter().filter_map(|it| TenantView::of(it).database_target()).collect());

    let mut undelivered = None;
    for tenant in &tenants {
        readings.push(Reading::of_tenant(tenant));
        let tenant = TenantView::of(tenant);
        let Some(target) = tenant.database_target() else { continue };
        // The Database itself also shows a request that the controller has not seen yet.
        let database = if_visible(related.get(Some(target)))?;
        readings.extend(database.map(Reading::of_database));

        let read = database.map(|it| DatabaseView::of(it).undelivered_requests(&tenant.status));
        undelivered = match read.or(tenant.parsed.status.database_requests) {
            Some(requests) if requests.is_empty() => continue,
            Some(_) => Some(format!("the new password for {} is not delivered", tenant.target)),
            None => Some(format!("{} {UNREPORTED}", tenant.target)),
        };
    }

    Ok(requests.update(&readings).map_break(Failure::stopped).map_continue(|awaited| awaited.or(undelivered)))
}

/// Whether Covenant delivers the Secret of `contract` to a Tenant. Only then does the wait need to list Tenants.
fn has_tenants_secret(server: &Server, contract: &Subject) -> Result<bool, ReadFailure> {
    let Some(name) = EffectiveContract::of_object(&contract.object).secret_name else { return Ok(false) };
    match server.secret_metadata(namespace_of(&contract.object), name) {
        Lookup::Found(metadata) => Ok(metadata.labels.contains_key(TENANT_UID_LABEL)),
        Lookup::Failed(failure) => Err(failure),
        // The wait does not succeed with a Secret that is missing or forbidden.
        _ => Ok(false),
    }
}

/// The failure for a user who may not list the Tenant that delivers the Secret of `contract`.
fn tenants_forbidden(contract: &Subject) -> Failure {
    Failure::new(
        format!("you may not list postgresqltenants in namespace {}", namespace_of(&contract.object)),
        format!(
            "--wait needs that to see whether a new password is on its way to the Secret of {}. Ask a cluster \
             administrator for the ClusterRole covenant-tenant-viewer in that namespace",
            contract.report.title()
        ),
    )
}

/// Turns a 403 or 404 into an empty result. The CRDs may not be installed, and no team's role may read Databases, which
/// describe other teams too.
fn if_visible<T: Default>(read: Result<T, ReadFailure>) -> Result<T, ReadFailure> {
    if matches!(read, Err(ReadFailure::Status(403 | 404))) { Ok(T::default()) } else { read }
}

fn names_workloads(contract: &Value) -> bool {
    !EffectiveContract::of_object(contract).workloads.is_empty()
}

fn names_restartable(contract: &Value) -> bool {
    EffectiveContract::of_object(contract).workloads.iter().any(EffectiveWorkload::is_restartable)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pending_restart_names_its_workload_and_its_time() {
        let time = "2027-01-09T09:00:24Z";
        let ready = json!({"type": "Ready", "status": "True", "reason": "Ready"});
        let pods = json!({"type": "PodsCurrent", "status": "False", "reason": "RestartPending"});
        let workload =
            json!({"kind": "Deployment", "name": "web", "reason": "RestartPending", "waitingUntil": time});
        let contract = json!({"metadata": {"namespace": "a", "name": "web"},
            "status": {"conditions": [ready, pods], "workloads": [workload]}});

        let awaited = awaited_in_status(&Subject::new(Kind::SecretContract, contract));

        assert_eq!(awaited, Some(Awaited("Deployment a/web restarts".to_owned(), time.parse().ok())));
    }

    #[test]
    fn a_new_tenant_waits_for_its_database() {
        for (reason, expected) in
            [("BindingComplete", "its database is being created or checked"), ("Conflict", "Conflict")]
        {
            let ready = json!({"type": "Ready", "status": "False", "reason": reason});
            let tenant =
                json!({"metadata": {"namespace": "a", "name": "shop"}, "status": {"conditions": [ready]}});

            let awaited = awaited_in_status(&Subject::new(Kind::PostgreSQLTenant, tenant));

            assert_eq!(awaited, Some(format!("PostgreSQLTenant a/shop is not Ready ({expected})").into()));
        }
    }
}
