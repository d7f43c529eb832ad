//! Installs and uninstalls Covenant twenty times. Each install applies the manifests together with SecretContracts, one of
//! which has a finalizer. The uninstalls delete the namespace, the webhook configuration and the CRDs in every possible
//! order.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use Part::{Configuration, Definitions, Namespace};
use covenant::api::Kind;
use covenant::controlplane::{Output, Signal};
use harness::environment::Command;
use harness::health::free_port;
use harness::installation::shipped;
use harness::rest::Rest;
use harness::{ClusterGuard, Finished as _, eventually_within};
use serde_json::{Value, json};

use crate::cluster::{collection, faulty_contract, good_contract, object};
use crate::rig::Rig;
use crate::row::Outcome;
use crate::rows::security::SYSTEM;

const ROUNDS: usize = 20;

/// A generous timeout that only guards against hangs. It is not a performance limit.
const TIMEOUT: Duration = Duration::from_mins(5);

/// The time limit for one complete uninstall.
const UNINSTALL_LIMIT: Duration = Duration::from_mins(1);

/// Each install also applies an invalid SecretContract. kubectl prints this message when the webhook refuses that contract.
const REFUSED: &str =
    "The SecretContract \"faulty\" is invalid: spec.requiredKeys[0].envName: Invalid value: \"9BAD\"";

/// The namespace of a simulated application team.
const TEAM: &str = "team";

/// A part of the installation that an uninstall deletes in one step.
#[derive(Clone, Copy, Debug)]
enum Part {
    /// The namespace `covenant-system`. The test also stops the webhook and the controller, whose Pods would run there.
    Namespace,
    Configuration,
    Definitions,
}

const ORDERS: [[Part; 3]; 6] = [
    [Namespace, Configuration, Definitions],
    [Namespace, Definitions, Configuration],
    [Configuration, Namespace, Definitions],
    [Configuration, Definitions, Namespace],
    [Definitions, Namespace, Configuration],
    [Definitions, Configuration, Namespace],
];

/// A control plane on which Covenant is not installed yet.
struct Installer {
    cluster: ClusterGuard,
    rest: Rest,
    runtime: tokio::runtime::Runtime,
    /// The objects of `overlays/self-managed`. The Service is changed to point at localhost, because this control plane runs
    /// no Pods.
    objects: Vec<Value>,
    port: u16,
}

/// The results of one install and uninstall.
#[derive(Default)]
struct Round {
    /// How many dry-run creates succeeded during the install.
    asked: usize,
    /// Whether the invalid SecretContract was stored, because `kubectl apply` sent it before the webhook was active.
    slipped_in: bool,
    strict_after: Duration,
    gone_after: Duration,
    wrong: Vec<String>,
}

pub(super) fn check(_: &Rig) -> Outcome {
    let installer = Installer::new(ClusterGuard::empty());
    let rounds: Vec<Round> = (0..ROUNDS).map(|number| installer.round(number)).collect();
    let slowest = |of: fn(&Round) -> Duration| rounds.iter().map(of).max().unwrap_or_default();
    let (strict, gone) = (slowest(|round| round.strict_after), slowest(|round| round.gone_after));
    let asked: usize = rounds.iter().map(|round| round.asked).sum();
    let slipped_in = rounds.iter().filter(|round| round.slipped_in).count();
    let mut wrong: Vec<&String> = rounds.iter().flat_map(|round| &round.wrong).collect();
    let holds = wrong.is_empty() && gone <= UNINSTALL_LIMIT && asked > ROUNDS && slipped_in > 0;
    wrong.truncate(3);
    Outcome::of(
        holds,
        format!(
            "{ROUNDS} installations, {asked} creations meanwhile, {slipped_in} faulty ones let in and judged later, strict after \
             {:.1} s at most; {} orders, all gone after {:.1} s at most; wrong: {wrong:?}",
            strict.as_secs_f64(),
            ORDERS.len(),
            gone.as_secs_f64()
        ),
    )
}

impl Installer {
    fn new(cluster: ClusterGuard) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let rest = runtime.block_on(Rest::to(&cluster));
        let port = free_port();
        let built = cluster.kubectl(&["kustomize", &shipped("overlays/self-managed")]).success();
        let mut objects = serde_saphyr::from_multiple::<Value>(&built).unwrap();
        for object in &mut objects {
            match object["kind"].as_str() {
                Some("Service") => {
                    object["spec"] = json!({"type": "ExternalName", "externalName": "localhost"});
                }
                Some("ValidatingWebhookConfiguration") => {
                    for entry in object["webhooks"].as_array_mut().unwrap() {
                        entry["clientConfig"]["service"]["port"] = json!(port);
                    }
                }
                _ => {}
            }
        }
        Self { cluster, rest, runtime, objects, port }
    }

    fn with_input(&self, arguments: &[&str], objects: &[Value]) -> Output {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string();
        self.cluster.kubectl_with_input(arguments, &list)
    }

    /// Calls the closure until it returns `Some`. On timeout, panics with the last line of the controller's log.
    #[track_caller]
    fn eventually_or_log<T>(&self, what: &str, poll: impl FnMut() -> Option<T>) -> T {
        eventually_within(TIMEOUT, what, poll, || {
            let log = std::fs::read_to_string(self.cluster.processes().log_file("controller"));
            format!("; the controller: {}", log.unwrap_or_default().lines().last().unwrap_or_default())
        })
    }

    fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.runtime.block_on(future)
    }

    fn round(&self, number: usize) -> Round {
        let mut round = Round::default();
        let stop = AtomicBool::new(false);
        std::thread::scope(|scope| {
            let asking = scope.spawn(|| self.ask(&stop));
            let stopping = StopAtEnd(&stop);
            // In every other round, start the webhook and the controller only after everything has been applied.
            self.install(number.is_multiple_of(2), &mut round);
            drop(stopping);
            let (asked, wrong) = asking.join().unwrap();
            round.asked = asked;
            round.wrong.extend(wrong);
        });
        self.uninstall(ORDERS[number % ORDERS.len()], &mut round);
        let (strict, gone) = (round.strict_after.as_secs(), round.gone_after.as_secs());
        eprintln!(
            "bar: D5, round {number}: strict after {strict} s, gone after {gone} s, wrong: {:?}",
            round.wrong
        );
        round
    }

    /// Applies Covenant's manifests together with two SecretContracts, and starts the webhook and the controller.
    ///
    /// Retries `kubectl apply` as a user would: the first attempt cannot create the contracts, because their CRD is new.
    fn install(&self, is_slow: bool, round: &mut Round) {
        let mut file = self.objects.clone();
        file.push(json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": TEAM}}));
        let mut held = good_contract("held");
        held["metadata"]["namespace"] = json!(TEAM);
        held["metadata"]["finalizers"] = json!(["covenant.test/hold"]);
        file.extend([held, faulty_contract("faulty")]);
        let begun = Instant::now();
        let mut is_started = false;
        self.eventually_or_log("everything is applied", || {
            let applied = self.with_input(&["apply", "-f", "-"], &file);
            if !is_started && !is_slow {
                is_started = true;
                self.start_processes();
            }
            for line in applied.stderr.lines().filter(|line| !is_expected(line)) {
                round.wrong.push(format!("apply: {line}"));
            }
            // Retry until kubectl no longer reports an unknown kind. A failed apply is acceptable if the webhook refused the
            // deliberately invalid contract.
            let rest = applied.stderr.lines().filter(|line| line.contains("no matches for kind")).count();
            (rest == 0 && (applied.is_success() || applied.stderr.contains(REFUSED))).then_some(())
        });
        if !is_started {
            self.start_processes();
        }
        self.eventually_or_log("failurePolicy is Fail", || self.is_strict().then_some(()));
        round.strict_after = begun.elapsed();
        let contracts = collection(Kind::SecretContract, "default");
        let refused =
            self.block_on(self.rest.post(&format!("{contracts}?dryRun=All"), &faulty_contract("second")));
        if refused.code != 422 {
            round.wrong.push(format!("a faulty contract under Fail: {}", refused.code));
        }
        let found = self.block_on(self.rest.get(&format!("{contracts}/faulty")));
        round.slipped_in = found.code == 200;
        if round.slipped_in {
            self.eventually_or_log("the controller judges what slipped in", || {
                let found = self.block_on(self.rest.get(&format!("{contracts}/faulty"))).body;
                found["status"].to_string().contains("InvalidSpec").then_some(())
            });
        }
    }

    /// Sends dry-run creates of a valid SecretContract until `stop` is set. Returns how many succeeded, and a message for
    /// each unexpected error.
    fn ask(&self, stop: &AtomicBool) -> (usize, Vec<String>) {
        let path = format!("{}?dryRun=All", collection(Kind::SecretContract, "default"));
        let contract = object(Kind::SecretContract, "default", "asked", &json!({"secretRef": {"name": "s"}}));
        let (mut asked, mut wrong) = (0, Vec::new());
        while !stop.load(Ordering::Relaxed) {
            let answer = self.block_on(self.rest.post(&path, &contract));
            asked += usize::from(answer.code == 201);
            // 404 is expected until the CRD is served.
            if ![201, 404].contains(&answer.code) {
                wrong.push(format!("create: {} {}", answer.code, answer.body["message"]));
            }
            std::thread::sleep(Duration::from_millis(50));
        }
        (asked, wrong)
    }

    fn is_strict(&self) -> bool {
        let found =
            self.cluster.kubectl(&["get", "validatingwebhookconfiguration", "covenant", "-o", "json"]);
        let found: Value = serde_json::from_str(&found.stdout).unwrap_or_default();
        ["Fail", "Fail", "Ignore"]
            .iter()
            .enumerate()
            .all(|(at, policy)| found["webhooks"][at]["failurePolicy"] == **policy)
    }

    /// Starts the webhook and the controller as local processes, each with its own service account.
    fn start_processes(&self) {
        for (name, program) in [
            ("webhook", env!("CARGO_BIN_EXE_covenant-webhook")),
            ("controller", env!("CARGO_BIN_EXE_covenant-controller")),
        ] {
            let account = format!("covenant-{name}");
            let kubeconfig = self.eventually_or_log("the account has a token", || {
                self.cluster.kubeconfig_for_service_account(SYSTEM, &account).ok()
            });
            let health = free_port();
            let mut args = vec![
                format!("--kubeconfig={}", kubeconfig.display()),
                format!("--metrics-listen=127.0.0.1:{health}"),
            ];
            if name == "webhook" {
                args.push(format!("--listen=127.0.0.1:{}", self.port));
                args.push(format!("--tls-secret={SYSTEM}/covenant-webhook-tls"));
                args.push("--drain-delay=0s".to_owned());
            } else {
                args.push("--certificates=self-managed".to_owned());
            }
            let mut command = Command::new(program);
            command.args(args);
            self.cluster.processes().start(name, command).unwrap();
        }
    }

    fn stop_processes(&self) {
        for name in ["webhook", "controller"] {
            self.cluster.processes().signal(name, Signal::KILL);
            let _ = self.cluster.processes().wait(name, Duration::from_secs(10));
        }
    }

    /// Deletes Covenant's namespace, webhook configuration and CRDs in the given order. Between the first and second
    /// deletion, it also deletes the namespace `TEAM`, which contains SecretContracts.
    fn uninstall(&self, order: [Part; 3], round: &mut Round) {
        let begun = Instant::now();
        for (number, part) in order.into_iter().enumerate() {
            self.delete_part(part);
            if number == 0 {
                self.cluster.kubectl(&["delete", "namespace", TEAM, "--wait=false"]).success();
                let held = format!("{}/held", collection(Kind::SecretContract, TEAM));
                let free = json!({"metadata": {"finalizers": null}});
                let answer = self.block_on(self.rest.patch(&held, &free));
                if ![200, 404].contains(&answer.code) {
                    round
                        .wrong
                        .push(format!("{order:?}: a finalizer: {} {}", answer.code, answer.body["message"]));
                }
                self.until_gone("namespace", TEAM);
            }
        }
        self.until_gone("namespace", SYSTEM);
        for kind in Kind::ALL {
            self.until_gone("crd", &format!("{}.{}", kind.plural(), kind.group()));
        }
        round.gone_after = begun.elapsed();
        let left = self.cluster.kubectl(&["get", "validatingwebhookconfigurations", "-o", "name"]).success();
        if !left.trim().is_empty() {
            round.wrong.push(format!("{order:?}: left behind: {left}"));
        }
        // Clean up the remaining objects, such as roles and admission policies. They cannot block an uninstall, so there is
        // no need to try deleting them in different orders.
        self.stop_processes();
        self.with_input(&["delete", "-f", "-", "--ignore-not-found", "--wait=false"], &self.objects);
    }

    fn delete_part(&self, part: Part) {
        match part {
            Namespace => {
                self.stop_processes();
                self.cluster.kubectl(&["delete", "namespace", SYSTEM, "--wait=false"]).success();
            }
            Configuration => {
                self.cluster.kubectl(&["delete", "validatingwebhookconfiguration", "covenant"]).success();
            }
            Definitions => {
                self.cluster.kubectl(&["delete", "--wait=false", "-k", &shipped("crds")]).success();
            }
        }
    }

    fn until_gone(&self, kind: &str, name: &str) {
        self.eventually_or_log(&format!("{kind} {name} is gone"), || {
            let found = self.cluster.kubectl(&["get", kind, name, "--ignore-not-found", "-o", "name"]);
            (found.is_success() && found.stdout.trim().is_empty()).then_some(())
        });
    }
}

/// Sets the flag when dropped. The flag tells a background thread to stop, so that the thread does not keep running after
/// the check panics.
struct StopAtEnd<'a>(&'a AtomicBool);

impl Drop for StopAtEnd<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Whether this error line of `kubectl apply` is normal during an install: a kind is not known yet, or the invalid contract
/// is refused.
fn is_expected(line: &str) -> bool {
    ["no matches for kind", "ensure CRDs are installed first", REFUSED]
        .iter()
        .any(|expected| line.contains(expected))
        || line.trim().is_empty()
}
