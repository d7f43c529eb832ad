//! Tests which Secrets each kind creates, and which keys a Secret gets when several objects write it.

use serde_json::json;

use super::*;

fn object(api_version: &str, kind: &str, mut rest: Value) -> Value {
    rest["apiVersion"] = json!(api_version);
    rest["kind"] = json!(kind);
    rest["metadata"]["name"] = json!("web");
    rest
}

fn external(spec: Value) -> Value {
    object("external-secrets.io/v1", "ExternalSecret", json!({"spec": spec}))
}

fn makers(objects: &[Value]) -> Makers {
    let mut makers = Makers::default();
    for (id, object) in objects.iter().enumerate() {
        let reference = ObjectRef::new(object, "shop", id);
        makers.insert(&reference, Maker::of_object(object, &reference));
    }
    makers
}

/// The predicted keys of a Secret, joined by spaces. Returns `-` if no object writes it, and `?` if its keys are unknown.
fn keys(objects: &[Value], namespace: &str, name: &str) -> String {
    let makers = makers(objects);
    let makers = makers.of_secret(namespace, name);
    let (makers, _) = overrule(makers);
    match combine(&makers, |_| None).exact_keys().filter(|_| any_creates(&makers)) {
        Some(keys) => Vec::from_iter(keys.clone()).join(" "),
        None if makers.is_empty() => "-".to_owned(),
        None => "?".to_owned(),
    }
}

#[test]
fn each_kind_makes_its_secret() {
    let annotated = |key: &str, value: &str| json!({"annotations": {key: value}});
    let secret = |rest| object("v1", "Secret", rest);
    let certificate = |spec| object("cert-manager.io/v1", "Certificate", json!({"spec": spec}));
    let ingress = |metadata| {
        let spec = json!({"tls": [{"secretName": "tls", "hosts": ["a.example.com"]}]});
        object("networking.k8s.io/v1", "Ingress", json!({"metadata": metadata, "spec": spec}))
    };
    let data = || json!([{"secretKey": "a"}]);
    let serving = annotated("service.beta.openshift.io/serving-cert-secret-name", "tls");
    let generated = annotated("secret-generator.v1.mittwald.de/autogenerate", "b");
    let stores = json!({"secretName": "tls", "keystores": {"pkcs12": {"create": true}},
        "additionalOutputFormats": [{"type": "DER"}]});

    for (object, name, expected) in [
        (secret(json!({"data": {"a": "ENC[x]"}, "stringData": {"b": ""}, "sops": {}})), "web", "a b"),
        (secret(json!({})), "web", "?"),
        (secret(json!({"type": "kubernetes.io/service-account-token", "data": {"a": ""}})), "web", "?"),
        (secret(json!({"metadata": generated, "data": {"a": ""}})), "web", "?"),
        (
            object("bitnami.com/v1", "SealedSecret", json!({"spec": {"encryptedData": {"a": "x"}}})),
            "web",
            "a",
        ),
        (external(json!({"data": data(), "target": {"name": "other"}})), "other", "a"),
        (external(json!({"data": data(), "target": {"name": "other"}})), "web", "-"),
        (external(json!({"data": data(), "target": {"creationPolicy": "Merge"}})), "web", "?"),
        (external(json!({"data": data(), "target": {"creationPolicy": "None"}})), "web", "-"),
        (external(json!({"data": data(), "target": {"manifest": {"kind": "ConfigMap"}}})), "web", "-"),
        (certificate(json!({"secretName": "tls"})), "tls", "ca.crt tls.crt tls.key"),
        (certificate(stores), "tls", "ca.crt key.der keystore.p12 tls.crt tls.key truststore.p12"),
        (ingress(annotated("cert-manager.io/cluster-issuer", "acme")), "tls", "?"),
        (ingress(json!({})), "tls", "-"),
        (object("v1", "Service", json!({"metadata": serving})), "tls", "?"),
        (object("postgresql.cnpg.io/v1", "Cluster", json!({})), "web-app", "?"),
        (object("cluster.x-k8s.io/v1", "Cluster", json!({})), "web-app", "-"),
    ] {
        assert_eq!(keys(std::slice::from_ref(&object), "shop", name), expected, "{object}");
        assert_eq!(keys(&[object], "other", name), "-");
    }
}

#[test]
fn operators_make_the_secrets_that_their_specs_ask_for() {
    let cnpg = ("postgresql.cnpg.io/v1", "Cluster");
    let crunchy = ("postgres-operator.crunchydata.com/v1beta1", "PostgresCluster");
    let vault = ("ricoberger.de/v1alpha1", "VaultSecret");

    for ((api_version, kind), spec, name, expected) in [
        (cnpg, json!({}), "web-superuser", "-"),
        (cnpg, json!({"enableSuperuserAccess": true}), "web-superuser", "?"),
        (crunchy, json!({}), "web-pguser-web", "?"),
        (crunchy, json!({"users": [{"name": "app"}]}), "web-pguser-web", "-"),
        (
            ("acid.zalan.do/v1", "postgresql"),
            json!({"users": {"a_b": []}}),
            "a-b.web.credentials.postgresql.acid.zalan.do",
            "?",
        ),
        (vault, json!({"keys": ["a"], "templates": {"b": ""}}), "web", "b"),
        (vault, json!({}), "web", "?"),
        (("kafka.strimzi.io/v1beta2", "Kafka"), json!({}), "web-cluster-ca-cert", "?"),
        (("access.strimzi.io/v1alpha1", "KafkaAccess"), json!({"secretName": "bus"}), "web", "-"),
        (("kubernetes-client.io/v1", "ExternalSecret"), json!({}), "web", "?"),
        (("talos.dev/v1alpha1", "ServiceAccount"), json!({}), "web", "?"),
    ] {
        let object = object(api_version, kind, json!({"spec": spec}));
        assert_eq!(keys(std::slice::from_ref(&object), "shop", name), expected, "{object}");
    }
}

#[test]
fn cert_manager_skips_the_listeners_that_it_is_told_to_ignore() {
    let listener = |name: &str, secret: &str| json!({"name": name, "hostname": "a.example.com", "tls": {"certificateRefs": [{"name": secret}]}});
    let listeners = [listener("own", "own"), listener("public", "shared"), listener("second", "shared")];

    for (ignored, expected) in [
        ("", ["?", "?"]),
        ("own", ["-", "?"]),
        ("owner,pub", ["?", "?"]),
        ("public,own", ["-", "?"]),
        ("public, second", ["?", "-"]),
    ] {
        let annotations =
            json!({"cert-manager.io/issuer": "acme", "cert-manager.io/ignore-tls-listeners": ignored});
        let fields = json!({"metadata": {"annotations": annotations}, "spec": {"listeners": listeners}});

        for kind in ["Gateway", "ListenerSet"] {
            let objects = [object("gateway.networking.k8s.io/v1", kind, fields.clone())];
            assert_eq!(
                ["own", "shared"].map(|name| keys(&objects, "shop", name)),
                expected,
                "{kind} {ignored}"
            );
        }
    }
}

#[test]
fn a_tenant_of_an_existing_database_may_make_its_secret_whatever_the_instance() {
    let spec = json!({"spec": {"databaseRef": {"name": "legacy"}}});
    let tenant = [object("database.ayatori.ddupan.top/v1alpha1", "PostgreSQLTenant", spec)];
    assert_eq!(keys(&tenant, "shop", "main-web-postgresql"), "?");
    assert_eq!(keys(&tenant, "shop", "main-other-postgresql"), "-");
}

#[test]
fn copies_appear_in_other_namespaces() {
    let secret = |enabled: &str| {
        let annotations = json!({"reflector.v1.k8s.emberstack.com/reflection-auto-enabled": enabled});
        [object("v1", "Secret", json!({"metadata": {"annotations": annotations}, "data": {"a": ""}}))]
    };
    assert_eq!(keys(&secret("true"), "shop", "web"), "a");
    assert_eq!(keys(&secret("true"), "other", "web"), "?");
    assert_eq!(keys(&secret("false"), "other", "web"), "-");
}

#[test]
fn keys_combine_only_when_merged_and_the_last_definition_wins() {
    let secret = object("v1", "Secret", json!({"data": {"a": ""}}));
    let listed = external(json!({"data": [{"secretKey": "b"}]}));
    let open = external(json!({"dataFrom": [{}]}));
    let moved = external(json!({"dataFrom": [{}], "target": {"name": "other"}}));
    let merging = external(json!({"data": [{"secretKey": "b"}], "target": {"creationPolicy": "Merge"}}));
    let sealed =
        object("bitnami.com/v1alpha1", "SealedSecret", json!({"spec": {"encryptedData": {"c": "x"}}}));
    assert_eq!(keys(&[secret.clone(), merging], "shop", "web"), "a b");
    assert_eq!(keys(&[secret.clone(), listed.clone()], "shop", "web"), "b");
    assert_eq!(keys(&[secret.clone(), sealed], "shop", "web"), "a");
    assert_eq!(keys(&[secret.clone(), listed.clone(), open], "shop", "web"), "?");
    assert_eq!(keys(&[secret, listed, moved], "shop", "web"), "a");
}

#[test]
fn a_star_matches_any_text() {
    for (pattern, name, expected) in [
        ("web", "web", true),
        ("web", "web-1", false),
        ("token-*", "token-", true),
        ("token-*", "a-token-b", false),
        ("*-tls", "web-tls", true),
        ("a*b*c", "a-c-b-c", true),
        ("ab*ba", "aba", false),
        ("*", "", true),
    ] {
        assert_eq!(matches(pattern, name), expected, "{pattern} {name}");
    }
}
