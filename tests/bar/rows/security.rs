//! Security checks: Secret values never leak, reviews cause no file or network access, and Covenant's Pods pass Pod
//! Security admission.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::api::Kind;
use covenant::controlplane::Signal;
use harness::environment::Command;
use harness::health::has_metric_line;
use harness::installation::shipped;
use harness::reviews::{Template, review};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

use super::load::good;
use crate::caller::Endpoint;
use crate::cluster::{Cluster, object, on_cluster};
use crate::faulty;
use crate::load::rate;
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::webhook::Webhook;

pub(super) const SYSTEM: &str = "covenant-system";

pub(super) fn rows() -> Vec<Row> {
    vec![
        Row {
            name: "secret-leaks",
            id: "C4",
            class: Class::Quick,
            pass_line: "canaries in a Secret's every value and in what reviews hold beside the spec, at level trace: 0 in logs, metrics, \
                        answers, events and status",
            check: canaries,
        },
        Row {
            name: "system-calls",
            id: "C5",
            class: Class::Quick,
            pass_line: "system calls of the webhook under load, the look at its certificate apart: 0 open, connect or execve",
            check: system_calls,
        },
        Row {
            name: "pod-security",
            id: "C7",
            class: Class::Quick,
            pass_line: "both Pods as shipped are admitted by Pod Security \"restricted\" without a warning",
            check: restricted,
        },
    ]
}

/// A fake secret value. It must not appear in any output, in plain or encoded form.
const CANARY: &str = "kanarienvogel/+7f3Q==~";

/// Returns the strings that would reveal a leak: [`CANARY`] as plain text, base64 and hex, and its prefix.
fn traces() -> Vec<String> {
    let hex: String = CANARY.bytes().fold(String::new(), |hex, byte| hex + &format!("{byte:02x}"));
    vec![CANARY.to_owned(), STANDARD.encode(CANARY), hex.to_uppercase(), hex, "kanarien".to_owned()]
}

/// Builds a review with [`CANARY`] in the metadata, status, user info and options. The object's spec and name do not get it,
/// because error messages may quote them.
fn with_canaries(kind: Kind, object: &Value) -> String {
    let mut object = object.clone();
    object["metadata"]["annotations"] = json!({
        "kubectl.kubernetes.io/last-applied-configuration": CANARY, "team.example/note": CANARY});
    object["metadata"]["labels"] = json!({"team": "kanarien"});
    object["metadata"]["managedFields"] = json!([{"manager": CANARY, "fieldsV1": {CANARY: {}}}]);
    object["status"] = json!({"anything": CANARY});
    let text = review("UPDATE", kind.as_str(), &object, &object);
    let user = json!({"username": CANARY, "uid": CANARY, "groups": [CANARY], "extra": {CANARY: [CANARY]}});
    let mut review: Value = serde_json::from_str(&text).unwrap();
    review["request"]["userInfo"] = user;
    review["request"]["options"] = json!({"kind": CANARY, "fieldManager": CANARY});
    review["request"]["operation"] = json!("CREATE");
    review.to_string()
}

/// Sends reviews that contain [`CANARY`], and returns the webhook's responses, log and metrics.
fn webhook_output(rig: &Rig) -> Vec<(&'static str, String)> {
    let (webhook, _) = Webhook::start(rig, &["--log-level=trace"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let mut answers = String::new();
    rig.runtime.block_on(async {
        let mut connection = endpoint.connect().await.unwrap();
        for faulty in faulty::all() {
            let template = Template::of(&with_canaries(faulty.kind, &faulty.object));
            match connection.ask(&template).await {
                Ok(answer) => answers += &answer.to_string(),
                Err(_) => connection = endpoint.connect().await.unwrap(),
            }
        }
    });
    let log = std::fs::read_to_string(&webhook.log).unwrap();
    vec![
        ("the webhook's answers", answers),
        ("the webhook's log", log),
        ("the webhook's metrics", webhook.get("/metrics").1),
    ]
}

/// Starts the controller at log level `trace`, calls `act` with its metrics port, and stops it. Returns the result of `act`
/// and the controller's log.
pub(super) fn with_controller<T>(cluster: &Cluster, act: impl FnOnce(u16) -> T) -> (T, String) {
    with_controller_at(cluster, "trace", act)
}

/// Like [`with_controller`], at another log level.
pub(super) fn with_controller_at<T>(
    cluster: &Cluster,
    level: &str,
    act: impl FnOnce(u16) -> T,
) -> (T, String) {
    with_controller_binary(cluster, env!("CARGO_BIN_EXE_covenant-controller"), level, act)
}

/// Like [`with_controller_at`], with another build of the controller.
pub(super) fn with_controller_binary<T>(
    cluster: &Cluster,
    binary: &str,
    level: &str,
    act: impl FnOnce(u16) -> T,
) -> (T, String) {
    let plane = &cluster.covenant.cluster;
    let kubeconfig = plane.kubeconfig_of(SYSTEM, "covenant-controller");
    let port = crate::webhook::free_address().port();
    let mut controller = Command::new(binary);
    controller.args([
        format!("--kubeconfig={}", kubeconfig.display()),
        format!("--metrics-listen=127.0.0.1:{port}"),
        format!("--log-level={level}"),
        "--certificates=external".to_owned(),
    ]);
    plane.processes().start("controller", controller).unwrap();
    let done = act(port);
    plane.processes().signal("controller", Signal::KILL);
    plane.processes().wait("controller", harness::PATIENCE).unwrap();
    (done, std::fs::read_to_string(plane.processes().log_file("controller")).unwrap())
}

/// Waits until the controller that serves metrics on `port` has become the leader.
pub(super) fn until_leading(port: u16) {
    wait_until("the controller leads", || has_metric_line(port, "covenant_leader 1"));
}

/// Builds a SecretContract that rejects the value [`CANARY`] for its length, pattern and format. Also returns the names of
/// the required keys.
pub(super) fn broken_contract(namespace: &str) -> (Value, Vec<String>) {
    let formats = ["JSON", "URI", "PEM", "None"];
    let names: Vec<String> = formats.iter().map(|format| format!("key-{}", format.to_lowercase())).collect();
    let keys: Vec<Value> = names
        .iter()
        .zip(formats)
        .map(|(name, format)| json!({"name": name, "format": format, "pattern": "^nothing$", "minLength": 900}))
        .collect();
    let spec = json!({"secretRef": {"name": "web"}, "requiredKeys": keys, "rotation": {"maxAge": "1h"}});
    (object(Kind::SecretContract, namespace, "web", &spec), names)
}

/// Runs the controller on a Secret in which every value is [`CANARY`]. Returns the contract's status, and the controller's
/// metrics, log and Events.
fn controller_output(cluster: &Cluster) -> Vec<(&'static str, String)> {
    let namespace = cluster.namespace("canaries");
    let (contract, names) = broken_contract(&namespace);
    let values: serde_json::Map<String, Value> =
        names.iter().map(|name| (name.clone(), json!(STANDARD.encode(CANARY)))).collect();
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "data": values,
        "metadata": {"name": "web", "annotations": {"secrets.codepop.tech/rotated-at": CANARY}}});
    let contracts = crate::cluster::collection(Kind::SecretContract, &namespace);
    let (outputs, log) = with_controller(cluster, |port| {
        let secrets = format!("/api/v1/namespaces/{namespace}/secrets");
        cluster.block_on(cluster.rest.post(&secrets, &secret)).success("a Secret");
        cluster.block_on(cluster.rest.post(&contracts, &contract)).success("a contract");
        let judged = eventually("the contract is judged", || {
            let found = cluster.block_on(cluster.rest.get(&format!("{contracts}/web"))).body;
            found.to_string().contains("KeysInvalid").then_some(found)
        });
        // Delete the Secret to trigger one more Event that can be searched for leaks.
        cluster.block_on(cluster.rest.delete(&format!("{secrets}/web"))).success("the Secret goes");
        wait_until("its loss is told", || {
            let found = cluster.block_on(cluster.rest.get(&format!("{contracts}/web"))).body;
            found.to_string().contains("SecretNotFound")
        });
        let metrics = harness::health::ask(port, "/metrics").unwrap_or_default().body;
        (judged["status"].to_string(), metrics)
    });
    let events = cluster.covenant.cluster.kubectl(&["get", "events", "-n", &namespace, "-o", "json"]).stdout;
    vec![
        ("the status", outputs.0),
        ("the controller's metrics", outputs.1),
        ("the controller's log", log),
        ("Events", events),
    ]
}

fn canaries(rig: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let mut outputs = webhook_output(rig);
        outputs.extend(controller_output(cluster));
        let mut hits = Vec::new();
        for (place, text) in &outputs {
            hits.extend(
                traces()
                    .iter()
                    .filter(|trace| text.contains(*trace))
                    .map(|trace| format!("{trace:?} in {place}")),
            );
        }
        let empty: Vec<&str> =
            outputs.iter().filter(|(_, text)| text.len() < 100).map(|(place, _)| *place).collect();
        let bytes: usize = outputs.iter().map(|(_, text)| text.len()).sum();
        let figure =
            format!("{} places, {} KiB read, found: {hits:?}, empty: {empty:?}", outputs.len(), bytes / 1024);
        Outcome::of(hits.is_empty() && empty.is_empty(), figure)
    })
}

fn system_calls(rig: &Rig) -> Outcome {
    if Command::new("strace").arg("-V").output().is_err() {
        return Outcome::skip("there is no strace on this machine");
    }
    let (webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let report = rig.path("strace");
    let mut strace = Command::new("strace")
        .args(["-f", "-qq", "-e", "trace=open,openat,openat2,creat,connect,execve,execveat,fork,vfork", "-o"])
        .arg(&report)
        .args(["-p", &webhook.pid().to_string()])
        .stderr(std::process::Stdio::null())
        .spawn()
        .unwrap();
    std::thread::sleep(Duration::from_secs(1));
    if strace.try_wait().unwrap().is_some() {
        return Outcome::skip("strace may not look at processes on this machine");
    }
    let hostile = faulty::all();
    let (load, judged) = rig.runtime.block_on(async {
        let mut connection = endpoint.connect().await.unwrap();
        let mut judged = 0;
        for faulty in &hostile {
            let template =
                Template::of(&review("CREATE", faulty.kind.as_str(), &faulty.object, &Value::Null));
            judged += usize::from(connection.ask(&template).await.is_ok());
        }
        (rate(&endpoint, &good(), 10, 200, Duration::from_secs(20)).await, judged)
    });
    // On SIGINT, strace detaches from the process and exits.
    let _ = Command::new("kill").args(["-INT", &strace.id().to_string()]).status();
    let _ = strace.wait();
    let text = std::fs::read_to_string(&report).unwrap_or_default();
    let lines: Vec<&str> =
        text.lines().filter(|line| !line.contains("resumed>") && line.contains('(')).collect();
    // Ignore three kinds of system call that reviews do not cause. The webhook polls its certificate files. It retries its
    // connection to the cluster. And libc reads the CPU count on a thread's first allocation.
    let processors = "\"/sys/devices/system/cpu/online\"";
    let own = [rig.path("tls.crt"), rig.path("tls.key")].map(|path| path.display().to_string());
    let reloads = lines.iter().filter(|line| own.iter().any(|path| line.contains(path))).count();
    let retries = lines.iter().filter(|line| line.contains("connect(") && line.contains("htons(1)")).count();
    let others: Vec<&&str> = lines
        .iter()
        .filter(|line| !own.iter().any(|path| line.contains(path)))
        .filter(|line| !(line.contains(processors) || line.contains("connect(") && line.contains("htons(1)")))
        .collect();
    let figure = format!(
        "{} reviews, {reloads} looks at the certificate, {retries} tries to reach the cluster, others: {} {:?}",
        load.times.len() + judged,
        others.len(),
        others.iter().take(3).collect::<Vec<_>>()
    );
    Outcome::of(others.is_empty() && reloads > 0 && load.times.len() >= 2_000, figure)
}

fn restricted(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let mut wrong = Vec::new();
        for part in ["webhook", "controller"] {
            // Use kubectl to parse the YAML, so that an octal file mode becomes the number that the API server expects.
            let file = shipped(&format!("{part}/deployment.yaml"));
            let read =
                cluster.covenant.cluster.kubectl(&["create", "--dry-run=client", "-o", "json", "-f", &file]);
            let deployment: Value = serde_json::from_str(&read.stdout).expect("a Deployment");
            let pod = |change: &dyn Fn(&mut Value)| {
                let mut pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": part},
                    "spec": deployment["spec"]["template"]["spec"]});
                change(&mut pod["spec"]);
                let path = format!("/api/v1/namespaces/{SYSTEM}/pods?dryRun=All");
                cluster.block_on(cluster.rest.post(&path, &pod))
            };
            let answer = pod(&|_| ());
            if answer.code != 201 || !answer.warnings.is_empty() {
                wrong.push(format!(
                    "{part}: {} {} {:?}",
                    answer.code, answer.body["message"], answer.warnings
                ));
            }
            // Confirm that Pod Security is really enforced: a Pod that may run as root must be refused.
            let wider = pod(&|spec| spec["securityContext"]["runAsNonRoot"] = json!(false));
            if wider.code != 403 {
                wrong.push(format!("{part} as root: {}", wider.code));
            }
            let hardened = &deployment["spec"]["template"]["spec"]["containers"][0]["securityContext"];
            if hardened["readOnlyRootFilesystem"] != true {
                wrong.push(format!("{part}: its root can be written"));
            }
        }
        let figure = format!(
            "2 Pods in a rehearsal; that they serve there needs a kubelet and is not shown here; wrong: {wrong:?}"
        );
        Outcome::of(wrong.is_empty(), figure)
    })
}
