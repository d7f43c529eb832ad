//! Checks the ways to provide the webhook's certificate (cert-manager, self-managed, script), and that no private key is
//! committed.

use std::fs;

use covenant::api::names;
use harness::environment::Command;
use serde_json::json;

use crate::support::{documents, files_below, repository, strings, text};

const SERVICE_NAME: &str = "covenant-webhook.covenant-system.svc";

#[test]
fn no_private_key_is_kept_in_the_tree() {
    // Build the PEM marker from two parts, so that a search for private keys does not match this file.
    let mark = ["PRIVATE", "KEY-----"].join(" ");
    for folder in ["manifests", "webhook-certs", ".ci"] {
        for path in files_below(&repository().join(folder)) {
            let content = fs::read(&path).unwrap();
            assert!(
                !String::from_utf8_lossy(&content).contains(&mark),
                "{} holds a private key",
                path.display()
            );
        }
    }

    for document in documents("rbac/certificates").iter().filter(|document| document.kind() == "Secret") {
        assert!(document.value.get("data").is_none());
        assert!(document.value.get("stringData").is_none());
    }
}

#[test]
fn generated_certificates_are_ignored_by_git() {
    for folder in ["manifests/overlays/files", "webhook-certs"] {
        let ignored = fs::read_to_string(repository().join(folder).join(".gitignore")).unwrap();
        assert!(ignored.lines().any(|line| line == "/certificates/"), "{folder}/.gitignore");
    }
}

#[test]
fn cert_manager_makes_the_secret_that_the_webhook_mounts() {
    let documents = documents("overlays/cert-manager");
    let leaf = documents
        .iter()
        .find(|document| document.kind() == "Certificate" && document.name() == "covenant-webhook")
        .unwrap();
    assert_eq!(text(&leaf.value, "/spec/secretName"), "covenant-webhook-tls");
    assert!(strings(&leaf.value, "/spec/dnsNames").contains(&SERVICE_NAME.to_owned()));
    let patch =
        documents.iter().find(|document| document.kind() == "ValidatingWebhookConfiguration").unwrap();
    assert_eq!(
        text(&patch.value, "/metadata/annotations/cert-manager.io~1inject-ca-from"),
        format!("covenant-system/{}", leaf.name())
    );
}

#[test]
fn self_managed_overlay_configures_both_processes_and_creates_their_secrets() {
    let documents = documents("overlays/self-managed");
    let patch = |name: &str| &documents.iter().find(|document| document.name() == name).unwrap().value;
    let container = "/spec/template/spec/containers/0";

    let webhook = patch("covenant-webhook");
    assert_eq!(
        strings(webhook, &format!("{container}/args")),
        [format!("--tls-secret=covenant-system/{}", names::WEBHOOK_SECRET)]
    );
    // The overlay must remove the TLS volume, so that the webhook does not wait for the kubelet to deliver the certificate.
    // The TLS Secret is empty at first.
    assert_eq!(
        webhook.pointer("/spec/template/spec/volumes"),
        Some(&json!([{"name": "tls", "$patch": "delete"}]))
    );

    let controller = patch("covenant-controller");
    assert_eq!(strings(controller, &format!("{container}/args")), ["--certificates=self-managed"]);

    for (binary, patch) in [
        (env!("CARGO_BIN_EXE_covenant-webhook"), webhook),
        (env!("CARGO_BIN_EXE_covenant-controller"), controller),
    ] {
        let mut command = Command::new(binary);
        command.args(strings(patch, &format!("{container}/args"))).arg("--help");
        assert!(command.output().unwrap().status.success(), "{binary} does not know its flags");
    }

    let secrets: Vec<String> = crate::support::documents("rbac/certificates")
        .iter()
        .filter(|document| document.kind() == "Secret")
        .map(|document| document.name().to_owned())
        .collect();
    assert_eq!(secrets, [names::AUTHORITY_SECRET, names::WEBHOOK_SECRET], "both are there from the start");
}

/// Runs `make-certificate.sh` twice, to issue and then renew a certificate, and verifies the result with openssl.
#[test]
fn script_issues_and_renews_the_service_certificate_with_the_same_ca() {
    let script = repository().join("webhook-certs/make-certificate.sh");
    let temporary = tempfile::tempdir().unwrap();
    let folder = temporary.path().join("certificates");
    let run = || Command::new(&script).arg(&folder).output().unwrap();

    #[cfg(feature = "demo")]
    crate::chart::require_programs();
    let first = run();
    let printed = String::from_utf8(first.stdout).unwrap();
    assert!(first.status.success(), "{}", String::from_utf8_lossy(&first.stderr));
    assert!(
        printed.contains("kubectl create secret generic covenant-webhook-tls --namespace covenant-system")
    );
    assert!(printed.contains("kubectl patch validatingwebhookconfiguration covenant"));
    let authority = fs::read(folder.join("ca.crt")).unwrap();
    let leaf = fs::read(folder.join("tls.crt")).unwrap();

    assert!(run().status.success());
    assert_eq!(fs::read(folder.join("ca.crt")).unwrap(), authority, "a renewal keeps the authority");
    assert_ne!(fs::read(folder.join("tls.crt")).unwrap(), leaf, "a renewal makes a new leaf");
    let verified = Command::new("openssl")
        .args(["verify", "-purpose", "sslserver", "-verify_hostname", SERVICE_NAME, "-CAfile"])
        .args([folder.join("ca.crt"), folder.join("tls.crt")])
        .output()
        .unwrap();
    assert!(verified.status.success(), "{}", String::from_utf8_lossy(&verified.stderr));
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        for key in ["ca.key", "tls.key"] {
            assert_eq!(fs::metadata(folder.join(key)).unwrap().permissions().mode() & 0o077, 0, "{key}");
        }
    }
    let bundle = fs::read_to_string(folder.join("ca-bundle.yaml")).unwrap();
    assert_eq!(bundle.matches("caBundle: ").count(), 3);

    fs::remove_file(folder.join("ca.key")).unwrap();
    assert_eq!(run().status.code(), Some(2), "no renewal without the authority's key");
    assert_eq!(fs::read(folder.join("ca.crt")).unwrap(), authority);
}
