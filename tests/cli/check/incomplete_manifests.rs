//! Tests how `covenant check` treats files that are not complete manifests, such as kustomize patches, Helm templates and
//! other tools' configuration.

use harness::program::unwrapped;
use serde_json::json;

use super::harness::{Folder, GOOD, SECRET, check_input, contract};

const DEPLOYMENT: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec: {template: {spec: {containers: [{name: app, envFrom: [{secretRef: {name: web}}]}]}}}
";

const REPLICAS: &str = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {replicas: 3}\n";

#[test]
fn a_patch_does_not_replace_the_object_that_it_changes() {
    let web = contract(
        "web",
        "{secretRef: {name: web}, requiredKeys: [{name: token}], \
         workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}], policy: {requireWorkloadReference: true}}",
    );

    for kustomization in [
        "patches: [{path: replicas.yaml}]",
        "patches:\n- path: ./replicas.yaml\n  target: {kind: Deployment}",
        "patchesStrategicMerge: [replicas.yaml]",
    ] {
        let folder = Folder::new("patch");
        folder.file("base/all.yaml", [&web, SECRET, DEPLOYMENT].join("---\n"));
        folder.file("base/kustomization.yaml", "resources: [all.yaml]\n");
        folder
            .file("overlays/prod/kustomization.yaml", format!("resources: [../../base]\n{kustomization}\n"));
        folder.file("overlays/prod/replicas.yaml", REPLICAS);

        for arguments in [&["."][..], &["base/all.yaml", "overlays/prod/replicas.yaml"]] {
            let run = folder.check(arguments);
            assert_eq!(run.code, 0, "{kustomization}: {}", run.out);
            let output = unwrapped(&run.out);
            assert!(output.contains("contracts: 1 Ready"), "{}", run.out);
            assert!(!output.contains("given twice"), "{}", run.out);
            // Given a folder, `check` builds the kustomizations itself. Given individual files, it suggests piping in the
            // output of `kubectl kustomize`.
            assert_eq!(
                output.contains("overlays/prod | covenant check -"),
                arguments != ["."],
                "{}",
                run.out
            );
        }
    }
}

#[test]
fn a_named_file_is_checked_unless_a_kustomization_lists_it_as_a_patch() {
    let folder = Folder::new("no-patch");
    folder.file("kustomization.yaml", "resources: [good.yaml]\npatches: [{path: other.yaml}]\n");
    folder.file("good.yaml", GOOD).file("patches/other.yaml", GOOD.replace("token", "NOT:A:KEY"));
    let run = folder.check(&["-o", "json", "good.yaml", "patches/other.yaml"]);
    let summary = run.json()["summary"].clone();
    assert_eq!(json!([run.code, summary["objects"], summary["warnings"]]), json!([1, 1, 1]), "{}", run.out);
}

#[test]
fn templates_of_a_chart_are_left_to_helm() {
    let folder = Folder::new("chart");
    let template = format!("{{{{- if .Values.web }}}}\n{GOOD}{{{{- end }}}}\n");
    folder.file("web/Chart.yaml", "name: web\n").file("web/templates/contract.yaml", &template);
    folder.file("web/templates/service.yaml", "kind: Service\nmetadata: {name: {{ .Release.Name }}}\n");
    folder.file("web/templates/whole.yaml", GOOD);
    let run = folder.check(&["."]);
    assert_eq!(run.code, 0, "{}", run.out);
    let output = unwrapped(&run.out);
    assert!(output.contains("pass --helm to render it"), "{}", run.out);
    assert!(output.contains("1 object: 1 admitted"), "{}", run.out);
    assert!(!output.contains("service.yaml"), "{}", run.out);
    folder.file("deploy/contract.yaml", template);
    assert_eq!(folder.check(&["deploy"]).code, 2, "a template outside a chart is unreadable");
}

#[test]
fn a_duplicate_secret_or_workload_is_reported_only_if_a_contract_names_it() {
    let other = DEPLOYMENT.replace("web}\nspec", "other}\nspec");
    let run = check_input(&["-"], &[GOOD, SECRET, SECRET, &other, &other].join("---\n"));
    assert_eq!((run.code, run.out.matches("given twice").count()), (0, 1), "{}", run.out);
}

#[test]
fn files_of_other_tools_are_skipped() {
    let folder = Folder::new("others");
    folder.file("good.yaml", GOOD);
    folder.file("patch.yaml", "- op: replace\n  path: /spec/replicas\n  value: 3\n");
    folder.file("values.yaml", "replicas: 3\nreplicas: 4\n");
    folder.file("tsconfig.json", "{\n  // for the editor\n  \"strict\": true\n}\n");
    folder.file("mkdocs.yml", "emoji: !!int x\n").file("words.yaml", "only words\n");
    let run = folder.check(&["."]);
    assert_eq!((run.code, run.err.as_str()), (0, ""), "{}", run.out);
    assert!(run.out.ends_with("1 Unknown; 5 other objects skipped\n"), "{}", run.out);
    assert_eq!(folder.check(&["patch.yaml"]).code, 0, "a JSON patch is skipped even as an argument");
    assert_eq!(folder.check(&["words.yaml"]).code, 2, "plain text as an argument is unreadable");
}

#[test]
fn duplicate_key_in_an_unvalidated_object_is_a_warning() {
    let claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: a}\nspec:\n  storageClassName: x\n  \
                 storageClassName: x\n";
    let run = check_input(&["-o", "json", "-"], claim);
    let finding = run.json()["results"][0]["findings"][0].clone();
    assert_eq!((run.code, &finding["reason"]), (0, &json!("DuplicateKey")), "{}", run.out);

    // In a `kind: List`, a duplicate YAML key affects only the item that contains it.
    let indented = |text: &str| format!("- {}\n", text.trim_end().replace('\n', "\n  "));
    let list = |items: &[&str]| {
        let items: String = items.iter().map(|item| indented(item)).collect();
        format!("apiVersion: v1\nkind: List\nitems:\n{items}")
    };

    let run = check_input(&["-o", "json", "-"], &list(&[GOOD, claim, SECRET]));
    let summary = run.json()["summary"].clone();
    assert_eq!(json!([run.code, summary["warnings"], summary["unknown"]]), json!([0, 1, 0]), "{}", run.out);

    let twice = SECRET.replace("stringData", "type: Opaque\ntype: Other\nstringData");
    let run = check_input(&["-o", "json", "-"], &list(&[GOOD, &twice, claim]));
    let summary = run.json()["summary"].clone();
    assert_eq!(
        json!([run.code, summary["warnings"], summary["unreadable"]]),
        json!([2, 1, 1]),
        "{}",
        run.out
    );
}

#[test]
fn the_name_of_a_secret_is_checked_where_a_contract_refers_to_it() {
    let secret = SECRET.replace("web", "Web_1");
    assert_eq!(check_input(&["-"], &secret).code, 0);
    let run = check_input(&["-"], &[contract("web", "{secretRef: {name: Web_1}}"), secret].join("---\n"));
    run.assert_code(1).assert_prints("spec.secretRef.name: Invalid value");
}
