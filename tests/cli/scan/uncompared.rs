//! Tests that a Secret is "fine" only as far as it was compared.

use serde_json::{Value, json};

use super::objects::{external_mail, found, placed, scan, secret, taking, tenant, web};
use crate::manifests::{deployment, external, flux};
use crate::repository::Repository;

/// The result of the only Secret in use.
fn result(flags: &[&str], objects: &[Value]) -> String {
    let report = scan(&[flags, &["-o", "json"]].concat(), objects).json();
    assert_eq!(report["summary"]["secrets"], 1, "{report}");
    report["secrets"][0]["result"].as_str().unwrap().to_owned()
}

fn object(api_version: &str, kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn certificate() -> Value {
    let spec = json!({"secretName": "tls", "issuerRef": {"name": "main", "kind": "ClusterIssuer"}});
    object("cert-manager.io/v1", "Certificate", "tls", spec)
}

fn issuer(spec: Value) -> Value {
    object("cert-manager.io/v1", "ClusterIssuer", "main", spec)
}

fn pulling(secret: &str) -> Value {
    web(json!({"containers": [{"name": "app"}], "imagePullSecrets": [{"name": secret}]}))
}

#[test]
fn a_copy_counts_only_in_the_namespaces_that_get_it() {
    let reflector = |list: &str, namespaces: &str| {
        json!({"reflector.v1.k8s.emberstack.com/reflection-auto-enabled": "true",
            format!("reflector.v1.k8s.emberstack.com/reflection-{list}-namespaces"): namespaces})
    };
    let replicator = |name: &str, value: &str| json!({format!("replicator.v1.mittwald.de/{name}"): value});

    for (annotations, expected) in [
        (reflector("auto", "blog"), "NoMaker"),
        (reflector("allowed", "blog"), "NoMaker"),
        (reflector("auto", "blog, mail"), "Ok"),
        (reflector("auto", ""), "Ok"),
        (reflector("auto", "m.*"), "MakerPresumed"),
        (replicator("replicate-to", "blog"), "NoMaker"),
        (replicator("replicate-to", "mail,team-.*"), "Ok"),
        (replicator("replicate-to-matching", "team=a"), "MakerPresumed"),
    ] {
        let mut original = placed(secret("mail", json!({"token": "CANARY"})), "keys");
        original["metadata"]["annotations"] = annotations.clone();
        let objects = [original, placed(web(taking("mail", &["token"])), "mail")];

        let report = scan(&["-o", "json"], &objects).json();
        let references = &report["summary"]["references"];
        let field = match expected {
            "NoMaker" => "noMaker",
            "Ok" => "evaluated",
            _ => "makerPresumed",
        };
        assert_eq!(references[field], 1, "{annotations}: {report}");
        assert_eq!(scan(&["--complete"], &objects).code, i32::from(expected == "NoMaker"), "{annotations}");
    }
}

#[test]
fn a_cluster_external_secret_counts_only_in_its_namespaces() {
    let user = placed(super::objects::taking_whole("mail"), "mail");
    for (spec, expected) in [
        (json!({"namespaces": ["blog"]}), "NoMaker"),
        (json!({"namespaces": ["mail"]}), "Ok"),
        (json!({"namespaceSelectors": [{}]}), "Ok"),
        (
            json!({"namespaces": ["blog"], "namespaceSelectors": [{"matchLabels": {"a": "b"}}]}),
            "MakerPresumed",
        ),
    ] {
        let maker = object("external-secrets.io/v1", "ClusterExternalSecret", "mail", spec.clone());
        assert_eq!(result(&[], &[maker, user.clone()]), expected, "{spec}");
    }
}

#[test]
fn a_key_that_its_maker_may_leave_out_is_unknown() {
    let takes_ca = web(taking("tls", &["ca.crt"]));
    assert_eq!(result(&[], &[certificate(), takes_ca.clone()]), "KeysUnknown");
    assert_eq!(result(&[], &[certificate(), issuer(json!({"selfSigned": {}})), takes_ca]), "Ok");
    assert_eq!(result(&[], &[certificate(), web(taking("tls", &["tls.crt"]))]), "Ok");

    let of_tenant = |key| [tenant(Value::Null), web(taking("db", &[key]))];
    assert_eq!(result(&[], &of_tenant("ca.crt")), "KeysUnknown");
    assert_eq!(result(&["--made-elsewhere", "db:ca.crt"], &of_tenant("ca.crt")), "Ok");
    assert_eq!(result(&[], &of_tenant("password")), "Ok");
}

#[test]
fn the_issuer_of_a_certificate_may_be_in_another_root() {
    let repository = Repository::new("foreign-issuer");
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "tls", "ca.crt"))]);
    repository.kustomization("tls", "", &[("tls.yaml", &certificate().to_string())]);
    let result = || repository.run(&["scan", ".", "-o", "json"]).json()["secrets"][0]["result"].clone();
    assert_eq!(result(), "KeysUnknown");

    repository.kustomization("ca", "", &[("ca.yaml", &issuer(json!({"selfSigned": {}})).to_string())]);
    assert_eq!(result(), "Ok");
}

#[test]
fn a_pull_secret_is_fine_only_if_its_type_is_known() {
    assert_eq!(found(&[], &[tenant(Value::Null), pulling("db")]), "error PullSecretIgnored");
    let item = object("onepassword.com/v1", "OnePasswordItem", "registry", json!({}));
    assert_eq!(result(&[], &[item, pulling("registry")]), "KeysUnknown");
    assert_eq!(result(&["--made-elsewhere", "registry"], &[pulling("registry")]), "Ok");
}

#[test]
fn the_secret_of_a_cluster_issuer_is_presumed_outside_cert_manager() {
    for (namespace, expected) in [("cert-manager", "Ok"), ("shop", "MakerPresumed")] {
        let objects = [issuer(json!({"ca": {"secretName": "mail"}})), placed(external_mail(), namespace)];
        assert_eq!(result(&[], &objects), expected);
    }
}

#[test]
fn a_sub_path_must_be_a_file_of_its_volume() {
    let mounting = |sub_path: &str, mut volume: Value| {
        volume["name"] = json!("v");
        let mount = json!({"name": "v", "mountPath": "/etc/file", "subPath": sub_path});
        web(json!({"containers": [{"name": "app", "volumeMounts": [mount]}], "volumes": [volume]}))
    };
    let items = json!({"secret": {"secretName": "mail", "items": [{"key": "token", "path": "smtp/login"}]}});
    let projected = |other: Value| json!({"projected": {"sources": [{"secret": {"name": "mail"}}, other]}});
    let token = json!({"serviceAccountToken": {"path": "account"}});

    for (sub_path, volume, expected) in [
        ("token", items.clone(), "warning SubPathNotFound"),
        ("smtp", items.clone(), ""),
        ("..data/smtp/login", items, ""),
        ("login", projected(token.clone()), "warning SubPathNotFound"),
        ("token", projected(token.clone()), ""),
        ("account", projected(token.clone()), ""),
        ("login", projected(json!({"configMap": {"name": "settings"}})), ""),
    ] {
        assert_eq!(found(&[], &[external_mail(), mounting(sub_path, volume)]), expected, "{sub_path}");
    }

    let item = object("onepassword.com/v1", "OnePasswordItem", "mail", json!({}));
    assert_eq!(result(&[], &[item, mounting("login", projected(token))]), "KeysUnknown");
}

#[test]
fn a_secret_provider_class_needs_a_container_that_mounts_it() {
    let spec = json!({"secretObjects": [{"secretName": "mail", "data": [{"key": "token"}]}]});
    let class = object("secrets-store.csi.x-k8s.io/v1", "SecretProviderClass", "vault", spec);
    let mut pod = taking("mail", &["token"]);
    pod["volumes"] = json!([{"name": "v", "csi": {"volumeAttributes": {"secretProviderClass": "vault"}}}]);
    assert_eq!(found(&[], &[class.clone(), web(pod.clone())]), "warning MakerLeftOut");

    pod["containers"][0]["volumeMounts"] = json!([{"name": "v", "mountPath": "/v"}]);
    assert_eq!(found(&[], &[class, web(pod)]), "");
}

#[test]
fn a_declared_key_does_not_count_beside_an_owner_that_removes_it() {
    let declared = ["--made-elsewhere", "mail:login"];
    let user = web(taking("mail", &["login"]));
    assert_eq!(found(&declared, &[external_mail(), user.clone()]), "error KeyNotMade");
    assert_eq!(found(&declared, &[secret("mail", json!({"token": "CANARY"})), user]), "");

    let repository = Repository::new("declared-beside-owner");
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", "login"))]);
    for (cluster, key) in [("test", "login"), ("live", "token")] {
        let keys = format!("keys/{cluster}");
        repository.kustomization(&keys, "", &[("mail.yaml", &external("mail", key))]);
        let parts = [("web.yaml", &*flux("web", "web", "")), ("keys.yaml", &*flux("keys", &keys, ""))];
        repository.kustomization(&format!("clusters/{cluster}"), "", &parts);
    }
    assert_eq!(repository.scan(&declared).code, 1);
}
