//! Tests that makers are read as their operators read them.

use super::scan_file;
use crate::manifests::{deployment, with_target};
use crate::repository::Repository;

/// Reflector copies an annotated Secret to other namespaces, here from `platform` to the Deployment's.
#[test]
fn only_the_annotations_that_reach_a_secret_copy_it() {
    let copied = "annotations: {reflector.v1.k8s.emberstack.com/reflection-auto-enabled: 'true'}";
    let sealed = |template: &str| {
        format!(
            "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {{name: mail}}\n\
             spec: {{encryptedData: {{token: AAEA}}, template: {{metadata: {{{template}}}}}}}"
        )
    };

    for (maker, code) in [
        (sealed(""), 1),
        (sealed(copied), 0),
        (with_target("{template: {type: Opaque}}"), 1),
        (with_target(&format!("{{template: {{metadata: {{{copied}}}}}}}")), 0),
        // Only an ExternalSecret without a template passes its own annotations on to the Secret.
        (with_target("{}"), 0),
    ] {
        let maker = maker.replace("{name: mail}", &format!("{{name: mail, namespace: platform, {copied}}}"));
        assert_eq!(
            scan_file("copied", &[&deployment("web", "mail", "token"), &maker], &["--complete"]).code,
            code,
            "{maker}"
        );
    }
}

#[test]
fn an_orphaning_external_secret_replaces_the_data() {
    let plain = "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\nstringData: {user: CANARY-q8Zr2}";
    let web = deployment("web", "mail", "user");
    for (policy, code) in [("Orphan", 1), ("Merge", 0)] {
        let maker = with_target(&format!("{{creationPolicy: {policy}}}"));
        assert_eq!(scan_file("orphan", &[&web, plain, &maker], &[]).code, code, "{policy}");
    }
}

#[test]
fn an_ingress_makes_its_tls_secret_only_if_tls_acme_is_true() {
    for (value, code) in [("true", 0), ("false", 1)] {
        let ingress = format!(
            "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {{name: web, annotations: {{kubernetes.io/tls-acme: '{value}'}}}}\n\
             spec: {{tls: [{{hosts: [shop.example.com], secretName: web}}]}}"
        );
        assert_eq!(
            scan_file("tls-acme", &[&deployment("web", "web", "tls.crt"), &ingress], &["--complete"]).code,
            code
        );
    }
}

#[test]
fn a_listener_set_inherits_the_issuer_of_its_gateway() {
    let repository = Repository::new("listener-set");
    let head = "apiVersion: gateway.networking.k8s.io/v1\nkind:";
    let set = format!(
        "{head} ListenerSet\nmetadata: {{name: web, namespace: shop}}\nspec:\n  parentRef: {{name: edge, namespace: edge}}\n  \
         listeners: [{{hostname: shop.example.com, tls: {{certificateRefs: [{{name: web-tls}}]}}}}]\n"
    );

    for (annotations, result) in [("", "NoMaker"), ("cert-manager.io/cluster-issuer: public", "Ok")] {
        let gateway = format!(
            "{head} Gateway\nmetadata: {{name: edge, namespace: edge, annotations: {{{annotations}}}}}\n"
        );
        repository.file("web/set.yaml", &set).file("edge/gateway.yaml", &gateway);

        for paths in
            [["web", "edge"], ["web/set.yaml", "edge/gateway.yaml"], ["edge/gateway.yaml", "web/set.yaml"]]
        {
            let report = repository.run(&["scan", paths[0], paths[1], "-o", "json"]).json();
            assert_eq!(report["secrets"][0]["result"], result, "{paths:?}");
        }
    }
}

#[test]
fn a_replica_cluster_makes_no_login_for_applications() {
    let repository = Repository::new("replica");
    repository.file("web.yaml", &deployment("web", "db-app", "password"));
    for (is_replica, code) in [(false, 0), (true, 1)] {
        let cluster = format!(
            "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {{name: db}}\nspec: {{replica: {{enabled: {is_replica}}}}}\n"
        );
        assert_eq!(repository.file("db.yaml", &cluster).scan(&["--complete"]).code, code);
    }
}

#[test]
fn an_infisical_static_secret_makes_those_of_its_targets_that_are_secrets() {
    let maker = "apiVersion: secrets.infisical.com/v1beta1\nkind: InfisicalStaticSecret\nmetadata: {name: sync}\n\
        spec:\n  infisicalAuthRef: {name: login, namespace: infisical}\n  targets:\n  \
        - {kind: Secret, name: mail, namespace: default, creationPolicy: Owner}\n  \
        - {kind: Secret, name: db}\n  \
        - {kind: Secret, name: queue, namespace: platform}\n  \
        - {kind: ConfigMap, name: settings, namespace: default}";

    for (secret, code) in [("mail", 0), ("db", 0), ("queue", 1), ("settings", 1), ("sync", 1)] {
        let web = deployment("web", secret, "token");
        assert_eq!(scan_file("infisical", &[&web, maker], &["--complete"]).code, code, "{secret}");
    }
}

/// The result of a Secret, from which a Deployment takes `key`.
fn result(maker: &str, secret: &str, key: &str) -> String {
    let repository = Repository::without_git("predicted");
    repository.file("maker.yaml", maker).file("web.yaml", &deployment("web", secret, key));
    let report = repository.run(&["scan", ".", "-o", "json"]).json();
    report["secrets"][0]["result"].as_str().unwrap().to_owned()
}

#[test]
fn the_keys_of_a_crunchy_user_depend_on_its_databases_and_the_pooler() {
    const USERS: &str = "users: [{name: db}, {name: shop, databases: [shop]}]";
    let pooled = &format!("{USERS}, proxy: {{pgBouncer: {{}}}}");

    for (spec, user, key, expected) in [
        ("", "db", "uri", "Ok"),
        (USERS, "db", "password", "Ok"),
        (USERS, "db", "uri", "KeysUnknown"),
        (USERS, "shop", "jdbc-uri", "Ok"),
        (USERS, "shop", "pgbouncer-host", "KeysUnknown"),
        (pooled, "db", "pgbouncer-host", "Ok"),
        (pooled, "db", "pgbouncer-uri", "KeysUnknown"),
        (pooled, "shop", "pgbouncer-uri", "Ok"),
    ] {
        let cluster = format!(
            "apiVersion: postgres-operator.crunchydata.com/v1\nkind: PostgresCluster\nmetadata: {{name: db}}\nspec: {{{spec}}}\n"
        );
        assert_eq!(result(&cluster, &format!("db-pguser-{user}"), key), expected, "{spec} {user} {key}");
    }
}

#[test]
fn zalandos_operator_makes_a_secret_for_each_user_that_logs_in() {
    for (spec, user, is_made) in [
        ("preparedDatabases: {shop: {}}", "shop-owner-user", false),
        ("preparedDatabases: {shop: {defaultUsers: true}}", "shop-owner-user", true),
        ("preparedDatabases: {shop: {defaultUsers: true}}", "shop-data-owner-user", false),
        ("preparedDatabases: {shop: {schemas: {a: {defaultUsers: true}}}}", "shop-a-reader-user", true),
        ("preparedDatabases: {shop: {schemas: {a: {defaultUsers: true}}}}", "shop-reader-user", false),
        (
            "preparedDatabases: {shop: {schemas: {a: {defaultUsers: true, defaultRoles: false}}}}",
            "shop-a-reader-user",
            false,
        ),
        ("", "pooler", false),
        ("enableConnectionPooler: true", "pooler", true),
        ("enableReplicaConnectionPooler: true", "pooler", true),
        ("connectionPooler: {user: bouncer}", "bouncer", true),
        ("connectionPooler: {}, enableConnectionPooler: false", "pooler", false),
        ("users: {shop: [createdb]}", "shop", true),
        ("users: {shop: [NOLOGIN]}", "shop", false),
    ] {
        let cluster = format!(
            "apiVersion: acid.zalan.do/v1\nkind: postgresql\nmetadata: {{name: db}}\nspec: {{{spec}}}\n"
        );
        let secret = format!("{user}.db.credentials.postgresql.acid.zalan.do");
        assert_eq!(result(&cluster, &secret, "password") == "Ok", is_made, "{spec} {user}");
    }
}

#[test]
fn a_login_of_cloud_native_pg_has_uris_with_the_full_host_name() {
    let cluster = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: db}\n";
    assert_eq!(["fqdn-uri", "fqdn-jdbc-uri"].map(|key| result(cluster, "db-app", key)), ["Ok"; 2]);
}

#[test]
fn an_infisical_target_has_its_own_annotations_or_else_those_of_the_object() {
    const COPIED: &str = "annotations: {reflector.v1.k8s.emberstack.com/reflection-auto-enabled: 'true'}";
    let metadata = &format!("metadata: {{{COPIED}}}");

    for (own, target, code) in [("", "", 1), (COPIED, "", 0), ("", metadata, 0), (COPIED, "metadata: {}", 1)]
    {
        let maker = format!(
            "apiVersion: secrets.infisical.com/v1beta1\nkind: InfisicalStaticSecret\nmetadata: {{name: sync, {own}}}\n\
             spec: {{targets: [{{kind: Secret, name: mail, namespace: platform, {target}}}]}}"
        );
        let found =
            scan_file("infisical-copy", &[&deployment("web", "mail", "token"), &maker], &["--complete"]);
        assert_eq!(found.code, code, "{maker}");
    }
}

#[test]
fn a_type_is_enough_for_mittwalds_generator_to_add_keys() {
    for (type_, expected) in
        [("basic-auth", "KeysUnknown"), ("ssh-keypair", "KeysUnknown"), ("string", "Error")]
    {
        let secret = format!(
            "apiVersion: v1\nkind: Secret\nstringData: {{host: smtp}}\n\
             metadata: {{name: mail, annotations: {{secret-generator.v1.mittwald.de/type: {type_}}}}}\n"
        );
        assert_eq!(result(&secret, "mail", "password"), expected, "{type_}");
    }
}
