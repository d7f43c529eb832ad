//! Checks operations that admission must never block, such as labelling or deleting an object. They must succeed even if the
//! stored object is invalid, or the webhook is down or slow.
//!
//! A "cell" is one test case: a combination of webhook state, kind, valid or invalid object, and operation.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use covenant::api::Kind;
use harness::claims;
use harness::installation::SERVICE_NAME;
use harness::probe::{Probe, Reply};
use harness::rest::{APPLY, Answer, Rest};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::cluster::{Cluster, collection, faulty_contract, good_contract, object, on_cluster, within};
use crate::rig::Rig;
use crate::row::Outcome;

/// If this environment variable is set, the result of every test case is printed to standard error.
const TABLE: &str = "COVENANT_BAR_TABLE";

/// How long to wait for the garbage collector or the namespace controller to delete an object.
const TIMEOUT: Duration = Duration::from_mins(2);

/// The webhook's state during an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Up,
    /// The webhook's process has been killed.
    Down,
    /// A stub replaces the webhook. It waits ten seconds and then refuses every request.
    Slow,
}

const STATES: [State; 3] = [State::Up, State::Down, State::Slow];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operation {
    Label,
    Finalizer,
    Status,
    /// A second field manager applies the unchanged object server-side.
    ApplyTheSame,
    /// A PUT of the unchanged object, as in a storage version migration.
    PutTheSame,
    /// The object's owner is deleted with background propagation, so the garbage collector deletes the object.
    Background,
    Foreground,
    /// The object's owner is deleted with orphan propagation, so the object remains.
    Orphan,
    Namespace,
    Delete,
    DeleteCollection,
}

const OPERATIONS: [Operation; 11] = [
    Operation::Label,
    Operation::Finalizer,
    Operation::Status,
    Operation::ApplyTheSame,
    Operation::PutTheSame,
    Operation::Background,
    Operation::Foreground,
    Operation::Orphan,
    Operation::Namespace,
    Operation::Delete,
    Operation::DeleteCollection,
];

#[derive(Clone, Copy, Debug)]
struct Cell {
    state: State,
    kind: Kind,
    is_valid: bool,
    operation: Operation,
    number: usize,
}

/// Returns one test case for each combination of webhook state, kind, valid or invalid object, and operation.
///
/// Cluster-scoped kinds get no case that deletes their namespace. No case scales an object, because Covenant's kinds have no
/// scale subresource.
fn cells() -> Vec<Cell> {
    let mut cells = Vec::new();
    for state in STATES {
        for kind in Kind::ALL {
            for is_valid in [true, false] {
                let operations =
                    OPERATIONS.into_iter().filter(|of| *of != Operation::Namespace || kind.namespaced());
                for operation in operations {
                    cells.push(Cell { state, kind, is_valid, operation, number: cells.len() });
                }
            }
        }
    }
    cells
}

/// Returns one warm-up test case per kind. The garbage collector needs time to discover a new kind, and each warm-up case
/// waits until it has.
fn warm_up_cells() -> impl Iterator<Item = Cell> {
    let cell = |(place, kind)| {
        let (state, operation) = (State::Up, Operation::Background);
        Cell { state, kind, is_valid: true, operation, number: 1_000 + place }
    };
    Kind::ALL.into_iter().enumerate().map(cell)
}

impl Cell {
    fn name(&self) -> String {
        format!("cell-{}", self.number)
    }

    fn namespace(&self) -> String {
        match self.operation {
            Operation::Namespace => format!("never-{}", self.number),
            _ => format!("never-{:?}", self.state).to_lowercase(),
        }
    }

    fn path(&self) -> String {
        format!("{}/{}", collection(self.kind, &self.namespace()), self.name())
    }

    /// Returns the API path and the manifest for creating the object's owner, or `None` if the operation needs no owner.
    fn owner(&self) -> Option<(String, Value)> {
        if !matches!(self.operation, Operation::Background | Operation::Foreground | Operation::Orphan) {
            return None;
        }
        let metadata = json!({"name": self.name()});
        Some(if self.kind.namespaced() {
            let path = format!("/api/v1/namespaces/{}/configmaps", self.namespace());
            (path, json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
        } else {
            let group = "rbac.authorization.k8s.io";
            let role = json!({"apiVersion": format!("{group}/v1"), "kind": "ClusterRole", "metadata": metadata, "rules": []});
            (format!("/apis/{group}/v1/clusterroles"), role)
        })
    }

    /// Builds a valid or invalid spec. Valid specs get unique database and role names, so that they do not conflict with
    /// each other.
    fn spec(&self) -> Value {
        let own = format!("cell_{}", self.number);
        match (self.kind, self.is_valid) {
            (Kind::SecretContract, true) => json!({"secretRef": {"name": "web"}}),
            (Kind::SecretContract, false) => json!({"secretRef": {"name": "Not A Name"}, "requiredKeys": [
                {"name": "a", "envName": "9BAD", "minLength": 9, "maxLength": 1}, {"name": "b", "format": "XML"}]}),
            (Kind::PostgreSQLInstance, true) => claims::instance(json!({})),
            (Kind::PostgreSQLInstance, false) => claims::instance(json!({
                "endpoint": {"host": "10.0.0.1", "hostaddr": "nowhere", "sslMode": "disable"},
                "adminCredentialRef": {"name": "Admin"}})),
            (Kind::PostgreSQLDatabase, true) => claims::database(json!({"database": own, "loginRole": own})),
            (Kind::PostgreSQLDatabase, false) => claims::database(json!({
                "database": "Orders-DB", "loginRole": "pg_monitor", "source": "Import"})),
            (Kind::PostgreSQLTenant, true) => {
                claims::tenant(json!({"provision": {"database": own, "loginRole": own}}))
            }
            (Kind::PostgreSQLTenant, false) => claims::tenant(json!({
                "provision": {"database": "postgres"}, "databaseRef": {"name": "Both"}})),
        }
    }

    /// Creates the object under test, and its owner or namespace if the operation needs one.
    async fn store(&self, rest: &Rest) {
        if self.operation == Operation::Namespace {
            let namespace =
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace()}});
            rest.post("/api/v1/namespaces", &namespace).await.success("a namespace");
        }
        let mut object = object(self.kind, &self.namespace(), &self.name(), &self.spec());
        object["metadata"]["labels"] = json!({"cell": self.name()});
        if let Some((path, owner)) = self.owner() {
            let owner = rest.post(&path, &owner).await.success("an owner");
            object["metadata"]["ownerReferences"] = json!([{
                "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": self.name(),
                "uid": owner["metadata"]["uid"], "blockOwnerDeletion": true,
            }]);
        }
        rest.post(&collection(self.kind, &self.namespace()), &object).await.success("an object");
    }

    /// Runs this case's operation. Returns an error message if the operation was blocked.
    async fn run(&self, rest: &Rest) -> Result<(), String> {
        let path = self.path();
        match self.operation {
            Operation::Label => {
                let label = json!({"metadata": {"labels": {"more": "yes"}}});
                passed(rest.patch(&path, &label).await).map(drop)
            }
            Operation::Finalizer => {
                let hold = json!({"metadata": {"finalizers": ["covenant.test/hold"]}});
                passed(rest.patch(&path, &hold).await)?;
                passed(rest.delete(&path).await)?;
                let mut stored = passed(rest.get(&path).await)?;
                stored["metadata"]["finalizers"] = json!([]);
                passed(rest.put(&path, &stored).await)?;
                self.is_gone(rest).await
            }
            Operation::Status => {
                let status = json!({"status": {"observedGeneration": 7}});
                let written = passed(rest.patch(&format!("{path}/status"), &status).await)?;
                let is_written = written["status"]["observedGeneration"] == 7;
                is_written.then_some(()).ok_or_else(|| "the status was not written".to_owned())
            }
            Operation::ApplyTheSame => {
                let same = object(self.kind, &self.namespace(), &self.name(), &self.spec());
                let path = format!("{path}?fieldManager=second&force=true");
                passed(rest.patch_as(APPLY, &path, &same).await).map(drop)
            }
            Operation::PutTheSame => {
                let same = passed(rest.get(&path).await)?;
                passed(rest.put(&path, &same).await).map(drop)
            }
            Operation::Background => self.without_owner(rest, "Background").await,
            Operation::Foreground => self.without_owner(rest, "Foreground").await,
            Operation::Orphan => self.without_owner(rest, "Orphan").await,
            Operation::Namespace => {
                passed(rest.delete(&format!("/api/v1/namespaces/{}", self.namespace())).await)?;
                self.is_gone(rest).await?;
                gone(rest, &format!("/api/v1/namespaces/{}", self.namespace())).await
            }
            Operation::Delete => {
                passed(rest.delete(&path).await)?;
                self.is_gone(rest).await
            }
            Operation::DeleteCollection => {
                let all = collection(self.kind, &self.namespace());
                passed(rest.delete(&format!("{all}?labelSelector=cell%3D{}", self.name())).await)?;
                self.is_gone(rest).await
            }
        }
    }

    /// Deletes the object's owner, and waits until the object is deleted or orphaned.
    async fn without_owner(&self, rest: &Rest, propagation: &str) -> Result<(), String> {
        let (owners, _) = self.owner().expect("an owner");
        let owner = format!("{owners}/{}", self.name());
        passed(rest.delete_with(&owner, propagation).await)?;
        gone(rest, &owner).await?;
        if propagation != "Orphan" {
            return self.is_gone(rest).await;
        }
        let left = passed(rest.get(&self.path()).await)?;
        let is_free = left["metadata"]["ownerReferences"].as_array().is_none_or(Vec::is_empty);
        is_free.then_some(()).ok_or_else(|| "it still names its owner".to_owned())
    }

    async fn is_gone(&self, rest: &Rest) -> Result<(), String> {
        gone(rest, &self.path()).await
    }
}

fn passed(answer: Answer) -> Result<Value, String> {
    if (200..300).contains(&answer.code) {
        return Ok(answer.body);
    }
    Err(format!("{} {}", answer.code, answer.body["message"].as_str().unwrap_or_default()))
}

async fn gone(rest: &Rest, path: &str) -> Result<(), String> {
    let poll = || async { (rest.get(path).await.code == 404).then_some(()) };
    within(TIMEOUT, poll).await.ok_or_else(|| format!("{path} is still there"))
}

/// A test case, its result, and how long it took.
type CellResult = (Cell, Result<(), String>, Duration);

pub(super) fn check(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let cells = cells();
        let first: Vec<Cell> = warm_up_cells().collect();
        store(cluster, &[&cells[..], &first[..]].concat());
        // Run the warm-up cases first. The garbage collector discovers new kinds only every 30 seconds, and cannot orphan
        // objects of a kind that it does not know.
        let known = run(cluster, first.iter());
        assert!(
            known.iter().all(|(_, result, _)| result.is_ok()),
            "the garbage collector does not know our kinds"
        );
        let refusing = Probe::start(&[SERVICE_NAME], |_, _| Reply {
            delay: Duration::from_secs(10),
            ..Reply::review(
                json!({"allowed": false, "status": {"code": 403, "message": "slow and unwilling"}}),
            )
        });
        let mut results = Vec::new();
        for state in STATES {
            enter_state(cluster, state, &refusing);
            results.extend(run(cluster, cells.iter().filter(|cell| cell.state == state)));
        }
        if std::env::var_os(TABLE).is_some() {
            print(&results);
        }
        outcome(&results, update_reviews(&refusing))
    })
}

/// Creates the objects of all cases with validation turned off, so that the invalid ones are stored too. Then turns
/// validation back on.
fn store(cluster: &Cluster, cells: &[Cell]) {
    cluster.loosen();
    for state in STATES {
        cluster.namespace(&format!("never-{state:?}").to_lowercase());
    }
    cluster.block_on(async {
        for cell in cells {
            cell.store(&cluster.rest).await;
        }
    });
    cluster.tighten();
    cluster.covenant.configure_own("Fail");
}

/// Makes the webhook run normally, go down or respond slowly, according to `state`. Then waits until a test request gets the
/// matching error: a refusal, a failed call or a timeout. That error proves that the API server calls the webhook.
fn enter_state(cluster: &Cluster, state: State, refusing: &Probe) {
    let covenant = &cluster.covenant;
    match state {
        State::Up => {
            cluster.until_dry_run("the webhook refuses", &faulty_contract("control"), |answer| {
                answer.code == 422
            });
        }
        State::Down => {
            covenant.kill_webhook();
            cluster.until_dry_run("nothing passes", &good_contract("control"), |answer| {
                answer.code == 500 && answer.body.to_string().contains("failed calling webhook")
            });
        }
        State::Slow => {
            covenant.configure("Fail", refusing.address.port(), &refusing.ca_pem);
            cluster.until_dry_run("nothing passes in time", &good_contract("control"), |answer| {
                answer.code == 500 && answer.body.to_string().contains("deadline exceeded")
            });
        }
    }
}

/// Runs the test cases concurrently, and returns their results in order.
fn run<'a>(cluster: &Cluster, cells: impl Iterator<Item = &'a Cell>) -> Vec<CellResult> {
    let mut running = JoinSet::new();
    cluster.block_on(async {
        for cell in cells {
            let (rest, cell) = (cluster.rest.clone(), *cell);
            running.spawn(async move {
                let begun = Instant::now();
                let result = cell.run(&rest).await;
                (cell, result, begun.elapsed())
            });
        }
        let mut results = running.join_all().await;
        results.sort_by_key(|(cell, ..)| cell.number);
        results
    })
}

/// Counts the UPDATE reviews that the fake webhook received. The count must be zero, because the API server should skip the
/// webhook if the spec is unchanged.
fn update_reviews(probe: &Probe) -> usize {
    let calls = probe.calls();
    calls.iter().filter(|call| call.review["request"]["operation"] == "UPDATE").count()
}

fn outcome(results: &[CellResult], asked: usize) -> Outcome {
    let wrong: Vec<String> = results
        .iter()
        .filter_map(|(cell, result, _)| {
            let why = result.as_ref().err()?;
            let stored = if cell.is_valid { "valid" } else { "invalid" };
            Some(format!("{} {stored} {:?} {:?}: {why}", cell.kind, cell.operation, cell.state))
        })
        .collect();
    let passed = results.len() - wrong.len();
    let slowest = results.iter().map(|(.., took)| *took).max().unwrap_or_default();
    let mut figure = format!(
        "{passed} of {} cells, slowest {:.1} s, {asked} asked about",
        results.len(),
        slowest.as_secs_f64()
    );
    if !wrong.is_empty() {
        let shown: Vec<&str> = wrong.iter().take(8).map(String::as_str).collect();
        let _ = write!(figure, "; blocked: {}", shown.join(" | "));
    }
    Outcome::of(wrong.is_empty() && results.len() >= 60 && asked == 0, figure)
}

/// Prints the results as a table, with one line per kind, validity and operation, and one column per webhook state.
fn print(results: &[CellResult]) {
    let mut table = format!("{:<20}{:<9}{:<18}", "kind", "stored", "operation");
    for state in STATES {
        let _ = write!(table, "{:<16}", format!("{state:?}"));
    }
    let of_state = |wanted: State| results.iter().filter(move |(cell, ..)| cell.state == wanted);
    for (row, (cell, ..)) in of_state(State::Up).enumerate() {
        let stored = if cell.is_valid { "valid" } else { "invalid" };
        let _ =
            write!(table, "\n{:<20}{stored:<9}{:<18}", cell.kind.as_str(), format!("{:?}", cell.operation));
        for state in STATES {
            if let Some((_, result, took)) = of_state(state).nth(row) {
                let word = if result.is_ok() { "passed" } else { "BLOCKED" };
                let _ = write!(table, "{:<16}", format!("{word} {:.1} s", took.as_secs_f64()));
            }
        }
    }
    #[expect(clippy::print_stderr, reason = "the row itself is on standard output")]
    {
        eprintln!("{table}");
    }
}
