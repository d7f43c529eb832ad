//! Runs the corpus through a webhook process, calling it over HTTPS as the API server would.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::time::Duration;

use covenant::pki::{Authority, LeafRequest};
use harness::corpus::{Case, Fault, NAMESPACE, Place, differ};
use harness::environment::Command;
use harness::eventually_within;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use serde_json::{Value, json};

/// The maximum length of an admission warning, in characters. The webhook truncates longer ones.
const MAX_WARNING_CHARS: usize = 250;
const SERVICE: &str = "covenant-webhook.covenant-system.svc";

#[test]
fn the_webhook_passes_every_case() {
    // Load the cases before connecting: the webhook closes idle connections.
    let cases = Case::all(None);
    let webhook = Webhook::start();
    let mut connection = webhook.connect();
    let mut wrong = Vec::new();
    for case in cases.iter().filter(|case| case.is_for(Place::Webhook)) {
        let response = connection.ask(&review(case));
        let differences = differences(case, &response);
        if !differences.is_empty() {
            wrong.push(format!("{}:\n  {}", case.name, differences.join("\n  ")));
        }
    }
    assert!(wrong.is_empty(), "{} cases:\n{}", wrong.len(), wrong.join("\n"));
}

fn review(case: &Case) -> Value {
    let mut object = case.object.clone();
    object["metadata"]["namespace"] = json!(NAMESPACE);
    json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": {
        "uid": case.name,
        "kind": {"group": "secrets.codepop.tech", "version": "v1alpha1", "kind": "SecretContract"},
        "resource": {"group": "secrets.codepop.tech", "version": "v1alpha1", "resource": "secretcontracts"},
        "name": object["metadata"]["name"], "namespace": NAMESPACE, "userInfo": {"username": "dev"},
        "operation": if case.old.is_some() { "UPDATE" } else { "CREATE" },
        "object": object, "oldObject": case.old, "dryRun": false, "options": null}})
}

fn differences(case: &Case, response: &Value) -> Vec<String> {
    let mut differences = Vec::new();
    let faults = &case.expect.faults;
    let of = |severity: &'static str| faults.iter().filter(move |fault| fault.severity == severity);
    differ("uid", &[&response["uid"]], &[&json!(case.name)], &mut differences);
    differ("allowed", &[response["allowed"] == true], &[of("error").next().is_none()], &mut differences);

    let text = |item: &Value, field: &str| item[field].as_str().unwrap_or_default().to_owned();
    let causes = response["status"]["details"]["causes"].as_array().cloned().unwrap_or_default();
    let actual: Vec<_> = causes.iter().map(|cause| (text(cause, "field"), text(cause, "message"))).collect();
    let wanted: Vec<_> = of("error").map(|fault| (fault.field.clone(), fault.message.clone())).collect();
    differ("causes", &actual, &wanted, &mut differences);
    let message = text(&response["status"], "message");
    for fault in of("error") {
        differ("message", &[message.contains(&line(fault))], &[true], &mut differences);
    }

    let warnings = response["warnings"].as_array().cloned().unwrap_or_default();
    let actual: Vec<_> = warnings.iter().map(|warning| warning.as_str().unwrap().to_owned()).collect();
    let wanted: Vec<_> = of("warning").map(|fault| cut(&line(fault))).collect();
    differ("warnings", &actual, &wanted, &mut differences);

    let mut rules: Vec<&str> = Vec::new();
    for fault in faults {
        if !rules.contains(&fault.rule.as_str()) {
            rules.push(&fault.rule);
        }
    }
    let actual = text(&response["auditAnnotations"], "rule-ids");
    differ("rules", &[actual], &[rules.join(",")], &mut differences);
    differences
}

fn line(fault: &Fault) -> String {
    format!("{}: {}", fault.field, fault.message)
}

fn cut(line: &str) -> String {
    if line.chars().count() <= MAX_WARNING_CHARS {
        return line.to_owned();
    }
    format!("{}…", line.chars().take(MAX_WARNING_CHARS - 1).collect::<String>())
}

/// A running webhook process, killed on drop.
struct Webhook {
    child: Child,
    _folder: tempfile::TempDir,
    port: u16,
    trust: Arc<rustls::ClientConfig>,
}

impl Webhook {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let now = covenant::process::clock::now();
        let hour = jiff::SignedDuration::from_hours(1);
        let authority = Authority::new("corpus", now - hour, now + hour).unwrap();
        let pair =
            authority.issue(LeafRequest::serving(SERVICE, now - hour, now + hour).dns_name(SERVICE)).unwrap();
        let (certificate, key) = (folder.path().join("tls.crt"), folder.path().join("tls.key"));
        std::fs::write(&certificate, &pair.cert_pem).unwrap();
        std::fs::write(&key, pair.key_pem.pem()).unwrap();

        // This kubeconfig points at a closed port, so the webhook's caches stay empty. Validating a contract does not need
        // them.
        let kubeconfig = folder.path().join("kubeconfig");
        let nowhere = "{apiVersion: v1, kind: Config, current-context: c, \
            clusters: [{name: c, cluster: {server: \"https://127.0.0.1:1\"}}], users: [{name: c, user: {}}], \
            contexts: [{name: c, context: {cluster: c, user: c}}]}";
        std::fs::write(&kubeconfig, nowhere).unwrap();
        let port = covenant::controlplane::free_port().unwrap();
        let child = Command::new(env!("CARGO_BIN_EXE_covenant-webhook"))
            .arg(format!("--listen=127.0.0.1:{port}"))
            .arg("--metrics-listen=127.0.0.1:0")
            .arg(format!("--tls-cert-file={}", certificate.display()))
            .arg(format!("--tls-key-file={}", key.display()))
            .arg(format!("--kubeconfig={}", kubeconfig.display()))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut roots = rustls::RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(authority.cert_pem().as_bytes()).unwrap()).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let trust = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        Self { child, _folder: folder, port, trust: Arc::new(trust) }
    }

    fn connect(&self) -> Connection {
        let connect = || TcpStream::connect(("127.0.0.1", self.port));
        let error = || format!(": {:?}", connect());
        let socket =
            eventually_within(Duration::from_secs(30), "the webhook listens", || connect().ok(), error);
        socket.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        socket.set_nodelay(true).unwrap();
        let session =
            rustls::ClientConnection::new(self.trust.clone(), ServerName::try_from(SERVICE).unwrap());
        Connection(rustls::StreamOwned::new(session.unwrap(), socket))
    }
}

impl Drop for Webhook {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A TLS connection to the webhook. All reviews reuse it, as they would from the API server.
struct Connection(rustls::StreamOwned<rustls::ClientConnection, TcpStream>);

impl Connection {
    /// Sends an AdmissionReview and returns the `response` field of the reply.
    fn ask(&mut self, review: &Value) -> Value {
        let body = review.to_string();
        let head = format!(
            "POST /validate?timeout=10s HTTP/1.1\r\nHost: {SERVICE}\r\nContent-Type: application/json\r\n\
             Content-Length: {}\r\n\r\n",
            body.len()
        );
        self.0.write_all(head.as_bytes()).unwrap();
        self.0.write_all(body.as_bytes()).unwrap();
        let mut answer = Vec::new();
        let mut piece = [0; 16 * 1024];
        loop {
            let count = self.0.read(&mut piece).unwrap();
            assert!(count > 0, "the webhook ended the connection");
            answer.extend_from_slice(&piece[..count]);
            if let Some(body) = complete(&answer) {
                let review: Value = serde_json::from_slice(body).unwrap();
                return review["response"].clone();
            }
        }
    }
}

/// Returns the body of an HTTP response, or `None` if the response is still incomplete.
fn complete(answer: &[u8]) -> Option<&[u8]> {
    let end = answer.windows(4).position(|window| window == b"\r\n\r\n")?;
    let head = std::str::from_utf8(&answer[..end]).unwrap().to_lowercase();
    assert!(head.starts_with("http/1.1 200 "), "{head}");
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")).expect("its length");
    let body = &answer[end + 4..];
    (body.len() == length.parse::<usize>().unwrap()).then_some(body)
}
