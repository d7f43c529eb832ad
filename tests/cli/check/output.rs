//! Tests the text and JSON output of `covenant check`, its exit codes, and the order of its findings.

use harness::environment::Command;
use serde_json::{Value, json};

use super::harness::{Folder, GOOD, SECRET, SEVEN, check_input, contract, fields};

#[test]
fn all_seven_errors_are_reported_at_once() {
    let run = check_input(&["-o", "json"], SEVEN);
    assert_eq!(run.code, 1, "{}", run.err);

    let report = run.json();
    let entry = &report["results"][0];
    assert_eq!(
        fields(entry),
        [
            "spec.requiredKeys[0].envName",
            "spec.requiredKeys[2].maxLength",
            "spec.requiredKeys[2].envName",
            "spec.requiredKeys[3].pattern",
            "spec.requiredKeys[4].minLength",
            "spec.requiredKeys[4].format",
            "spec.externalSecretRef",
        ]
    );

    let messages: Vec<_> = entry["findings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|finding| finding["message"].as_str().unwrap())
        .collect();
    for (message, start) in messages.iter().zip([
        "Invalid value: \"9BAD\": ",
        "Invalid value: 3: ",
        "Duplicate value: \"TWICE\"",
        "Invalid value: \"(a\": ",
        "Invalid value: \"string\": spec.requiredKeys[4].minLength in body must be of type integer",
        "Unsupported value: \"XML\": supported values: \"None\", \"JSON\", \"URI\", \"PEM\"",
        "Required value: ",
    ]) {
        assert!(message.starts_with(start), "{message:?} does not start with {start:?}");
    }
}

#[test]
fn the_json_form_is_the_documented_one() {
    let run = check_input(
        &["-o", "json"],
        &format!("{GOOD}---\napiVersion: v1\nkind: ConfigMap\n---\n---\n{SEVEN}"),
    );
    let report = run.json();

    let keys = |value: &Value| value.as_object().unwrap().keys().cloned().collect::<Vec<_>>();
    assert_eq!(report["apiVersion"], "covenant/v1");
    assert_eq!(keys(&report), ["apiVersion", "results", "summary"]);
    let results = report["results"].as_array().unwrap();
    for entry in results {
        let mut expected = [
            "file",
            "document",
            "line",
            "apiVersion",
            "kind",
            "namespace",
            "name",
            "verdict",
            "ready",
            "conditions",
            "missingKeys",
            "violations",
            "workloadFindings",
            "findings",
        ];
        expected.sort_unstable();
        assert_eq!(keys(entry), expected);
    }

    let head = |entry: &Value| {
        ["file", "document", "line", "kind", "namespace", "name", "verdict"].map(|key| entry[key].clone())
    };
    assert_eq!(json!(head(&results[0])), json!(["-", 1, 1, "SecretContract", "default", "good", "Valid"]));
    assert_eq!(json!(head(&results[1])), json!(["-", 4, 11, "SecretContract", "shop", "web", "Invalid"]));
    let finding = &results[1]["findings"][2];
    assert_eq!(
        *finding,
        json!({"severity": "error", "reason": "FieldValueDuplicate", "field": "spec.requiredKeys[2].envName",
               "key": null, "message": "Duplicate value: \"TWICE\""})
    );

    let summary = &report["summary"];
    assert_eq!(
        (&summary["objects"], &summary["valid"], &summary["invalid"]),
        (&json!(2), &json!(1), &json!(1))
    );
    assert_eq!((&summary["skipped"], &summary["unreadable"]), (&json!(1), &json!(0)));

    // Check the order of the JSON fields. Programs ignore it, but people also read this output.
    let order = ["\"file\"", "\"document\"", "\"verdict\"", "\"conditions\"", "\"findings\"", "\"summary\""];
    let places: Vec<_> = order.iter().map(|key| run.out.find(key).unwrap()).collect();
    assert!(places.is_sorted(), "{places:?}");
}

#[test]
fn text_shows_line_error_and_remedy_by_file() {
    let folder = Folder::new("text");
    folder
        .file("b/web.yaml", SEVEN)
        .file("a.yml", GOOD)
        .file("c.json", "{\"kind\": \"List\", \"items\": []}");
    folder.file("notes.txt", "not: [read");
    let run = folder.check(&["."]);
    assert_eq!((run.code, run.err.as_str()), (1, ""));
    let expected = "./b/web.yaml:2: SecretContract shop/web: would be refused
  ./b/web.yaml:12: error: spec.requiredKeys[0].envName: Invalid value: \"9BAD\" [contract/env-name-grammar]
    → a portable environment variable name must consist of letters, digits or '_', and must not start with a digit (e.g. 'MY_NAME',  or '_name', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')
  ./b/web.yaml:18: error: spec.requiredKeys[2].maxLength: Invalid value: 3 [contract/length-bounds]
    → must be greater than or equal to minLength (9)
  ./b/web.yaml:16: error: spec.requiredKeys[2].envName: Duplicate value: \"TWICE\" [contract/env-name-unique]
  ./b/web.yaml:20: error: spec.requiredKeys[3].pattern: Invalid value: \"(a\": error parsing regexp: missing closing ): `(a` [contract/pattern]
    → must be a Go regular expression
  ./b/web.yaml:23: error: spec.requiredKeys[4].minLength: has the wrong type [contract/type]
    → must be of type integer
  ./b/web.yaml:22: error: spec.requiredKeys[4].format: Unsupported value: \"XML\" [contract/enum]
    → supported values: \"None\", \"JSON\", \"URI\", \"PEM\"
  ./b/web.yaml:7: error: spec.externalSecretRef: Required value [contract/policy-requires-config]
    → required by policy.requireExternalSecretReady

./a.yml:1: SecretContract default/good: would be admitted; Ready is Unknown
  ./a.yml:4: unknown: Secret \"web\" is not part of the input, so it cannot be checked
    → add its manifest to the input of covenant check, or use --server to read it from your cluster

2 objects: 1 admitted, 1 refused; contracts: 0 Ready, 1 not Ready, 1 Unknown; 7 errors, 0 warnings
";
    assert_eq!(run.out, expected);
    assert!(!run.out.contains('\u{1b}'), "colour without a terminal");
    let quiet = folder.check(&["-q", "."]);
    assert_eq!(quiet.out.lines().count(), 1);
    assert_eq!(quiet.code, 1);
}

#[test]
fn each_contract_error_says_where_to_fix_it() {
    let folder = Folder::new("places");
    let spec = "\n  secretRef: {name: web}\n  requiredKeys:\n  - name: token\n  - name: url\n    minLength: 40\n  - name: cert\n  \
                workloadRefs:\n  - {apiVersion: apps/v1, kind: Deployment, name: app}\n  rotation: {maxAge: 720h}";
    let deployment = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: app}\nspec:\n  template:\n    spec:\n      \
                      containers:\n      - name: main\n        envFrom: [{secretRef: {name: web, optional: true}}]\n";
    folder.file("web.yaml", [&contract("web", spec), deployment].join("---\n"));
    folder.file(
        "secret.yaml",
        "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData:\n  url: CANARY\n",
    );

    let run = folder.check(&["."]);
    let expected = "./web.yaml:1: SecretContract default/web: would be admitted, and not Ready
  error: [KeysInvalid]
    ./web.yaml:7: \"token\" is missing
      → add what is missing to the Secret \"web\" at ./secret.yaml:4
    ./web.yaml:9: \"url\" has fewer than 40 bytes
      → correct the value, or this rule; the value is at ./secret.yaml:5
    ./web.yaml:10: \"cert\" is missing
      → add what is missing to the Secret \"web\" at ./secret.yaml:4
";
    run.assert_code(1);
    assert!(run.out.starts_with(expected), "{}", run.out);

    for part in [
        "  ./web.yaml:12: warning: Deployment \"app\", container \"main\": ",
        "the container is at ./web.yaml:22",
        "  ./web.yaml:13: warning: ",
        " [RotationTimeMissing]\n",
        "the Secret is at ./secret.yaml:3",
    ] {
        assert!(run.out.contains(part), "{part:?} is not in {}", run.out);
    }
}

#[test]
fn exit_codes_are_those_of_the_documentation() {
    let folder = Folder::new("codes");
    folder.file("good.yaml", GOOD).file("bad.yaml", SEVEN);
    let code = |arguments: &[&str]| folder.check(arguments).code;

    assert_eq!(code(&["good.yaml"]), 0);
    assert_eq!(code(&["bad.yaml"]), 1);
    assert_eq!(code(&["good.yaml", "bad.yaml"]), 1);
    assert_eq!(code(&["missing.yaml", "bad.yaml"]), 2);

    for (arguments, named) in [
        (&["-o", "xml", "good.yaml"][..], "--output"),
        (&["-n", "Not_A_Name", "good.yaml"], "--namespace"),
        (&["--external-secret-api-version", "v1", "good.yaml"], "--external-secret-api-version"),
        (&["--no-such-flag"], "--no-such-flag"),
        (&["--now", "tomorrow", "good.yaml"], "--now"),
        (&["--context", "other", "good.yaml"], "--server"),
        (&["missing.yaml"], "missing.yaml"),
        (&["--old", "missing.yaml", "good.yaml"], "missing.yaml"),
    ] {
        let run = folder.check(arguments);
        assert_eq!(run.code, 2, "{arguments:?}");
        assert_eq!(run.err.lines().count(), 1, "{arguments:?}: {}", run.err);
        assert!(run.err.starts_with("covenant: "), "{arguments:?}: {}", run.err);
        assert!(run.err.contains(named), "{arguments:?}: {}", run.err);
    }
}

#[test]
fn existing_error_is_ratcheted_and_a_new_one_is_not() {
    let folder = Folder::new("old");
    let key = |name: &str, env: &str| format!("{{name: {name}, envName: {env}}}");
    let spec = |keys: &[String]| format!("{{secretRef: {{name: web}}, requiredKeys: [{}]}}", keys.join(", "));
    folder.file("old.yaml", contract("web", &spec(&[key("a", "9A"), key("b", "9B")])));
    folder.file("same.yaml", contract("web", &spec(&[key("b", "9B"), key("a", "9A")])));
    folder.file("new.yaml", contract("web", &spec(&[key("a", "9A"), key("b", "8B")])));

    assert_eq!(folder.check(&["same.yaml"]).code, 1);
    let same = folder.check(&["--old", "old.yaml", "same.yaml", "-o", "json"]);
    assert_eq!(same.code, 0, "{}", same.out);
    let report = same.json();
    assert_eq!(report["results"][0]["verdict"], "Valid");
    assert_eq!(report["summary"]["warnings"], 2);

    let new = folder.check(&["--old", "old.yaml", "new.yaml", "-o", "json"]);
    assert_eq!(new.code, 1);
    assert_eq!(new.json()["summary"]["errors"], 1);

    // `--old` matches objects by name. The same error in a contract with another name counts as new, and fails the check.
    folder.file("other.yaml", contract("other", &spec(&[key("a", "9A")])));
    assert_eq!(folder.check(&["--old", "old.yaml", "other.yaml"]).code, 1);
}

/// If standard error cannot be written, as with a full disk or a closed pipe, the report and the exit code must not be
/// affected.
#[cfg(target_os = "linux")]
#[test]
fn report_and_exit_code_survive_a_broken_stderr() {
    let folder = Folder::new("stderr");
    folder.file("seven.yaml", SEVEN);

    for (arguments, expected_part) in
        [(&["check", "nowhere.yaml", "seven.yaml"][..], "1 refused"), (&["chekc"], "")]
    {
        let run = Command::new(env!("CARGO_BIN_EXE_covenant"))
            .args(arguments)
            .current_dir(&folder.path)
            .stderr(std::fs::File::options().write(true).open("/dev/full").unwrap())
            .output()
            .unwrap();

        let out = String::from_utf8(run.stdout).unwrap();
        assert_eq!(run.status.code(), Some(2), "{arguments:?}: {:?} {out}", run.status);
        assert!(out.contains(expected_part), "{arguments:?}: {:?} {out}", run.status);
    }
}

#[test]
fn field_with_dots_or_brackets_in_its_name_gets_the_right_line() {
    let text = contract(
        "web",
        "\n  secretRef: {name: web}\n  policy:\n    requireRotationPolicy: false\n    a.b: 1\n    c[0]: 2",
    );
    let run = check_input(&["-"], &text);
    for expected_part in ["-:8: error: spec.policy.a.b: ", "-:9: error: spec.policy.c[0]: "] {
        assert!(run.out.contains(expected_part), "{}", run.out);
    }
}

#[test]
fn strict_makes_unknown_an_error() {
    let later = contract("later", "{secretRef: {name: web}, requiredKeys: [{name: token, format: TOML}]}");
    assert_eq!(check_input(&["-"], GOOD).code, 0);
    let run = check_input(&["-o", "json", "--strict", "-"], &[GOOD, &later].join("---\n"));
    assert_eq!(run.code, 1);
    let report = run.json();
    for (index, reason) in [(0, "NotInInput"), (1, "NotSupported")] {
        let finding = report["results"][index]["findings"].as_array().unwrap().last().unwrap().clone();
        assert_eq!(
            json!([finding["severity"], finding["reason"], finding["field"]]),
            json!(["error", reason, null])
        );
    }
    assert_eq!(check_input(&["--strict", "-"], &[GOOD, SECRET].join("---\n")).code, 0);
}

#[test]
fn a_long_run_shows_errors_first_and_counts_the_rest() {
    let mut documents: Vec<_> = (0..400).map(|index| GOOD.replace("good", &format!("c{index}"))).collect();
    documents.push(contract("bad", "{secretRef: {name: Web}}"));
    let run = check_input(&["-"], &documents.join("---\n"));
    assert!(run.out.starts_with("-:2001: SecretContract default/bad: would be refused\n"), "{}", run.out);
    run.assert_prints("…and 395 more objects");
    assert!(run.out.lines().count() < 40, "{}", run.out);
}

#[test]
fn an_input_without_a_contract_is_pointed_to_scan() {
    assert!(check_input(&["-"], SECRET).out.contains("covenant scan"));
    assert!(!check_input(&["-"], GOOD).out.contains("covenant scan"));
}
