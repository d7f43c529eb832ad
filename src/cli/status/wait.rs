//! `covenant status --wait`. Right after a Secret changes, the status of its contract still speaks of the old content, so
//! the conditions alone do not say that the wait is over.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::Subject;
use crate::api::Kind;
use crate::api::conditions::{ConditionStatus, PodsCondition, WorkloadFindingReason};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_tenant::PostgreSQLTenantStatus;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::cli::exit::{Failure, tell};
use crate::cli::server::Server;
use crate::cli::text_at;
use crate::rules::facts::{Lookup, ReadFailure};
use crate::status::stored;

const PAUSE: Duration = Duration::from_secs(1);

/// Reads until nothing is left to wait for, or the time is over. Returns the last reading, and whether all is well.
pub(super) fn wait(
    server: &Server,
    limit: Duration,
    read: impl Fn() -> Result<(Vec<Subject>, bool), Failure>,
) -> Result<(Vec<Subject>, bool), Failure> {
    let begun = Instant::now();
    // A wrong name or a missing right ends the command at once. Later failures may pass.
    let (mut subjects, true) = read()? else {
        return Err(Failure::new("not all objects can be read", "name those to wait for, as in sctr/web"));
    };
    loop {
        let Some(awaited) = awaited(server, &subjects)? else { return Ok((subjects, true)) };
        if begun.elapsed() >= limit {
            tell(format!("timed out: {awaited}"));
            return Ok((subjects, false));
        }
        std::thread::sleep(PAUSE);
        match read() {
            Ok((newer, true)) => subjects = newer,
            Err(failure) if begun.elapsed() >= limit => return Err(failure),
            _ => {}
        }
    }
}

/// The first thing that is still to be waited for.
fn awaited(server: &Server, subjects: &[Subject]) -> Result<Option<String>, Failure> {
    if let Some(awaited) = subjects.iter().filter(|subject| subject.counts).find_map(awaited_in_status) {
        return Ok(Some(awaited));
    }
    let contracts: Vec<_> = subjects.iter().filter(|subject| subject.kind == Kind::SecretContract).collect();
    let unknown_rotation = |failure| Some(format!("whether a rotation is pending is not known: {failure}"));
    // Before the versions are compared, so that a rotation that ends meanwhile shows in them.
    if let Some(rotation) = pending_rotation(server, subjects, &contracts).unwrap_or_else(unknown_rotation) {
        return Ok(Some(rotation));
    }
    for Subject { report, object, .. } in &contracts {
        let namespace = report.namespace.as_deref().unwrap_or_default();
        let observed = stored::<SecretContractStatus>(object).observed_secret.unwrap_or_default();
        match server.secret_version(namespace, &observed.name) {
            Lookup::Found(version) if version == observed.resource_version => {}
            Lookup::Forbidden => {
                let what = format!("you may not get the Secret {namespace}/{}", observed.name);
                return Err(Failure::new(
                    what,
                    "--wait needs that permission to see whether the status is about its latest version",
                ));
            }
            _ => {
                return Ok(Some(format!(
                    "the controller has not seen the latest Secret of {}",
                    report.title()
                )));
            }
        }
    }
    for Subject { report, .. } in contracts.iter().filter(|contract| !names_workloads(&contract.object)) {
        tell(format!("{} has no spec.workloadRefs, so no Pods were waited for", report.title()));
    }
    Ok(None)
}

/// What is still to be waited for, as far as the object itself shows it.
fn awaited_in_status(Subject { kind, object, report, .. }: &Subject) -> Option<String> {
    let title = report.title();
    let SecretContractStatus { conditions, workload_findings, .. } = stored(object);
    let pods = conditions.iter().find(|condition| condition.type_ == PodsCondition::PodsCurrent.as_str());
    if report.is_deleted && !report.is_ready() {
        Some(format!("{title} is being deleted"))
    } else if !report.is_ready() {
        Some(format!("{title} is not Ready"))
    } else if *kind == Kind::PostgreSQLDatabase && awaits_rotation(object) {
        Some(format!("the new password of {title} is not verified yet"))
    } else if pods.map_or_else(|| names_workloads(object), |pods| pods.status != ConditionStatus::True) {
        Some(format!("PodsCurrent of {title} is not True"))
    } else if workload_findings.iter().any(|one| one.reason == WorkloadFindingReason::KeyNotInSecret.as_str())
    {
        // A Pod that cannot start is not outdated, but it does not have the new content either.
        Some(format!("a workload of {title} needs a key that the Secret lacks"))
    } else {
        None
    }
}

/// A new password that is not set or not delivered yet, for one of the Tenants or for the Secret of one of the contracts.
fn pending_rotation(
    server: &Server,
    subjects: &[Subject],
    contracts: &[&Subject],
) -> Result<Option<String>, ReadFailure> {
    let named = subjects.iter().filter(|subject| subject.kind == Kind::PostgreSQLTenant);
    let mut tenants: Vec<Value> = named.map(|tenant| tenant.object.clone()).collect();
    for contracts in contracts.chunk_by(|one, next| one.report.namespace == next.report.namespace) {
        let namespace = contracts.first().and_then(|first| first.report.namespace.as_deref());
        let delivers = |tenant: &Value| {
            let secret = text_at(tenant, "/status/secretName");
            contracts.iter().any(|one| text_at(&one.object, "/spec/secretRef/name") == secret)
        };
        let listed = if_visible(server.list(Kind::PostgreSQLTenant, namespace))?;
        tenants.extend(listed.into_iter().filter(delivers));
    }
    for tenant in &tenants {
        if let Some(awaited) = awaited_login(tenant) {
            return Ok(Some(awaited));
        }
        let name = text_at(tenant, "/status/databaseRef/name");
        if !name.is_empty()
            && let Some(database) = if_visible(server.get(Kind::PostgreSQLDatabase, None, name))?
        {
            let delivered = stored::<PostgreSQLTenantStatus>(tenant).answered_of_database();
            if awaits_rotation(&database) {
                return Ok(Some(format!(
                    "the new password of PostgreSQLDatabase {name} is not verified yet"
                )));
            }
            if stored::<PostgreSQLDatabaseStatus>(&database).answered().is_pending(&delivered) {
                return Ok(Some(format!("the new password of PostgreSQLDatabase {name} is not delivered")));
            }
        }
    }
    Ok(None)
}

/// A new login that the Tenant itself has asked for. The overlap is not waited for: it can take days.
fn awaited_login(tenant: &Value) -> Option<String> {
    let (requests, status) = (Requests::of_object(tenant), stored::<PostgreSQLTenantStatus>(tenant));
    let has_policy = tenant.pointer("/spec/rotation").is_some();
    let answered = status.answered();
    let is_pending =
        requests.wants_revocation(&answered) || (has_policy && requests.wants_rotation(&answered));
    is_pending.then(|| {
        format!("the new login of PostgreSQLTenant {} is not delivered", text_at(tenant, "/metadata/name"))
    })
}

/// To wait for a contract takes no right on the PostgreSQL kinds, and they need not be installed.
fn if_visible<T: Default>(read: Result<T, ReadFailure>) -> Result<T, ReadFailure> {
    if matches!(read, Err(ReadFailure::Status(403 | 404))) { Ok(T::default()) } else { read }
}

/// An annotation raises no generation, so Ready says nothing about it. An imported database is never rotated.
fn awaits_rotation(database: &Value) -> bool {
    Requests::of_object(database).is_pending(&stored::<PostgreSQLDatabaseStatus>(database).answered())
        && database.pointer("/spec/credentialRef").is_none()
}

fn names_workloads(contract: &Value) -> bool {
    !EffectiveContract::of_object(contract).workloads.is_empty()
}
