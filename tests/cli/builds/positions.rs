//! Checks that each value in a kustomize build can be traced to the file and line that set it.

use serde_json::json;

use super::Repository;

#[test]
fn values_point_into_the_base_the_patch_or_the_generator() {
    let repository = Repository::with_files(
        r#"
== base/kustomization.yaml
resources: [web.yaml]
== base/web.yaml
@ConfigMap first
---
apiVersion: v1
kind: Pod
metadata:
  name: web
spec:
  containers:
  - name: web
    env:
    - name: BASE
      valueFrom:
        secretKeyRef:
          name: mail
          key: old
== prod/kustomization.yaml
resources: [../base]
namePrefix: prod-
secretGenerator:
- name: mail
  literals:
  - user=shop
  - password=secret
patches:
- path: key.yaml
- target: {kind: Pod}
  patch: |-

    - op: add
      path: /spec/imagePullSecrets
      value:
      - name: registry
- target: {kind: Pod}
  patch: "- op: add\n  path: /spec/hostname\n  value: quoted"
== prod/key.yaml
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - name: web
    env:
    - {name: ADDED, value: first}
    - name: BASE
      valueFrom:
        secretKeyRef:
          key: password
"#,
    );
    let built = repository.read();
    let objects: Vec<_> = built.roots[0].objects().collect();
    for (index, path, expected) in [
        (1, "metadata/name", "base/web.yaml:7"),
        (1, "spec/containers/0/env/0/value", "prod/key.yaml:8"),
        (1, "spec/containers/0/env/1/valueFrom/secretKeyRef/name", "base/web.yaml:15"),
        (1, "spec/containers/0/env/1/valueFrom/secretKeyRef/key", "prod/key.yaml:12"),
        (1, "spec/imagePullSecrets/0/name", "prod/kustomization.yaml:16"),
        (1, "spec/hostname", "prod/kustomization.yaml:18"),
        (1, "spec/absent", "base/web.yaml:8"),
        (2, "data/password", "prod/kustomization.yaml:7"),
    ] {
        assert_eq!(
            repository.short(&objects[index].place_of(path.split('/')).file_and_line()),
            expected,
            "{path}"
        );
    }
    assert_eq!((objects[1].place.document, objects[1].place_of(["spec", "hostname"]).document), (2, 1));
    assert_eq!(built.roots[0].hashed_names[objects[2].name().unwrap()], "prod-mail");
}

#[test]
fn chart_values_are_merged_from_files_and_inline() {
    let repository = Repository::with_files(
        "
== app/kustomization.yaml
namespace: shop
helmCharts:
- name: redis
  valuesFile: values.yaml
  valuesInline:
    auth: {existingSecret: inline}
== app/values.yaml
auth:
  existingSecret: overridden
  existingSecretKey: password
",
    );

    let chart = repository.read().roots[0].objects().next().unwrap();
    assert_eq!((chart.kind(), chart.namespace()), ("HelmChartInflationGenerator", Some("shop")));
    assert_eq!(
        chart.value["valuesInline"]["auth"],
        json!({"existingSecret": "inline", "existingSecretKey": "password"})
    );

    let place = |key| repository.short(&chart.place_of(["valuesInline", "auth", key]).file_and_line());
    assert_eq!(
        [place("existingSecret"), place("existingSecretKey")],
        ["app/kustomization.yaml:6", "app/values.yaml:3"]
    );
}
