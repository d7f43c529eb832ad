//! Runs each test in its own single-node cluster, and runs shell commands against that cluster.

use std::io::Write as _;
use std::process::Stdio;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use std::{env, panic, thread};

use covenant::controlplane::postgresql::{self, Options, PostgreSql};
use harness::environment::Command;

/// The IP address at which Pods reach servers that the test process starts.
pub fn address() -> String {
    env::var("COVENANT_NODE_ADDRESS").unwrap()
}

/// The timeout for commands and polling. It only guards against hangs.
const TIMEOUT: Duration = Duration::from_mins(4);

/// Runs `test` in a new cluster.
///
/// The script `tests/node/cluster` starts the cluster, and runs the calling test again inside it. So any process that the
/// test starts shares the cluster's network, and stops with the cluster.
///
/// To reuse a cluster, run the tests from the shell that `tests/node/cluster bash` opens.
pub fn on_node(test: fn()) {
    on_node_with(&[], test);
}

/// Like [`on_node`], with variables that configure `tests/node/cluster`.
pub fn on_node_with(variables: &[(&str, &str)], test: fn()) {
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let _guard = ONE_AT_A_TIME.lock();
    if env::var_os("COVENANT_NODE").is_some() {
        if let Err(failure) = panic::catch_unwind(test) {
            describe_cluster();
            panic::resume_unwind(failure);
        }
        return;
    }
    // Download PostgreSQL now, because the cluster has no internet access.
    postgresql::obtain(postgresql::newest()).unwrap();
    let status = Command::downloading("tests/node/cluster")
        .env("COVENANT_TEST_BINARIES", binaries())
        .envs(variables.iter().copied())
        .arg(env::current_exe().unwrap())
        .args(["--exact", thread::current().name().unwrap(), "--include-ignored", "--nocapture", "--quiet"])
        .status();
    assert!(status.unwrap().success(), "the output above says why");
}

fn binaries() -> &'static str {
    env!("CARGO_BIN_EXE_covenant").trim_end_matches("/covenant")
}

fn describe_cluster() {
    let (Ok(text) | Err(text)) = try_sh(
        "kubectl get pods -A; kubectl events -A --types Warning | tail -n 20
         for namespace in $(kubectl get namespaces -o jsonpath='{..metadata.name}'); do
             kubectl -n $namespace logs -l app.kubernetes.io/name=covenant --prefix --tail 20 --ignore-errors | grep -v verdict || true
         done",
    );
    eprintln!("{text}");
}

/// Runs a shell script in the repository, with `kubectl`, `helm` and Covenant's programs on the `PATH`, and returns its
/// stdout. If a command fails, the error contains both stdout and stderr.
pub fn try_sh(script: &str) -> Result<String, String> {
    run(script, "")
}

/// Like [`try_sh`], but panics if the script fails.
#[track_caller]
pub fn sh(script: &str) -> String {
    try_sh(script).unwrap_or_else(|output| panic!("{script}\n{output}"))
}

/// Retries a shell script until it succeeds, and returns its stdout. Panics on a timeout.
#[track_caller]
pub fn eventually(script: &str) -> String {
    let begun = Instant::now();
    loop {
        match try_sh(script) {
            Ok(output) => return output,
            Err(output) => assert!(begun.elapsed() < TIMEOUT, "{script}\n{output}"),
        }
        thread::sleep(Duration::from_millis(500));
    }
}

/// Runs `kubectl apply` on YAML or JSON manifests.
#[track_caller]
pub fn apply(objects: &str) {
    run("kubectl apply -f -", objects).unwrap();
}

fn run(script: &str, input: &str) -> Result<String, String> {
    assert!(env::var_os("COVENANT_NODE").is_some(), "outside on_node, kubectl would use your own cluster");
    let mut child = Command::new("timeout")
        .args(["--verbose", &TIMEOUT.as_secs().to_string(), "bash", "-euo", "pipefail", "-c", script])
        .env("PATH", format!("{}:{}", binaries(), env::var("PATH").unwrap()))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    if output.status.success() { Ok(stdout.trim().to_owned()) } else { Err(stdout + &stderr) }
}

/// Applies a kustomize overlay, and waits until its Pods are running and the webhook rejects invalid objects.
pub fn install(overlay: &str) {
    sh(&format!("kubectl apply -k {overlay}; kubectl -n covenant-system rollout status deployment"));
    wait_until_enforced();
}

/// Waits until all Deployments in `namespace` are rolled out and no old Pod is still terminating.
pub fn wait_for_rollout(namespace: &str) {
    sh(&format!("kubectl -n {namespace} rollout status deployment"));
    eventually(&format!("kubectl -n {namespace} get pods | (! grep Terminating)"));
}

/// Waits until the webhook has `failurePolicy: Fail` and rejects an invalid contract.
pub fn wait_until_enforced() {
    sh(
        "kubectl wait validatingwebhookconfiguration/covenant --for 'jsonpath={.webhooks[0].failurePolicy}=Fail' --timeout 3m",
    );
    eventually(
        "(! kubectl create --dry-run=server -f tests/node/objects/invalid-contract.json 2>&1) | grep 'envName: Invalid value'",
    );
}

/// Starts a PostgreSQL server that Pods can reach.
pub fn start_postgresql() -> PostgreSql {
    let settings = [harness::postgresql::LOG_SQLSTATES, "listen_addresses = '*'"].concat();
    let options = Options { settings, ..Options::default() };
    let server = PostgreSql::start(postgresql::newest(), options).unwrap();
    server.write("pg_hba.conf", "hostssl all all all scram-sha-256\n").unwrap();
    server.restart().unwrap();
    server
}

/// Registers `server` as the PostgreSQLInstance `main`. Its admin Secret goes into `namespace`, which must be the
/// controller's.
pub fn register(server: &PostgreSql, namespace: &str) {
    let PostgreSql { port, authority, administrator, administrator_password, .. } = server;
    let address = address();
    apply(&format!(
        "
apiVersion: v1
kind: Secret
metadata: {{name: main-admin, namespace: {namespace}}}
stringData: {{username: {administrator}, password: {administrator_password:?}, ca.crt: {authority:?}}}
---
apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLInstance
metadata: {{name: main}}
spec:
  endpoint: {{host: localhost, hostaddr: {address:?}, port: {port}, sslMode: verify-ca}}
  adminCredentialRef: {{name: main-admin}}"
    ));
}
