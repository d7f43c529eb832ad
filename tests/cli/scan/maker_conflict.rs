//! Tests `MakerConflict`, within one root and across roots.

use serde_json::{Value, json};

use super::expected;
use super::objects::{external, found, scan, secret, taking, tenant, web};
use crate::manifests::{deployment, flux, in_namespace, maker_in_shop, web_in_shop};
use crate::repository::Repository;

#[test]
fn makers_that_replace_all_keys_conflict() {
    let both = || web(taking("db", &["a", "b"]));
    assert_eq!(found(&[], &[writer("a", "Orphan"), writer("b", "Orphan"), both()]), "error MakerConflict");

    let mut objects =
        [secret("db", json!({"uri": "CANARY"})), tenant(Value::Null), web(taking("db", &["uri"]))];
    assert_eq!(found(&[], &objects), "error MakerConflict");
    objects[0]["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "covenant"});
    assert_eq!(found(&[], &objects), "");
}

/// An ExternalSecret that writes `key` into the Secret `db`.
fn writer(key: &str, policy: &str) -> Value {
    external(key, key, json!({"name": "db", "creationPolicy": policy}))
}

#[test]
fn an_external_secret_cannot_merge_into_the_secret_of_another() {
    for (first, effect) in [("Owner", "the operator refuses that"), ("Orphan", "each refresh of")] {
        for second in ["Merge", "CreateOrMerge"] {
            let taking = |keys| [writer("a", first), writer("b", second), web(taking("db", keys))];

            assert_eq!(found(&[], &taking(&["a", "b"])), "error MakerConflict", "{first} {second}");
            assert_eq!(found(&[], &taking(&["a"])), "warning MakerConflict", "{first} {second}");
            scan(&[], &taking(&["a"])).assert_prints(effect).assert_prints("sourceRef.storeRef");
        }
    }
}

#[test]
fn merges_that_keep_all_keys_are_no_conflict() {
    let sealed = json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "db"},
        "spec": {"encryptedData": {"a": format!("AgB{}", "A".repeat(801))}}});
    let mut written_once = writer("a", "Orphan");
    written_once["spec"]["refreshPolicy"] = json!("CreatedOnce");

    for mut objects in [
        vec![secret("db", json!({"c": "CANARY"})), writer("a", "Merge"), writer("b", "Merge")],
        vec![writer("a", "CreateOrMerge"), writer("b", "Merge")],
        vec![writer("a", "CreateOrMerge"), writer("b", "CreateOrMerge")],
        vec![sealed, writer("b", "Merge")],
        vec![written_once, writer("b", "Merge")],
    ] {
        objects.push(web(taking("db", &["a", "b"])));
        assert_eq!(found(&[], &objects), "", "{objects:?}");
    }
}

#[test]
fn a_merge_from_another_root_is_a_warning() {
    let repository = Repository::new("merge-across-roots");
    let merging = maker_in_shop("post", "login")
        .replace("spec: {", "spec: {target: {name: mail, creationPolicy: Merge}, ");
    repository.kustomization(
        "app",
        "",
        &[("web.yaml", &web_in_shop()), ("mail.yaml", &maker_in_shop("mail", "token"))],
    );
    repository.kustomization("post", "", &[("mail.yaml", &merging)]);

    assert_eq!(repository.scan(&[]), expected(0, "warning MakerConflict post/mail.yaml:1 [app]"));
}

#[test]
fn another_secret_name_is_offered_only_for_a_pending_tenant() {
    let objects = [secret("db", json!({"uri": "CANARY"})), tenant(Value::Null)];
    scan(&[], &objects).assert_prints("while the Tenant is still Pending, give it another spec.secretName");
}

#[test]
fn makers_in_two_roots_conflict_only_in_one_cluster() {
    let repository = Repository::new("rivals");
    repository.kustomization(
        "app",
        "",
        &[("web.yaml", &web_in_shop()), ("mail.yaml", &maker_in_shop("mail", "token"))],
    );
    let renamed = maker_in_shop("post", "login").replace("spec: {", "spec: {target: {name: mail}, ");

    for (second, more, is_reported) in [
        (&renamed, "", true),
        (&maker_in_shop("mail", "login"), "", true),
        (&maker_in_shop("mail", "token"), "", false),
        (&renamed, ", kubeConfig: {configMapRef: {name: edge}}", false),
    ] {
        repository.kustomization("post", "", &[("mail.yaml", second)]);
        repository.kustomization(
            "cluster",
            "",
            &[("app.yaml", &flux("app", "app", "")), ("post.yaml", &flux("post", "post", more))],
        );

        let findings = if is_reported { "warning MakerConflict post/mail.yaml:1 [post]" } else { "" };
        assert_eq!(repository.scan(&[]), expected(0, findings), "{second}{more}");
    }
}

/// Folders with equally named workloads count as overlays for different clusters, so their makers do not conflict.
#[test]
fn a_plain_folder_may_deploy_each_overlay_to_its_own_cluster() {
    let repository = Repository::new("rivals-of-plain-folder");
    for (are_overlays, findings) in [(true, ""), (false, "warning MakerConflict two/mail.yaml:1 [two]")] {
        for folder in ["one", "two"] {
            let name = if are_overlays { "web" } else { folder };
            let [web, worker] = [name, &format!("{name}-worker")]
                .map(|it| in_namespace("shop", &deployment(it, "mail", folder)));
            repository.kustomization(
                folder,
                "",
                &[
                    ("web.yaml", &web),
                    ("worker.yaml", &worker),
                    ("mail.yaml", &maker_in_shop("mail", folder)),
                ],
            );
            repository.file(&format!("cluster/{folder}.yaml"), &flux(folder, folder, ""));
        }

        assert_eq!(repository.scan(&[]), expected(0, findings));
    }
}
