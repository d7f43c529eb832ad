//! Applies the files under `manifests/` to a real API server. Checks that every object is accepted without a warning, and
//! that the RBAC roles grant the intended permissions.

use base64::Engine as _;
use harness::environment::Command;
use harness::installation::shipped;
use harness::user::User;
use harness::{Finished as _, cluster, eventually, namespace, wait_until};
use serde_json::{Value, json};

/// Applies a kustomization under `manifests/`, treating warnings as errors.
fn apply_folder(more: &[&str], name: &str) -> covenant::controlplane::Output {
    let folder = shipped(name);
    let arguments =
        ["apply", "--server-side", "--force-conflicts", "--warnings-as-errors", "--kustomize", &folder];
    cluster().kubectl(&[&arguments[..], more].concat())
}

/// The API server warns if a Pod template violates its namespace's Pod Security level, so this test catches such violations
/// too.
#[test]
fn api_server_accepts_every_object_without_a_warning() {
    for part in ["", "rbac/certificates"] {
        let output = apply_folder(&["--dry-run=server"], part);
        assert!(output.is_success(), "{part:?}: {}", output.stderr);
        assert!(output.stderr.is_empty(), "{part:?}: {}", output.stderr);
    }
}

/// A successful apply only shows that an admission policy compiles. This test waits for kube-controller-manager to
/// type-check each policy against the CRDs, and expects no warnings.
#[test]
fn admission_policies_type_check_against_the_crds() {
    for policy in [
        "covenant-contract-author",
        "covenant-database-bind",
        "covenant-database-policy",
        "covenant-database-reopen",
        "covenant-secrets",
        "covenant-tenant-delivery",
        "covenant-tenant-grants",
    ] {
        let checked = eventually(&format!("{policy} is checked against the schemas"), || {
            let found = cluster().get("validatingadmissionpolicy", "", policy);
            let current = found["status"]["observedGeneration"] == found["metadata"]["generation"];
            (current && found["status"]["typeChecking"].is_object())
                .then(|| found["status"]["typeChecking"].clone())
        });
        assert_eq!(checked, json!({}), "{policy}");
    }
}

/// Follows `docs/operate/certificates.md` in a copy of `manifests/`: runs `make-certificate.sh`, then applies `overlays/files`.
#[test]
fn files_overlay_installs_the_certificate_and_ca() {
    let scratch = cluster().folder().join("files-overlay");
    let copied = Command::new("cp").arg("-R").arg(shipped("")).arg(&scratch).status().unwrap();
    assert!(copied.success());
    let overlay = scratch.join("overlays/files");
    let certificates = overlay.join("certificates");
    let script = shipped("../webhook-certs/make-certificate.sh");
    let made = Command::new(script).arg(&certificates).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));

    let overlay = overlay.to_str().unwrap();
    let arguments =
        ["apply", "--server-side", "--force-conflicts", "--warnings-as-errors", "--dry-run=server"];
    let applied =
        cluster().kubectl(&[&arguments[..], &["-o", "json", "--kustomize", overlay]].concat()).success();
    let applied: Value = serde_json::from_str(&applied).unwrap();
    let find = |name: &str| -> &Value {
        applied["items"].as_array().unwrap().iter().find(|object| object["metadata"]["name"] == name).unwrap()
    };
    let ca_bundle =
        base64::engine::general_purpose::STANDARD.encode(std::fs::read(certificates.join("ca.crt")).unwrap());
    for entry in find("covenant")["webhooks"].as_array().unwrap() {
        assert_eq!(entry["clientConfig"]["caBundle"], ca_bundle.as_str(), "{}", entry["name"]);
    }
    let secret = find("covenant-webhook-tls");
    assert_eq!(secret["type"], "kubernetes.io/tls");
    assert_eq!(secret["data"]["ca.crt"], ca_bundle.as_str());
}

/// Applies each file in `manifests/samples` as the cluster administrator. Some samples violate the CRD schema on purpose,
/// and list their invalid fields in a comment at the top. The API server's error must name each of those fields.
#[test]
#[ignore = "slow"]
fn schema_accepts_or_refuses_each_sample_as_documented() {
    let namespace = namespace("samples");
    let files = |verdict: &str| -> Vec<std::path::PathBuf> {
        let mut files: Vec<_> = std::fs::read_dir(shipped(&format!("samples/{verdict}")))
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .collect();
        files.sort();
        files
    };

    let apply = |path: &std::path::Path| {
        let path = path.to_str().unwrap();
        cluster().kubectl(&[
            "apply",
            "--dry-run=server",
            "--warnings-as-errors",
            "--namespace",
            &namespace,
            "-f",
            path,
        ])
    };

    for path in files("accepted") {
        // One sample sets its own namespace, so omit `--namespace` for it.
        let path_text = path.to_str().unwrap();
        let output = if std::fs::read_to_string(&path).unwrap().contains("\n  namespace:") {
            cluster().kubectl(&["apply", "--dry-run=server", "--warnings-as-errors", "-f", path_text])
        } else {
            apply(&path)
        };
        assert!(output.is_success(), "{path_text}: {}", output.stderr);
    }

    for path in files("refused") {
        let content = std::fs::read_to_string(&path).unwrap();
        if !content.starts_with("# Refused by the schema") {
            // Only the webhook would refuse this sample. No webhook is registered in this test, so the apply succeeds.
            assert!(apply(&path).is_success(), "{} is refused without the webhook", path.display());
            continue;
        }

        let answer = apply(&path).failure();
        for field in content.lines().skip(1).map_while(|line| line.strip_prefix("#   ")) {
            assert!(
                answer.contains(&format!("{field}:")),
                "{} does not name {field}:\n{answer}",
                path.display()
            );
        }
    }
}

#[test]
fn built_in_roles_grant_access_to_tenants_but_not_to_contracts() {
    let namespace = namespace("aggregation");
    let bind = |user: &str, role: &str| {
        let name = format!("test-{user}");
        let role = format!("--clusterrole={role}");
        let user = format!("--user={user}");
        cluster()
            .kubectl(&["create", "rolebinding", &name, &role, &user, "--namespace", &namespace])
            .success();
    };
    bind("aggregation-editor", "edit");
    bind("aggregation-viewer", "view");

    let editor = User::new("aggregation-editor");
    let viewer = User::new("aggregation-viewer");
    let tenants = "postgresqltenants.database.ayatori.ddupan.top";
    wait_until("edit may create tenants", || editor.may(Some(&namespace), "create", tenants, ""));
    wait_until("view may list tenants", || viewer.may(Some(&namespace), "list", tenants, ""));
    assert!(!viewer.may(Some(&namespace), "create", tenants, ""));

    for (verb, resource) in [
        ("update", "postgresqltenants.database.ayatori.ddupan.top/status"),
        ("get", "postgresqldatabases.database.ayatori.ddupan.top"),
        ("bind", "postgresqldatabases.database.ayatori.ddupan.top"),
        ("get", "postgresqlinstances.database.ayatori.ddupan.top"),
        ("get", "secretcontracts.secrets.codepop.tech"),
        ("create", "secretcontracts.secrets.codepop.tech"),
    ] {
        assert!(!editor.may(Some(&namespace), verb, resource, ""), "edit may {verb} {resource}");
    }
}

#[test]
#[ignore = "slow"]
fn an_upgrade_takes_the_lease_from_all_users_but_not_from_administrators() {
    let shipped = std::fs::read_to_string(shipped("rbac/lease-viewer.yaml")).unwrap();
    let earlier = shipped.replace("system:serviceaccounts", "system:authenticated");
    let reads = |user: &User| user.may(None, "list", "leases.coordination.k8s.io", "covenant-controller");
    let person = User::new("lease-person");

    let chart = cluster().folder().join("lease-chart");
    std::fs::create_dir_all(chart.join("templates")).unwrap();
    std::fs::write(chart.join("Chart.yaml"), "{apiVersion: v2, name: lease, version: 0.1.0}").unwrap();
    let file = chart.join("templates/lease.yaml");

    let kubectl_apply = |flags: &[&str]| {
        cluster().kubectl(&[&["apply", "-f", file.to_str().unwrap()], flags].concat()).success();
    };
    let helm_upgrade = |major: u32| {
        let mut helm = Command::new(covenant::controlplane::binaries::helm(major).unwrap());
        helm.args(["upgrade", "--install", "lease"]).arg(&chart);
        helm.args(["--namespace", &format!("lease-{major}"), "--create-namespace"]);
        let output = helm.arg("--kubeconfig").arg(cluster().kubeconfig()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };

    let tools: [&dyn Fn(); 4] =
        [&|| kubectl_apply(&[]), &|| kubectl_apply(&["--server-side"]), &|| helm_upgrade(3), &|| {
            helm_upgrade(4);
        }];
    for install in tools {
        cluster().kubectl(&["delete", "clusterrole,clusterrolebinding", "covenant-lease-viewer"]).success();
        for (manifest, is_allowed) in [(&earlier, true), (&shipped, false)] {
            std::fs::write(&file, manifest).unwrap();
            install();
            wait_until("the binding has taken effect", || reads(&person) == is_allowed);
        }
    }

    assert!(reads(&User::new("system:serviceaccount:default:pipeline")));
    assert!(reads(&person.with_cluster_role("covenant-resource-admin")));
}

/// Spot-checks what the service accounts of the webhook and the controller may and may not do.
#[test]
fn service_accounts_have_only_the_permissions_they_need() {
    let webhook = User::new("system:serviceaccount:covenant-system:covenant-webhook");
    let controller = User::new("system:serviceaccount:covenant-system:covenant-controller");
    let databases = "postgresqldatabases.database.ayatori.ddupan.top";
    let home = Some("covenant-system");
    wait_until("the controller is bound", || controller.may(None, "bind", databases, ""));
    wait_until("the webhook is bound", || webhook.may(None, "watch", databases, ""));

    let configurations = "validatingwebhookconfigurations.admissionregistration.k8s.io";
    for (user, namespace, verb, resource, name, expected) in [
        (&controller, None, "patch", configurations, "covenant", true),
        (&controller, None, "patch", configurations, "other", false),
        (&controller, None, "update", configurations, "covenant", false),
        (&controller, None, "reopen", databases, "", true),
        (&controller, home, "update", "leases.coordination.k8s.io", "covenant-controller", true),
        (&controller, home, "update", "leases.coordination.k8s.io", "other", false),
        (&controller, Some("default"), "create", "leases.coordination.k8s.io", "", false),
        (&controller, Some("default"), "get", "secrets", "", true),
        (&controller, Some("default"), "create", "secrets", "", true),
        (&controller, Some("default"), "deletecollection", "secrets", "", false),
        (&controller, Some("default"), "create", "pods", "", false),
        (&webhook, Some("default"), "get", "secrets", "", false),
        (&webhook, home, "get", "secrets", "", false),
        (&webhook, None, "update", databases, "", false),
        (&webhook, None, "get", configurations, "covenant", true),
        (&webhook, None, "get", configurations, "other", false),
        (&webhook, None, "list", configurations, "", false),
        (&webhook, None, "patch", configurations, "covenant", false),
    ] {
        let may = user.may(namespace, verb, resource, name);
        assert_eq!(may, expected, "{} {verb} {resource} {name} in {namespace:?}", user.name);
    }
}
