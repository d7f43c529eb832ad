//! If the installed CRDs are from another Covenant version, the controller must report the mismatch and not reconcile those
//! kinds.

use std::path::Path;

use harness::audit::audit;
use harness::certificates::{CertificateSetup, LEAF, SYSTEM};
use harness::contracts::MANIFESTS;
use harness::controller::Controller;
use harness::{Cluster, ClusterGuard, Finished as _, cluster, eventually, wait_until};
use serde_json::{Value, json};

fn shipped(plural: &str) -> Value {
    let path = Path::new(MANIFESTS).join(format!("crds/{plural}.yaml"));
    serde_saphyr::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

fn define(cluster: &Cluster, definition: &Value) {
    cluster
        .kubectl_with_input(
            &["apply", "--server-side", "--force-conflicts", "-f", "-"],
            &definition.to_string(),
        )
        .success();
}

fn remove(object: &mut Value, pointer: &str, name: &str) {
    object.pointer_mut(pointer).unwrap().as_object_mut().unwrap().remove(name).expect(name);
}

/// Waits until the readiness check `check` fails with a message that contains `words`. Returns the whole message.
#[track_caller]
fn until_check_fails(controller: &Controller, check: &str, words: &str) -> String {
    eventually(&format!("{check}: {words}"), || {
        let response = controller.http(&format!("/readyz/{check}"));
        (response.code != 200 && response.body.contains(words)).then_some(response.body)
    })
}

#[test]
#[ignore = "slow"]
fn crds_of_another_version_stop_reconciliation() {
    let own = ClusterGuard::empty();
    let cluster = own.as_static();
    for folder in ["namespace", "rbac"] {
        cluster.kubectl(&["apply", "-k", &format!("{MANIFESTS}/{folder}")]).success();
    }
    let controller = Controller::start_as(cluster, "covenant-controller", "definitions", &[]);
    let text = until_check_fails(&controller, "postgresqldatabases", "does not serve postgresqldatabases");
    assert!(text.contains("install the CustomResourceDefinitions of version"), "{text}");
    assert_eq!(controller.http("/readyz").code, 503);

    for plural in ["secretcontracts", "postgresqlinstances", "postgresqltenants"] {
        define(cluster, &shipped(plural));
    }
    let databases = shipped("postgresqldatabases");
    let version = "/spec/versions/0";
    let status = format!("{version}/schema/openAPIV3Schema/properties/status/properties");
    for (pointer, name, lacks) in [
        (version, "subresources", "it lacks the subresource status;"),
        (
            version,
            "selectableFields",
            "it lacks the selectable field spec.tenantRef.uid, the selectable field",
        ),
        (status.as_str(), "release", "it lacks status.release;"),
    ] {
        let mut old = databases.clone();
        remove(&mut old, pointer, name);
        if name == "release" {
            // Remove the CEL rules too, because those that refer to the removed field would not compile.
            remove(&mut old, &format!("{version}/schema/openAPIV3Schema"), "x-kubernetes-validations");
        }
        cluster
            .kubectl(&[
                "delete",
                "crd",
                "--ignore-not-found",
                "postgresqldatabases.database.ayatori.ddupan.top",
            ])
            .success();
        define(cluster, &old);
        // One outdated CRD fails the readiness checks of all three PostgreSQL kinds, because they depend on each other.
        for check in ["postgresqldatabases", "postgresqlinstances", "postgresqltenants"] {
            until_check_fails(&controller, check, lacks);
        }
    }
    wait_until("the check of contracts still passes", || {
        controller.http("/readyz/secretcontracts").code == 200
    });
    // Another thread writes the log, so it can lag behind the checks.
    wait_until("the mismatch is logged", || controller.log().contains("it lacks status.release"));
    let instance = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLInstance", "metadata": {"name": "main"},
        "spec": {"endpoint": {"host": "db.example.com", "hostaddr": "192.0.2.10"}, "adminCredentialRef": {"name": "admin"}}});
    let tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": "shop", "namespace": "default"}, "spec": {"provision": {"instanceRef": {"name": "main"}}}});
    for object in [&instance, &tenant] {
        cluster.kubectl_with_input(&["create", "-f", "-"], &object.to_string()).success();
    }
    std::thread::sleep(std::time::Duration::from_secs(5));
    let user = "system:serviceaccount:covenant-system:covenant-controller";
    let written: Vec<String> = audit(cluster)
        .into_iter()
        .filter(|event| {
            event.user.username == user && event.is_write() && !event.request_uri.contains("/leases")
        })
        .map(|event| event.request_uri)
        .collect();
    assert!(written.is_empty(), "{written:?}");

    define(cluster, &databases);
    wait_until("the right definitions are found without a restart", || {
        controller.http("/readyz").code == 200
    });
    cluster.wait_for("pgt", "default", "shop", |tenant| tenant["status"]["phase"] == "Bound");
    assert_eq!(controller.stop(), Some(0));
}

/// Installs a CRD as an earlier version might have had it, and waits until the API server publishes that.
fn define_without_status(cluster: &Cluster, plural: &str) {
    let definition = shipped(plural);
    let patch = r#"[{"op": "remove", "path": "/spec/versions/0/subresources"}]"#;
    cluster
        .kubectl(&[
            "patch",
            "crd",
            definition["metadata"]["name"].as_str().unwrap(),
            "--type=json",
            "-p",
            patch,
        ])
        .success();
    let document = format!("/openapi/v3/apis/{}/v1alpha1", definition["spec"]["group"].as_str().unwrap());
    wait_until("the old CRD is published", || {
        !cluster.get_path(&document).body.to_string().contains(&format!("/{plural}/{{name}}/status"))
    });
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_webhook_gets_its_certificate_while_the_crds_are_old() {
        let setup = CertificateSetup::new();
        setup.apply_configuration();
        define_without_status(setup.cluster, "secretcontracts");
        setup.start_controller(&["--certificates=self-managed"]);
        setup.cluster.wait_for("secret", SYSTEM, LEAF, |secret| {
            secret["data"]["tls.crt"].as_str().is_some_and(|certificate| !certificate.is_empty())
        });
    }

    #[test]
    #[ignore = "slow"]
    fn a_standby_is_ready_only_with_current_crds() {
        let leader = Controller::start("leader", &[]);
        leader.ready();
        for plural in ["secretcontracts", "postgresqldatabases"] {
            define_without_status(cluster(), plural);
            let standby = Controller::start("standby", &[]);
            wait_until("it has read the Lease", || standby.http("/readyz/election").code == 200);
            until_check_fails(&standby, "definitions", &format!("{plural} is from another version"));
            assert_eq!(standby.http("/readyz").code, 503);

            define(cluster(), &shipped(plural));
            standby.ready();
            assert_eq!(standby.stop(), Some(0));
        }
    }
}
