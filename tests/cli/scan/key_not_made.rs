//! Tests `KeyNotMade`: a reference names a key that its Secret lacks.

use serde_json::{Value, json};

use super::objects::{
    external, external_mail, found, placed, scan, secret, taking, taking_whole, tenant, text, web, workload,
};
use super::{BASE, expected, scan_file};
use crate::manifests::{self, deployment};
use crate::repository::Repository;

#[test]
fn references_of_workloads_ingresses_and_image_pulls_are_checked() {
    for kind in ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob", "Pod", "Rollout"] {
        assert_eq!(
            found(&[], &[external_mail(), workload(kind, "a", taking("mail", &["login"]))]),
            "error KeyNotMade",
            "{kind}"
        );
    }
    assert_eq!(found(&[], &[external_mail(), web(taking("mail", &["token", "login?"]))]), "");
    let ingress = json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "a"},
        "spec": {"tls": [{"secretName": "mail"}]}});
    assert_eq!(found(&[], &[external_mail(), ingress]), "error KeyNotMade");
    let pulling = web(json!({"containers": [], "imagePullSecrets": [{"name": "mail"}]}));
    assert_eq!(found(&[], &[external_mail(), pulling]), "error PullSecretIgnored");
}

#[test]
fn made_elsewhere_hides_a_missing_key_only_if_it_lists_that_key() {
    let objects = [secret("mail", json!({"token": "CANARY"})), web(taking("mail", &["login"]))];
    for (pattern, expected) in
        [("*", "error KeyNotMade"), ("default/*", "error KeyNotMade"), ("mail:login", "")]
    {
        assert_eq!(found(&["--made-elsewhere", pattern], &objects), expected, "{pattern}");
    }
}

#[test]
fn a_key_that_is_not_a_string_is_reported_as_such() {
    let mut pod = taking("mail", &["a"]);
    pod["containers"][0]["env"][0]["valueFrom"]["secretKeyRef"]["key"] = json!(123);
    let out = scan(&[], &[external("mail", "123", json!({})), web(pod)]).out;
    assert!(out.contains("takes an empty or non-string key of"), "{out}");
    assert!(out.contains("in quotes"), "{out}");
}

#[test]
fn a_key_in_helm_values_belongs_to_the_secret_with_the_same_stem() {
    for (field, findings) in
        [("existingSecretSecretKey", ""), ("existingSecretAdminKey", "warning KeyNotMade")]
    {
        let release = format!(
            "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {{name: shop}}\n\
             spec: {{values: {{existingSecretAdmin: mail, {field}: cipher}}}}"
        );
        let found = scan_file("stem", &[&release, &manifests::external("mail", "token")], &[]).findings;
        assert_eq!(found, findings);
    }
}

#[test]
fn the_issuer_of_a_certificate_may_be_in_another_root() {
    let repository = Repository::new("issuer");
    let certificate = "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: web}\n\
                       spec: {secretName: web, issuerRef: {kind: ClusterIssuer, name: main}}\n";
    repository.kustomization(
        "web",
        "",
        &[("tls.yaml", certificate), ("web.yaml", &deployment("web", "web", "ca.crt"))],
    );

    let add_issuer = |folder: &str, type_: &str| {
        let issuer = format!(
            "apiVersion: cert-manager.io/v1\nkind: ClusterIssuer\nmetadata: {{name: main}}\nspec: {{{type_}: {{}}}}\n"
        );
        repository.kustomization(folder, "", &[("issuer.yaml", &issuer)]).scan(&[])
    };

    // An ACME issuer writes no `ca.crt`.
    assert_eq!(add_issuer("prod", "acme"), expected(1, "error KeyNotMade web/web.yaml:10 [web]"));
    assert_eq!(add_issuer("dev", "selfSigned"), expected(0, ""), "either issuer may be the one");
}

/// Alone, a `subPath` without its key is only a warning, because the Pod starts.
#[test]
fn the_worst_use_of_a_missing_key_decides_the_severity() {
    let mut pod = taking("mail", &["login"]);
    pod["containers"][0]["volumeMounts"] = json!([{"name": "v", "mountPath": "/a", "subPath": "login"}]);
    pod["volumes"] = json!([{"name": "v", "secret": {"secretName": "mail"}}]);
    let objects = [external_mail(), web(pod)];

    assert_eq!(found(&[], &objects), "error KeyNotMade");
    scan(&["-o", "json"], &objects).assert_prints("Its Pods cannot start");
}

/// A Pod that took `database` instead would start with the database's name as its URL or password.
#[test]
fn a_key_of_a_tenant_is_suggested_only_for_a_typo() {
    let scan_taking = |key| scan(&[], &[tenant(Value::Null), web(taking("db", &[key]))]);

    for key in ["DATABASE_URL", "database-password"] {
        scan_taking(key)
            .assert_prints("add the key to spec.delivery.keys")
            .assert_stdout_lacks("did you mean");
    }
    scan_taking("pasword").assert_prints("did you mean \"password\"?");
}

#[test]
fn optional_is_offered_only_where_it_helps() {
    let mounting = |items: &Value, sub_path: &str| {
        let mount = json!({"name": "v", "mountPath": "/a", "subPath": sub_path});
        web(json!({"containers": [{"name": "app", "volumeMounts": [mount]}],
            "volumes": [{"name": "v", "secret": {"secretName": "mail", "items": items}}]}))
    };
    let items = json!([{"key": "login", "path": "login"}]);
    let ingress = json!({"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "a"},
        "spec": {"tls": [{"secretName": "mail"}]}});

    for (what, user, is_offered) in [
        ("a variable", web(taking("mail", &["login"])), true),
        ("items", mounting(&items, ""), true),
        ("a subPath", mounting(&Value::Null, "login"), false),
        ("a subPath of items", mounting(&items, "login"), false),
        ("an Ingress", ingress, false),
    ] {
        let run = scan(&[], &[external_mail(), user]);
        run.assert_prints("add the key where the Secret is made");
        assert_eq!(run.out.contains("mark it as optional"), is_offered, "{what}");
    }
}

/// Ready Pods may be the old ones of a rollout that is already stuck.
#[test]
fn a_running_workload_is_not_said_to_fail_only_later() {
    let mut running = web(taking("mail", &["login"]));
    running["status"] = json!({"readyReplicas": 1});

    scan(&[], &[external_mail(), running])
        .assert_prints("Some of its Pods still run, but new ones cannot start");
}

#[test]
fn an_instance_takes_the_keys_of_its_defaults() {
    let admin = placed(secret("admin", json!({"user": "CANARY", "password": "CANARY"})), "covenant-system");
    for (reference, expected) in [
        (json!({"name": "admin"}), "error KeyNotMade"),
        (json!({"name": "admin", "usernameKey": "user"}), ""),
    ] {
        let instance = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLInstance",
            "metadata": {"name": "main"}, "spec": {"adminCredentialRef": reference}});
        assert_eq!(found(&[], &[admin.clone(), instance]), expected);
    }
}

#[test]
fn a_key_that_a_change_takes_from_env_from_is_named_in_a_note() {
    let repository = Repository::new("removed-variable");
    let write = |literals: &str| {
        let generator = format!("secretGenerator: [{{name: mail, literals: [{literals}]}}]\n");
        repository.kustomization("web", &generator, &[("web.yaml", &text(&[taking_whole("mail")]))])
    };
    write("LOGIN=CANARY, TOKEN=CANARY, pasted2CANARY=").commit();

    assert_eq!(write("LOGIN=CANARY, PIN=CANARY, TOKEN=CANARY").scan(&BASE).findings, "");
    let run = write("LOGIN=CANARY").run(&["scan", ".", "--base", "HEAD", "--strict"]);
    run.assert_code(0).assert_prints("the change removes the key \"TOKEN\"").assert_stdout_lacks("CANARY");
}
