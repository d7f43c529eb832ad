//! Tests the detection of Secret references, with field names from real CRDs and Helm charts.

use serde_json::json;

use super::*;

/// Searches an object with this spec, and formats the result: `GRADE NAMESPACE/NAME KEY…` for each reference, then `makes
/// NAMESPACE/NAME` for each Secret that it creates.
fn mentions(api_version: &str, kind: &str, spec: Value) -> String {
    let object = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "web"}, "spec": spec});
    let found = Mentions::of_object(&object, &ObjectRef::new(&object, "shop", 0));
    let references = found.references.iter().map(|it| {
        let paths = it.keys.iter().map(|(_, path)| path).chain([&it.path]);
        assert!(paths.clone().all(|path| object.pointer(path).is_some()), "{:?}", paths.collect::<Vec<_>>());
        let keys: Vec<_> = it.keys.iter().map(|(key, _)| format!(" {key}")).collect();
        format!("{:?} {}/{}{}", it.confidence, it.secret.namespace, it.secret.name, keys.concat())
    });
    let outputs =
        found.outputs.iter().map(Maker::slot).map(|it| format!("makes {}/{}", it.namespace, it.name));
    references.chain(outputs).collect::<Vec<_>>().join(", ")
}

fn assert_all(cases: &[(Value, &str)]) {
    for (spec, expected) in cases {
        assert_eq!(mentions("example.com/v1", "App", spec.clone()), *expected, "{spec}");
    }
}

#[test]
fn sure_references_have_their_keys_and_namespace() {
    assert_all(&[
        (json!({"secretRef": {"name": "a", "namespace": "b"}}), "Sure b/a"),
        (json!({"api_key-secret": {"name": "a", "key": "k"}}), "Sure shop/a k"),
        (json!({"secrets": [{"name": "a"}]}), "Sure shop/a"),
        (json!({"basicAuth": {"password": {"name": "a", "key": "k"}}}), "Sure shop/a k"),
        (json!({"valuesFrom": [{"kind": "Secret", "name": "a"}]}), "Sure shop/a values.yaml"),
        (json!({"valuesFrom": [{"kind": "Secret", "name": "a", "valuesKey": "k"}]}), "Sure shop/a k"),
        (json!({"config": {"type": "secret", "name": "a", "items": [{"key": "k"}]}}), "Sure shop/a k"),
        (json!({"tls": {"secretName": "a", "secretKey": "k"}}), "Sure shop/a k"),
        (json!({"tls": {"secretName": "a", "secretKey": "k", "port": 1}}), "Sure shop/a"),
        (json!({"extraSecrets": [{"name": "volume", "secretName": "a"}]}), "Sure shop/a"),
        (json!({"imagePullSecrets": ["a", {"name": "b"}]}), "Sure shop/a, Sure shop/b"),
        (json!({"existingSecret": "a", "secretKeys": {"admin": "k"}}), "Sure shop/a k"),
        (json!({"existingSecret": "a", "existingSecretUserKey": "k"}), "Sure shop/a k"),
        (
            json!({"existingSecret": "a", "passwordKey": "k", "tlsSecretName": "b"}),
            "Sure shop/a, Sure shop/b",
        ),
        (json!({"x.io/node-secret-name": "a", "x.io/node-secret-namespace": "b"}), "Sure b/a"),
        (json!({"secretRef": {"name": "a", "namespace": "${NAMESPACE}"}}), "Sure */a"),
    ]);
}

#[test]
fn fields_that_may_hold_something_else_are_weak() {
    assert_all(&[
        (json!({"clientSecret": "a"}), "Weak shop/a"),
        (json!({"secretName": "a"}), "Weak shop/a"),
        (json!({"tls": {"secretName": "a", "create": true}}), "Weak shop/a"),
        (json!({"secret": {"name": "a", "data": {}}}), "Weak shop/a"),
        (json!({"vault": {"secrets": [{"name": "a"}]}}), "Weak shop/a"),
        (json!({"certificate": {"name": "a"}}), "Weak shop/a"),
        (json!({"ca": {"name": "a", "key": "k"}}), "SecretOrConfigMap shop/a k"),
    ]);
}

#[test]
fn similar_fields_are_not_references() {
    let reference = json!({"secretRef": {"name": "a"}});
    assert_all(&[
        (json!({"secretStoreRef": {"name": "a"}}), ""),
        (json!({"secretRef": {"kind": "ConfigMap", "name": "a"}}), ""),
        (json!({"secrets": [{"name": "a", "value": "b"}]}), ""),
        (json!({"configMapKeyRef": {"name": "a", "key": "k"}}), ""),
        (json!({"configMaps": [{"name": "a", "key": "k"}]}), ""),
        (json!({"env": {"SECRET_NAME": "a"}}), ""),
        (json!({"azureKeyVault": {"secretName": "a"}}), ""),
        (json!({"oidc": {"enabled": false, "secretRef": {"name": "a"}}}), ""),
        (json!({"tls": {"mode": "Passthrough", "certificateRefs": [{"name": "a"}]}}), ""),
        (json!({"patches": [reference], "podLabels": {"secretName": "a"}}), ""),
        (json!({"restic": {"repository": "a"}}), ""),
    ]);

    assert_eq!(mentions("kyverno.io/v1", "Policy", reference), "");
    let backup = json!({"restic": {"repository": "a"}});
    assert_eq!(mentions("volsync.backube/v1alpha1", "ReplicationSource", backup), "Sure shop/a");
}

#[test]
fn outputs_are_makers() {
    let annotations = json!({"cert-manager.io/issuer": "acme"});
    assert_all(&[
        (json!({"writeConnectionSecretToRef": {"name": "a", "namespace": "b"}}), "makes b/a"),
        (json!({"writeConnectionSecretsToNamespace": "b"}), ""),
        (json!({"managedSecretReference": {"secretName": "a", "secretNamespace": "b"}}), "makes b/a"),
        (json!({"acme": {"privateKeySecretRef": {"name": "a"}}}), "makes shop/a"),
        (
            json!({"template": {"metadata": {"annotations": annotations}, "spec": {"tls": [{"secretName": "a"}]}}}),
            "Sure shop/a, makes shop/a",
        ),
        (json!({"privateKeySecretRef": {"name": "a"}}), "Sure shop/a"),
        (json!({"operatorSpec": {"secrets": {"primary": {"name": "a", "key": "k"}}}}), "makes shop/a"),
        (json!({"passwordSecretKeyRef": {"name": "a", "key": "k", "generate": true}}), "makes shop/a"),
        (
            json!({"ingress": {"annotations": annotations, "tls": [{"secretName": "a"}]}}),
            "Sure shop/a, makes shop/a",
        ),
    ]);
}

#[test]
fn helm_values_belong_to_the_release() {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "{{ .Release.Name }}-b"}});
    let values = json!({"envFromSecret": "{{ .Release.Name }}-a", "extraObjects": [secret]});
    let spec =
        json!({"targetNamespace": "prod", "values": values, "valuesFrom": [{"kind": "Secret", "name": "c"}]});
    assert_eq!(
        mentions("helm.toolkit.fluxcd.io/v2", "HelmRelease", spec),
        "MaybeUnused prod/prod-web-a, Sure shop/c values.yaml, makes prod/prod-web-b"
    );
}

#[test]
fn deep_nesting_does_not_overflow_the_stack() {
    let mut spec = json!({"secretRef": {"name": "deep"}});
    for level in 0..100_000 {
        spec = if level % 2 == 0 { Value::Array(vec![spec]) } else { Value::from_iter([("a", spec)]) };
    }
    let mut object = Value::from_iter([("spec", spec), ("secretRef", json!({"name": "a"}))]);
    let found = Mentions::of_object(&object, &ObjectRef::default());
    assert_eq!(found.references.len(), 1);
    // Take the value apart level by level, because dropping it at once would overflow the stack.
    object = object["spec"].take();
    while let Some(inner) = object.pointer_mut("/a/0") {
        object = inner.take();
    }
}

#[test]
fn a_schema_tells_whether_a_kind_can_refer_to_a_secret() {
    let text = json!({"type": "string"});
    for (spec, expected) in [
        (json!({"properties": {"host": text, "issuerRef": {"properties": {"name": text}}}}), false),
        (json!({"properties": {"matchLabels": {"additionalProperties": text}}}), false),
        (json!({"$ref": "#/components/schemas/App"}), false),
        (json!({"properties": {"rules": {"items": {"properties": {"secretName": text}}}}}), true),
        (json!({"properties": {"ca": {"properties": {"name": text, "key": text}}}}), true),
        (json!({"properties": {"values": {"x-kubernetes-preserve-unknown-fields": true}}}), true),
    ] {
        let status = json!({"properties": {"secretName": text}});
        let schema = json!({"x-kubernetes-group-version-kind": [{"kind": "App"}],
            "properties": {"spec": spec, "status": status}});
        let components = serde_json::from_value(json!({"App": schema})).unwrap();

        assert_eq!(Schema::can_refer(&components, "App"), expected, "{spec}");
        assert!(Schema::can_refer(&components, "Other"));
    }
}
