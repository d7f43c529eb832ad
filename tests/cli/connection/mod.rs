//! Tests how the programs reach an API server that is slow, busy, silent or behind a proxy.

mod server;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use covenant::cluster::request::TIME_LIMIT;
use harness::environment::Command;
use harness::program::{self, Run};
use serde_json::json;

use crate::check::harness::Folder;
use server::{BEHIND_PROXY, Reply, Server};

const PODS: &str = "/pods?";
const SECRET: &str = "/secrets/mail";

/// Returns a folder whose file `kubeconfig` has the address `host` for `server`.
fn kubeconfig(server: &Server, host: &str) -> Folder {
    let folder = Folder::new(&format!("connection-{}", server.address.port()));
    let config = json!({
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c"}}],
        "clusters": [{"name": "c", "cluster": {"server": format!("https://{host}"), "certificate-authority": "ca.crt"}}],
    });
    folder.file("ca.crt", &server.certificate).file("kubeconfig", config.to_string());
    folder
}

fn covenant(folder: &Folder, arguments: &[&str], variables: &[(&str, &str)]) -> Run {
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command.env_clear().env("KUBECONFIG", folder.path.join("kubeconfig")).envs(variables.iter().copied());
    program::run(command.args(arguments), "")
}

fn scan(server: &Server, flags: &[&str]) -> Run {
    covenant(&kubeconfig(server, &server.address.to_string()), &[&["scan", "--server"], flags].concat(), &[])
}

/// A page of Pods that use the Secret `mail`. `next` is the token of the next page.
fn pods(names: &[&str], next: &str) -> Reply {
    let spec = json!({"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": "mail"}}]}]});
    let pod = |name| json!({"metadata": {"name": name, "namespace": "default"}, "spec": spec});
    Reply::Json(json!({"metadata": {"continue": next}, "items": names.iter().map(pod).collect::<Vec<_>>()}))
}

/// The answers of a cluster with one Pod and its Secret.
fn healthy(target: &str) -> Option<Reply> {
    let metadata = json!({"name": "mail", "namespace": "default", "uid": "u", "resourceVersion": "1"});
    let secret =
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"TOKEN": "eA=="}});
    match target.split('?').next()?.strip_prefix("/api/v1/namespaces/default/")? {
        "pods" => Some(pods(&["web"], "")),
        "secrets" => Some(Reply::Json(json!({"items": [secret]}))),
        "secrets/mail" => Some(Reply::Json(secret)),
        _ => None,
    }
}

#[track_caller]
fn assert_scanned(run: &Run) {
    run.assert_code(0).assert_prints("1 of 1 reference evaluated");
}

#[track_caller]
fn assert_failed(run: &Run, message: &str) {
    run.assert_code(2).assert_stderr_has(message);
}

#[test]
fn the_systems_cas_are_needed_only_to_verify_the_server() {
    let server = Server::start(healthy);
    let folder = kubeconfig(&server, "");
    let empty = folder.file("empty.crt", "").path.join("empty.crt");
    let scan = |skips_verification: bool| {
        let cluster = json!({"server": format!("https://{}", server.address), "insecure-skip-tls-verify": skips_verification});
        let config = json!({"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": cluster}]});
        folder.file("kubeconfig", config.to_string());
        covenant(&folder, &["scan", "--server"], &[("SSL_CERT_FILE", empty.to_str().unwrap())])
    };

    assert_scanned(&scan(true));
    // Other systems ignore that variable.
    if cfg!(target_os = "linux") {
        assert_failed(&scan(false), "install the system's CA certificates");
    }
}

/// The server refuses every request, so the controller never becomes ready.
#[test]
#[cfg(feature = "controller")]
fn a_starting_controller_is_not_ready_at_its_first_answer() {
    use std::process::Stdio;

    use harness::health::{ask, free_port};

    let server = Server::start(|_| Some(Reply::Error(500, None)));
    let folder = kubeconfig(&server, &server.address.to_string());
    // The window is short, so the test starts often, and asks without a pause.
    for elects in [true, false].repeat(10) {
        let port = free_port();
        let mut controller = Command::new(env!("CARGO_BIN_EXE_covenant-controller"))
            .args([format!("--leader-elect={elects}"), format!("--metrics-listen=127.0.0.1:{port}")])
            .arg("--kubeconfig")
            .arg(folder.path.join("kubeconfig"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut answer = None;
        while answer.is_none() && controller.try_wait().unwrap().is_none() {
            answer = ask(port, "/readyz");
        }
        controller.kill().unwrap();
        controller.wait().unwrap();
        assert_eq!(answer.map(|response| response.code), Some(503), "--leader-elect={elects}");
    }
}

#[test]
fn scan_waits_for_an_answer_beyond_the_controllers_request_timeout() {
    let server = Server::start(|target| {
        if target.contains(PODS) {
            std::thread::sleep(TIME_LIMIT + Duration::from_millis(500));
        }
        healthy(target)
    });
    assert_scanned(&scan(&server, &[]));
    assert_eq!(server.count(PODS), 1);
}

#[test]
fn request_is_repeated_after_the_time_that_the_server_asks_for() {
    let first = OnceLock::new();
    let server = Server::start(move |target| {
        if target.contains(SECRET) && first.get_or_init(Instant::now).elapsed().as_secs() < 2 {
            return Some(Reply::Error(429, Some(2)));
        }
        healthy(target)
    });
    assert_scanned(&scan(&server, &["--request-timeout=0"]));
    assert_eq!(server.count(SECRET), 2);
}

#[test]
fn a_busy_server_is_not_blamed_on_the_context() {
    let server = Server::start(|_| Some(Reply::Error(429, Some(0))));
    assert_failed(&scan(&server, &[]), "(429); try again when it is less busy");
}

#[test]
fn a_name_to_act_as_may_be_outside_ascii() {
    let server = Server::start(healthy);
    assert_scanned(&scan(&server, &["--as", "jürgen", "--as-group", "büro"]));
    assert_eq!(server.count("impersonate-user: jürgen\r\nimpersonate-group: büro\r\n"), server.count("GET"));
}

#[test]
fn retries_are_limited() {
    // A short Retry-After gives 10 retries, a missing or huge one none. An expired list (410) restarts 3 times.
    for (code, retry_after, attempts) in
        [(429, Some(0), 11), (503, Some(0), 11), (503, None, 1), (429, Some(u64::MAX), 1), (410, None, 4)]
    {
        let server =
            Server::start(move |target| target.contains(PODS).then_some(Reply::Error(code, retry_after)));
        assert_failed(
            &scan(&server, &[]),
            &format!("cannot list pods: the API server answered with status {code}"),
        );
        assert_eq!(server.count(PODS), attempts, "{code} with Retry-After {retry_after:?}");
    }
}

#[tokio::test]
async fn expired_list_starts_again_and_yields_each_object_once() {
    use covenant::cluster::{client, pages, retry};

    let has_expired = AtomicBool::new(false);
    let server = Server::start(move |target| match target.split_once("continue=")?.1 {
        "" if has_expired.load(Ordering::Relaxed) => Some(pods(&["a", "b"], "new")),
        "" => Some(pods(&["b"], "old")),
        "new" => Some(pods(&["c"], "")),
        _ => {
            has_expired.store(true, Ordering::Relaxed);
            Some(Reply::Error(410, None))
        }
    });
    let folder = kubeconfig(&server, &server.address.to_string());
    let client = client::of_person(Some(&folder.path.join("kubeconfig")), None, "test").await.unwrap();
    let mut names = Vec::new();
    let list = pages::for_each(&client, "/api/v1/pods", pages::Items::Whole, |pod: serde_json::Value| {
        names.push(pod["metadata"]["name"].clone());
    });
    retry::Policy::new(Duration::from_mins(1)).scope(list).await.unwrap();
    assert_eq!(names, ["b", "a", "c"]);
}

#[test]
fn silent_server_ends_each_command_with_the_timeout() {
    let server = Server::start(|_| Some(Reply::Never));
    let folder = kubeconfig(&server, &server.address.to_string());

    for (command, seconds) in [
        ("status --request-timeout=1", "1"),
        ("scan --server --request-timeout=100ms", "0.1"),
        ("check --server --request-timeout=100ms manifests/samples/accepted/contract.yaml", "0.1"),
    ] {
        let run = covenant(&folder, &command.split(' ').collect::<Vec<_>>(), &[]);
        assert_failed(
            &run,
            &format!(
                "no answer within {seconds} s; check the context and any proxy, or raise --request-timeout"
            ),
        );
    }

    assert_failed(&covenant(&folder, &["status", "--request-timeout=soon"], &[]), "must be a duration");
}

#[test]
#[ignore = "slow"]
fn a_wait_ends_although_the_server_goes_silent() {
    let is_silent = AtomicBool::new(false);
    let was_read = AtomicBool::new(false);
    let server = Server::start(move |target| {
        let is_contract = target.ends_with("/secretcontracts/web");
        if is_contract && was_read.swap(true, Ordering::SeqCst) {
            is_silent.store(true, Ordering::SeqCst);
        }
        if is_silent.load(Ordering::SeqCst) {
            return Some(Reply::Never);
        }
        let contract = harness::contracts::contract("default", "web", &harness::contracts::simple("mail"));
        is_contract.then(|| Reply::Json(contract.parse().unwrap()))
    });

    let folder = kubeconfig(&server, &server.address.to_string());
    let run = covenant(&folder, &["status", "sctr/web", "--wait=20s", "--request-timeout=15"], &[]);

    assert_ne!(run.code, 0, "{}{}", run.out, run.err);
    run.assert_stderr_has("waiting: ");
}

#[test]
fn proxy_is_used_with_its_login() {
    let server = Server::start(healthy);
    let proxy = format!("http://me:secret@{}", server.address);
    // `NO_PROXY` matches the proxy and not the API server, and has an empty entry.
    let variables = [("HTTPS_PROXY", proxy.as_str()), ("NO_PROXY", "127.0.0.1,")];
    assert_scanned(&covenant(&kubeconfig(&server, BEHIND_PROXY), &["scan", "--server"], &variables));
    assert!(server.count(&format!("CONNECT {BEHIND_PROXY}:443")) > 0);
    assert_eq!(server.count("Basic bWU6c2VjcmV0"), server.count("CONNECT"));
}

#[test]
fn exempt_server_is_reached_directly() {
    let server = Server::start(healthy);
    let address = server.address.to_string();
    let variables = [("HTTPS_PROXY", address.as_str()), ("NO_PROXY", "127.0.0.1")];
    assert_scanned(&covenant(&kubeconfig(&server, &address), &["scan", "--server"], &variables));
    assert_eq!(server.count("CONNECT"), 0);
}

#[cfg(feature = "demo")]
#[test]
fn webhook_and_controller_start_behind_a_proxy() {
    for (program, flags) in [
        (env!("CARGO_BIN_EXE_covenant-webhook"), &["--listen=127.0.0.1:0", "--tls-secret=a/b"][..]),
        (env!("CARGO_BIN_EXE_covenant-controller"), &[]),
    ] {
        let (sender, requests) = std::sync::mpsc::channel();
        let server = Server::start(move |_| {
            let _ = sender.send(());
            Some(Reply::Never)
        });
        let folder = kubeconfig(&server, BEHIND_PROXY);

        let mut command = Command::new(program);
        command
            .args(flags)
            .args(["--metrics-listen=127.0.0.1:0", "--kubeconfig"])
            .arg(folder.path.join("kubeconfig"));
        command.env("HTTPS_PROXY", format!("http://{}", server.address));
        let processes = covenant::controlplane::Processes::new().unwrap();
        processes.start("server", command).unwrap();

        assert!(requests.recv_timeout(Duration::from_mins(2)).is_ok(), "{}", processes.last_lines("server"));
    }
}
