//! Tests when another Secret is suggested for a missing one.

use serde_json::json;

use crate::manifests::{self, deployment};
use crate::repository::Repository;
use crate::scan::expected;
use crate::scan::objects::{custom, external, found, placed, taking, web, workload};

#[test]
fn short_or_operator_made_names_are_suggested_only_for_a_small_typo() {
    let cluster =
        json!({"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"name": "shop-db"}});
    for (name, expected) in [
        // CloudNativePG makes `shop-db-app` for this Cluster.
        ("shop-db-ap", "warning SimilarSecret"),
        ("shop-db-s3", "note MakerUnknown"),
        ("mial", "warning SimilarSecret"),
        ("main", "note MakerUnknown"),
    ] {
        let objects =
            [cluster.clone(), external("mail", "tls.crt", json!({})), web(taking(name, &["tls.crt"]))];
        assert_eq!(found(&[], &objects), expected, "{name}");
    }
}

#[test]
fn names_that_share_two_scattered_words_are_not_similar() {
    for (made, expected) in [
        ("sso-server-web", "warning SimilarSecret"),
        ("shop-sso-client", "warning SimilarSecret"),
        ("shop-sso-web", "note MakerUnknown"),
    ] {
        let objects = [external(made, "token", json!({})), web(taking("sso-client-web", &["token"]))];
        assert_eq!(found(&[], &objects), expected, "{made}");
    }
}

#[test]
fn a_secret_without_a_maker_gets_a_warning_only_with_evidence() {
    let user = |name, key| placed(web(taking(name, &[key])), "shop");
    let maker = |name, key| placed(external(name, key, json!({})), "shop");
    let hashed = placed(workload("Job", "a", taking("mail-7g2hk9t4bm", &["a"])), "shop");
    let (warning, note) = ("warning SimilarSecret", "note MakerUnknown");

    for (objects, expected) in [
        (vec![user("mail", "tls.crt"), maker("mail-relay-login", "tls.crt")], warning),
        (vec![user("old-smtp-mail", "tls.crt"), maker("mail", "tls.crt")], warning),
        (vec![user("mail", "tls.crt"), maker("other", "tls.crt")], note),
        (vec![user("mail", "token"), maker("other", "token")], note),
        (vec![user("mail-db-secret", "token"), maker("mail-secret-env", "token")], note),
        (vec![user("mail", "a"), maker("mail-7g2hk9t4bm", "a"), hashed], warning),
        (vec![user("mail", "a"), placed(maker("mail", "a"), "other")], warning),
        // Expect no warning, although the Secret is in another namespace. The kind `Operator` may be cluster-scoped, and
        // could then refer to a Secret in any namespace.
        (
            vec![
                placed(custom("Operator", "a", json!({"secretRef": {"name": "mail"}})), "shop"),
                placed(maker("mail", "a"), "other"),
                web(taking("", &[])),
            ],
            note,
        ),
        // No warning: the ExternalSecret has no namespace, so it may end up in the same namespace as the Deployment.
        (vec![user("mail", "a"), external("mail", "a", json!({}))], note),
    ] {
        assert_eq!(found(&[], &objects), expected, "{objects:?}");
    }
}

#[test]
fn another_namespace_is_not_suggested_if_a_maker_has_no_namespace() {
    let repository = Repository::new("unplaced");
    repository.kustomization(
        "web",
        "namespace: shop\n",
        &[("web.yaml", &deployment("web", "mail", "token"))],
    );
    repository.kustomization(
        "other",
        "namespace: other\n",
        &[("mail.yaml", &manifests::external("mail", "token"))],
    );
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret web/web.yaml:10 [web]"));
    repository.kustomization("secrets", "", &[("mail.yaml", &manifests::external("mail", "token"))]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn a_maker_that_another_root_uses_is_not_suggested() {
    let repository = Repository::new("lent");
    let files = [
        ("a.yaml", &*manifests::external("mail-token", "a")),
        ("b.yaml", &deployment("web", "mail-tokens", "a")),
    ];
    repository.kustomization("web", "", &files);
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret web/b.yaml:10 [web]"));
    repository.kustomization("api", "", &[("api.yaml", &deployment("api", "mail-token", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn an_unused_maker_in_another_root_is_suggested() {
    let (repository, namespace) = (Repository::new("spare"), "namespace: shop\n");
    repository.kustomization("secrets", namespace, &[("a.yaml", &manifests::external("mail-token", "a"))]);
    repository.kustomization("web", namespace, &[("b.yaml", &deployment("web", "mail", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "warning SimilarSecret web/b.yaml:10 [web]"));
    repository.kustomization("api", namespace, &[("api.yaml", &deployment("api", "mail-token", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note MakerUnknown"));
}

#[test]
fn a_root_with_a_remote_base_gets_no_suggestion_from_other_roots() {
    let repository = Repository::new("remote-spare");
    let more = "- https://git.example.com/shop//base\nnamespace: hub\n";
    repository.file("README.md", "").commit();
    repository.kustomization("spoke", "namespace: spoke\n", &[("a.yaml", &manifests::external("mail", "a"))]);
    repository.kustomization("hub", more, &[("b.yaml", &deployment("web", "mail", "a"))]);
    assert_eq!(repository.scan(&[]), expected(0, "note NotFollowed; note MakerUnknown"));
    let notes = "note MakerUnknown hub/b.yaml:10 [hub]; note NotFollowed";
    assert_eq!(repository.scan(&["--base", "HEAD"]), expected(0, notes));
}
