//! Tests the human-readable output of `covenant check` for common mistakes. All mistakes must be reported in one run, each
//! with its cause and the related lines.

use harness::environment::Command;
use harness::program::{self, unwrapped};
use serde_json::json;

use super::harness::{Folder, GOOD, SECRET, check_input, contract};

#[test]
fn every_workload_is_reported_and_each_container_once() {
    let web = contract(
        "web",
        "\n  secretRef: {name: web}\n  requiredKeys: [{name: token}, {name: url}]\n  workloadRefs:\n  - {apiVersion: apps/v1, \
         kind: Deployment, name: web}\n  - {apiVersion: apps/v1, kind: Deployment, name: worker}\n  policy: \
         {requireWorkloadReference: true}",
    );
    let workload = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {template: {spec: {containers: [{name: app, \
                    envFrom: [{secretRef: {name: web}}]}, {name: sidecar}]}}}\n";
    let input = [&web, SECRET, workload].join("---\n");

    let run = check_input(&["-"], &input);
    let message = unwrapped(&run.out);
    for part in [
        "-:8: error: Deployment \"web\", container \"sidecar\": each of the keys \"token\", \"url\" of Secret \
         \"web\" reaches neither ",
        "-:9: unknown: Deployment \"worker\" is not part of the input, so it cannot be checked → correct the name, or add its \
         manifest to the input of covenant check",
        "; 1 error, 0 warnings",
    ] {
        assert!(message.contains(part), "{part:?} is not in {}", run.out);
    }

    let report = check_input(&["-o", "json", "-"], &input).json();
    assert_eq!(
        report["results"][0]["workloadFindings"].as_array().unwrap().len(),
        2,
        "the JSON has one finding for each key"
    );
}

#[test]
fn mistyped_workload_is_reported_even_if_ready_ignores_it() {
    let web = contract(
        "web",
        "{secretRef: {name: web}, requiredKeys: [{name: token}], workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: wbe}]}",
    );
    let alone = [&web, SECRET].join("---\n");
    assert!(!check_input(&["-"], &alone).out.contains("wbe"), "silent if the input has no workload");
    let workload = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n";
    let run = check_input(&["-"], &[&alone, workload].join("---\n"));
    let message = unwrapped(&run.out);
    assert!(message.contains("-:4: unknown: Deployment \"wbe\" is not part of the input"), "{}", run.out);
    run.assert_code(0);
    assert!(message.contains("1 Ready, 0 not Ready"), "{}", run.out);
}

#[test]
fn api_version_without_a_group_is_not_skipped() {
    let run = check_input(&["-"], &GOOD.replace("secrets.codepop.tech/v1alpha1", "v1alpha1"));
    assert_eq!(run.code, 1, "{}", run.out);
    assert!(run.out.contains("-:1: error: apiVersion: Unsupported value: \"v1alpha1\""), "{}", run.out);
}

#[test]
fn text_and_json_have_the_same_counts() {
    let keys = "requiredKeys: [{name: token, minLength: 90}, {name: a}, {name: b}]";
    let input = [&contract("web", &format!("{{secretRef: {{name: web}}, {keys}}}")), SECRET].join("---\n");
    let run = check_input(&["-"], &input);
    assert!(run.out.ends_with("; 1 error, 0 warnings\n"), "{}", run.out);
    assert_eq!(run.out.matches("error: ").count(), 1, "{}", run.out);
    assert!(
        ["\"token\" has fewer", "\"a\" is missing", "\"b\" is missing"]
            .iter()
            .all(|part| run.out.contains(part))
    );
    assert_eq!(check_input(&["-o", "json", "-"], &input).json()["summary"]["errors"], 1);
}

#[test]
fn conflicting_objects_point_at_each_other() {
    let tenant = |name: &str, role: &str| {
        format!(
            "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLTenant\nmetadata: {{name: {name}, namespace: \
             shop}}\nspec: {{provision: {{instanceRef: {{name: main}}, database: orders, loginRole: {role}}}}}\n"
        )
    };
    let folder = Folder::new("taken");
    folder.file("a.yaml", tenant("one", "one")).file("b.yaml", [GOOD, &tenant("two", "two")].join("---\n"));
    let message = unwrapped(&folder.check(&["."]).out);
    let taken = "Duplicate value: \"orders\": is taken on this Instance by another Tenant or Database \
                 [tenant/duplicate] → choose another name, or to move a Tenant, see docs/databases/move.md → PostgreSQLTenant";
    assert!(message.contains(&format!("{taken} shop/two has it, at ./b.yaml:6")), "{message}");
    assert!(message.contains(&format!("{taken} shop/one has it, at ./a.yaml:1")), "{message}");
}

#[test]
fn malformed_sealed_secret_is_reported() {
    let sealed = |keys: &str| {
        format!(
            "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {{name: web}}\nspec:\n  encryptedData:\n{keys}"
        )
    };

    for (keys, error) in [
        ("  - token: AgB\n", "-:11: error: spec.encryptedData is not a map"),
        ("    token: 5\n", "-:11: error: the value of \"token\" in spec.encryptedData is not a string"),
    ] {
        let run = check_input(&["-"], &[GOOD, &sealed(keys)].join("---\n"));
        assert_eq!(run.code, 2, "{}", run.out);
        run.assert_prints(error).assert_stdout_lacks("is missing");
        assert!(
            run.out.contains("SealedSecret \"web\" cannot be read\n    → fix it on line 6"),
            "{}",
            run.out
        );
    }
}

#[test]
fn a_label_is_found_on_its_own_line() {
    let text = GOOD.replace("{name: good}", "\n  name: good\n  labels:\n    app: web\n    team: shop & co");
    let run = check_input(&["-"], &text);
    assert!(run.out.contains("-:7: error: metadata.labels: Invalid value: \"shop & co\""), "{}", run.out);
    let finding =
        check_input(&["-o", "json", "-"], &text).json()["results"][0]["findings"][0]["field"].clone();
    assert_eq!(finding, json!("metadata.labels"), "as the API server names it");
}

#[test]
fn empty_variable_counts_as_unset() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command.args(["check", "-q", "-"]);
    command.env("COVENANT_EXTERNAL_SECRET_API_VERSION", "").env("COVENANT_CREDENTIAL_PATH", "");
    let run = program::run(&mut command, GOOD);
    assert_eq!((run.code, run.err.as_str()), (0, ""));
    command.env("COVENANT_CREDENTIAL_PATH", "../x");
    assert_eq!(program::run(&mut command, GOOD).code, 2);
}

#[test]
fn a_mistyped_key_and_a_wrong_namespace_are_recognised() {
    let web = contract("web", "{secretRef: {name: web}, requiredKeys: [{name: API_TOKEN}, {name: url}]}");
    let typed = SECRET.replace("token", "API_TOKN");
    let run = check_input(&["-"], &[web.as_str(), &typed].join("---\n"));
    let message = "-:4: error: \"API_TOKEN\" is missing [KeysInvalid]\n    → did you mean \"API_TOKN\", on line 9? Give the key the same name ";
    run.assert_prints(message).assert_stdout_lacks("CANARY");
    let elsewhere = SECRET.replace("{name: web}", "{name: web, namespace: shop}");
    let run = check_input(&["-"], &[GOOD, &elsewhere].join("---\n"));
    let message = "→ an object with this name is in namespace shop, on line 6; put it and the contract in the same namespace";
    assert!(unwrapped(&run.out).contains(message), "{}", run.out);
}

#[test]
fn external_secret_in_another_version_is_not_called_broken() {
    let reference = "externalSecretRef: {name: web, apiVersion: external-secrets.io/v1}, policy: {requireExternalSecretReady: true}";
    let web = contract("web", &format!("{{secretRef: {{name: web}}, {reference}}}"));
    let external = "apiVersion: external-secrets.io/v1alpha1\nkind: ExternalSecret\nmetadata: {name: web}\n";
    let run = check_input(&["-"], &[web.as_str(), SECRET, external].join("---\n"));
    let message = "ExternalSecret \"web\" has an API version that Covenant does not read → allow its API version \
                with --external-secret-api-version, or change its apiVersion on line 11";
    assert!(unwrapped(&run.out).contains(message), "{}", run.out);
}

#[test]
fn invalid_uri_is_reported_with_the_usual_cause() {
    let web = contract("web", "{secretRef: {name: web}, requiredKeys: [{name: token, format: URI}]}");
    let message = |value: &str| {
        let secret = format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: web}}\nstringData: {{token: {value}}}\n"
        );
        let run = check_input(&["-"], &[&web, secret.as_str()].join("---\n"));
        run.assert_code(1).assert_stdout_lacks("Zk");
        unwrapped(&run.out)
    };
    let encode = "\"token\" is not an absolute URI [KeysInvalid] → percent-encode / ? # % @ and spaces in its user name and password";
    assert!(message("'postgresql://lf:Zk?9%w;1x@db.example.test:5432/lf'").contains(encode));
    let line_break =
        "\"token\" is not an absolute URI: it ends in a line break [KeysInvalid] → remove the line break";
    assert!(message("\"https://example.test/Zk\\n\"").contains(line_break));
}

#[test]
fn notes_are_shown_for_a_ready_contract() {
    let web = contract(
        "web",
        "{secretRef: {name: web}, requiredKeys: [{name: token}], workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]}",
    );
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData: {token: \"CANARY\\n\"}\n";
    let workload = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {template: {spec: {containers: [{name: app, \
                    envFrom: [{secretRef: {name: web}}, {secretRef: {name: other}}]}]}}}\n";

    let run = check_input(&["-"], &[&web, secret, workload].join("---\n"));
    let message = unwrapped(&run.out);
    for part in [
        "would be Ready -:4: note: a line break ends the value of \"token\"",
        "-:4: note: Deployment \"web\", container \"app\": a later source",
        "1 Ready",
    ] {
        assert!(message.contains(part), "{part:?} is not in {}", run.out);
    }
    run.assert_code(0).assert_stdout_lacks("CANARY");
}
