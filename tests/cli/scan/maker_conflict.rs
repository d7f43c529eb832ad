//! Tests `MakerConflict`, within one root and across roots.

use serde_json::{Value, json};

use super::expected;
use super::objects::{external, found, secret, taking, tenant, web};
use crate::manifests::{deployment, flux, in_namespace, maker_in_shop, web_in_shop};
use crate::repository::Repository;

#[test]
fn makers_that_replace_all_keys_conflict() {
    let writer = |key, policy| external(key, key, json!({"name": "db", "creationPolicy": policy}));
    let both = || web(taking("db", &["a", "b"]));
    assert_eq!(found(&[], &[writer("a", "Orphan"), writer("b", "Orphan"), both()]), "error MakerConflict");
    assert_eq!(found(&[], &[writer("a", "Orphan"), writer("b", "Merge"), both()]), "");

    let mut objects =
        [secret("db", json!({"uri": "CANARY"})), tenant(Value::Null), web(taking("db", &["uri"]))];
    assert_eq!(found(&[], &objects), "error MakerConflict");
    objects[0]["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "covenant"});
    assert_eq!(found(&[], &objects), "");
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
