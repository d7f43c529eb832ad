//! Reads the Secret of a contract, its listed workloads and their Pods, to check what the contract's status cannot show.

use std::collections::{BTreeSet, HashMap};

use jiff::Timestamp;
use serde_json::Value;

use super::pods::{self, Change, Survey};
use super::subject::Subject;
use crate::api::secret_contract::effective::{Consumption, EffectiveWorkload, WorkloadKind};
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::cli::exit::Failure;
use crate::cli::json::{name_of, namespace_of};
use crate::cli::server::Server;
use crate::cluster::{heartbeat, workloads};
use crate::objects::stored;
use crate::rules::facts::{Lookup, ReadFailure, WorkloadFacts};
use crate::rules::text::first_of;

/// The maximum number of missing permissions to name.
const SHOWN: usize = 10;

/// Fails if the user lacks a permission that the wait needs after a change. A pipeline then fails on its first run, and not
/// in the middle of a rotation.
pub(super) fn check_permissions(server: &Server, contracts: &[&Subject]) -> Result<(), Failure> {
    let mut missing = BTreeSet::new();
    let mut lists = BTreeSet::new();
    for Subject { object, .. } in contracts {
        let contract = EffectiveContract::of_object(object);
        let namespace = namespace_of(object);
        if let Some(name) = contract.secret_name
            && matches!(server.secret(namespace, name), Lookup::Forbidden)
        {
            missing.insert(format!("get the Secret {namespace}/{name}"));
        }

        for (workload, kind, name) in with_pods(&contract) {
            if matches!(read(server, namespace, workload), Err(ReadFailure::Status(403))) {
                missing.insert(format!("get the {} {namespace}/{name}", kind.as_str()));
            }
            lists.insert((namespace, "v1", "pods"));
            if kind == WorkloadKind::CronJob {
                lists.insert((namespace, "batch/v1", "jobs"));
            }
        }
    }

    for (namespace, api_version, plural) in lists {
        if server.forbids_list(api_version, plural, namespace) {
            missing.insert(format!("list {plural} in namespace {namespace}"));
        }
    }

    if missing.is_empty() {
        return Ok(());
    }
    Err(Failure::new(
        format!("you may not {}", first_of(missing.into_iter(), SHOWN)),
        "--wait needs that to check that the Pods run with the latest version of the Secret. Ask a cluster \
         administrator for a Role with these permissions",
    ))
}

/// One look at the workloads of several contracts.
pub(super) struct Round<'a> {
    server: &'a Server,
    /// The API server's time, once it was needed.
    now: Option<Timestamp>,
    /// The creation time and the selector of each Job of a CronJob, by namespace and CronJob.
    runs: HashMap<String, HashMap<String, Vec<(Timestamp, Value)>>>,
}

impl<'a> Round<'a> {
    pub(super) fn new(server: &'a Server) -> Self {
        Self { server, now: None, runs: HashMap::new() }
    }

    /// Describes the first workload of a contract that is not known to run with the Secret's content.
    pub(super) fn awaited(&mut self, object: &Value) -> Result<Option<String>, ReadFailure> {
        let contract = EffectiveContract::of_object(object);
        let namespace = namespace_of(object);
        let content = stored::<SecretContractStatus>(object).content.unwrap_or_default();
        // An ignored key restarts nothing, but still has to reach the Pods that mount it.
        let time = content.changed_time.max(content.ignored_changed_time);
        // Without a record, as beside an earlier controller, any run may have the old content.
        let jobs_time = content.jobs_known_since.unwrap_or(Timestamp::MAX);

        for (workload, kind, name) in with_pods(&contract) {
            let Some(time) = (if kind.is_batch() { Some(jobs_time) } else { time }) else { continue };
            let change = Change { secret: contract.secret_name.unwrap_or_default(), time };
            let awaited = match (kind, read(self.server, namespace, workload)?) {
                // A finished Job is often deleted, and a chart may leave a CronJob out.
                (WorkloadKind::Job | WorkloadKind::CronJob, None) => None,
                (_, None) => Some("does not exist".to_owned()),
                (WorkloadKind::Job, Some(job)) => {
                    of_job(self.server, namespace, &job.rollout.selector, time)?
                }
                (WorkloadKind::CronJob, Some(_)) => self.of_cron_job(namespace, name, time)?,
                (_, Some(facts)) => self.of_restartable(namespace, workload, &facts, change)?,
            };
            if let Some(awaited) = awaited {
                return Ok(Some(format!("{} {namespace}/{name} {awaited}", kind.as_str())));
            }
        }
        Ok(None)
    }

    fn of_restartable(
        &mut self,
        namespace: &str,
        workload: &EffectiveWorkload<'_>,
        WorkloadFacts { rollout, .. }: &WorkloadFacts,
        change: Change<'_>,
    ) -> Result<Option<String>, ReadFailure> {
        let server = self.server;
        self.now = self.now.or_else(|| server.wait(heartbeat::server_time(server.client())));
        let now = self.now.ok_or(ReadFailure::Connection)?;

        let mut survey = Survey::default();
        let add = |pod: Value| survey.add(&pod, workload, change, now);
        server.wait(workloads::for_each_pod(server.client(), namespace, &rollout.selector, add))?;
        Ok(survey.awaited(rollout.wants_no_pods))
    }

    fn of_cron_job(
        &mut self,
        namespace: &str,
        name: &str,
        since: Timestamp,
    ) -> Result<Option<String>, ReadFailure> {
        if !self.runs.contains_key(namespace) {
            let mut runs: HashMap<String, Vec<_>> = HashMap::new();
            self.server.for_each("batch/v1", "jobs", Some(namespace), |job| {
                for (_, owner) in pods::owners(&job).filter(|(kind, _)| *kind == "CronJob") {
                    let selector = job.pointer("/spec/selector").cloned().unwrap_or_default();
                    runs.entry(owner.to_owned()).or_default().push((pods::created(&job), selector));
                }
            })?;
            self.runs.insert(namespace.to_owned(), runs);
        }

        let runs = self.runs.get(namespace).and_then(|runs| runs.get(name)).into_iter().flatten();
        runs.filter(|(created, _)| *created <= since)
            .find_map(|(_, selector)| of_job(self.server, namespace, selector, since).transpose())
            .transpose()
    }
}

fn of_job(
    server: &Server,
    namespace: &str,
    selector: &Value,
    since: Timestamp,
) -> Result<Option<String>, ReadFailure> {
    let mut awaited = None;
    server.wait(workloads::for_each_pod(server.client(), namespace, selector, |pod: Value| {
        if pods::created(&pod) <= since && !pods::has_ended(&pod) {
            awaited = Some(format!("has the Pod {}, which may still run with the old Secret", name_of(&pod)));
        }
    }))?;
    Ok(awaited)
}

/// The workloads whose containers get the Secret, each with its kind and name.
fn with_pods<'c, 'a>(
    contract: &'c EffectiveContract<'a>,
) -> impl Iterator<Item = (&'c EffectiveWorkload<'a>, WorkloadKind<'a>, &'a str)> {
    let workloads = contract.workloads.iter().filter(|it| it.consumption != Consumption::ImagePull);
    workloads.filter_map(|workload| Some((workload, workload.kind?, workload.name?)))
}

fn read(
    server: &Server,
    namespace: &str,
    workload: &EffectiveWorkload<'_>,
) -> Result<Option<WorkloadFacts>, ReadFailure> {
    let resource = workload.kind.and_then(|kind| Some((kind.api_version(), kind.plural()?)));
    let Some((api_version, plural)) = resource else { return Ok(None) };
    match server.read(api_version, plural, Some(namespace), workload.name.unwrap_or_default()) {
        Lookup::Found(object) => Ok(Some(WorkloadFacts::of_object(&object))),
        Lookup::Absent | Lookup::NotInInput | Lookup::NotServed => Ok(None),
        Lookup::Forbidden => Err(ReadFailure::Status(403)),
        Lookup::Failed(failure) => Err(failure),
    }
}
