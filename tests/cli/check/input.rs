//! Tests how `covenant check` reads its input: broken documents, lists, symlinks, unrelated kinds and duplicates.

use serde_json::{Value, json};

use super::harness::{Folder, GOOD, SEVEN, check_input, contract, fields};

#[test]
fn an_input_without_a_single_document_is_unusable() {
    for nothing in ["", "\n", "# only words\n---\n"] {
        for arguments in [&[][..], &["-"], &["-q", "-o", "json"]] {
            let run = check_input(arguments, nothing);
            assert_eq!(run.code, 2, "{nothing:?} {arguments:?}: {}", run.out);
            assert_eq!(
                run.err, "covenant: standard input: is empty; did the command before it fail?\n",
                "{arguments:?}"
            );
        }
    }

    for other_objects in ["kind: List\nitems: []\n", "apiVersion: v1\nkind: ConfigMap\n"] {
        let run = check_input(&["-"], other_objects);
        assert_eq!((run.code, run.err.as_str()), (0, ""), "{other_objects:?}");
    }

    let folder = Folder::new("empty");
    folder.file("good.yaml", GOOD).file("empty.yaml", "").file("docs/notes.txt", "words\n");
    for (arguments, named) in [
        (&["empty.yaml"][..], "empty.yaml: is empty: "),
        (&["good.yaml", "docs"], "docs: is empty: "),
        (&["--old", "docs", "good.yaml"], "--old: docs: is empty: "),
        (&["--old", "empty.yaml", "good.yaml"], "--old: empty.yaml: is empty: "),
    ] {
        let run = folder.check(arguments);
        assert_eq!((run.code, run.err.lines().count()), (2, 1), "{arguments:?}: {}", run.err);
        assert!(run.err.starts_with(&format!("covenant: {named}")), "{arguments:?}: {}", run.err);
    }
    assert_eq!(folder.check(&["."]).code, 0, "an empty file beside others is no fault");
}

#[test]
fn broken_input_does_not_hide_the_rest() {
    let folder = Folder::new("broken");
    folder.file(
        "a.yaml",
        format!("{GOOD}---\nx: [1, 2\n---\n{}", contract("late", "{secretRef: {name: Bad_Name}}")),
    );
    folder.file("b.yaml", [0xff, 0xfe, 0x00]).file("c.yaml", "kind: SecretContract\nkind: Other\n");
    folder.file("d.yaml", "just words\n");

    let run = folder.check(&["-o", "json", "."]);
    assert_eq!(run.code, 2, "{}", run.out);
    let report = run.json();

    let unreadable: Vec<_> = report["results"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|entry| entry["kind"].is_null())
        .map(|entry| json!([entry["file"], entry["document"], entry["line"], entry["findings"][0]["reason"]]))
        .collect();
    assert_eq!(
        json!(unreadable),
        json!([
            ["./a.yaml", 2, 6, "InputUnreadable"],
            ["./b.yaml", 1, 1, "InputUnreadable"],
            ["./c.yaml", 1, 2, "InputUnreadable"],
        ])
    );

    assert_eq!(report["summary"]["unreadable"], 3);
    assert_eq!(report["summary"]["skipped"], 1, "d.yaml is no manifest");
    assert_eq!(report["summary"]["objects"], 2);
    assert_eq!(fields(&report["results"][2]), ["spec.secretRef.name"]);
    assert_eq!(run.err, "covenant: ./b.yaml: is not UTF-8 text; convert it\n");
}

#[test]
fn lists_json_and_standard_input_are_read() {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [
        {"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "a"},
         "spec": {"secretRef": {"name": "a"}}},
        {"apiVersion": "v1", "kind": "ConfigMapList", "items": [{"metadata": {"name": "c"}}]},
        {"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContractList", "items": [
            {"metadata": {"name": "b", "namespace": "other"}, "spec": {}}]}]});
    let run = check_input(&["-o", "json", "-n", "team", "-"], &format!("{{}}\n{list:#}"));
    assert_eq!(run.code, 1);
    let report = run.json();
    let results = report["results"].as_array().unwrap();
    assert_eq!(json!([results[0]["namespace"], results[0]["document"]]), json!(["team", 2]));
    assert_eq!(json!([results[1]["namespace"], results[1]["document"]]), json!(["other", 2]));
    assert_eq!(fields(&results[1]), ["spec.secretRef"]);
    assert_eq!(report["summary"]["skipped"], 2);
}

/// The lists in this test have `kind` after `items`, as in the output of `kubectl get --output yaml`.
#[test]
fn list_items_are_validated_at_their_own_lines() {
    let item = |name: &str, spec: &str| contract(name, spec).trim_end().replace('\n', "\n  ");
    let bad = item("bad", "\n  secretRef: {name: &name Bad_Name}");
    let typed = "metadata: {name: typed}\n  spec: {secretRef: {name: *name}}";
    let list = |items: &str, kind: &str| {
        format!("---\napiVersion: secrets.codepop.tech/v1alpha1\nitems:\n{items}kind: {kind}\n")
    };
    let good = item("good", "{secretRef: {name: web}}");
    let items = format!("- {good}\n- {bad}\n- 5\n- {typed}\n");

    let run = check_input(&["-o", "github", "-"], &list(&items, "SecretContractList"));
    for (name, line) in [("bad", 12), ("typed", 15)] {
        let start = format!("title=SecretContract default/{name}%3A FieldValueInvalid::spec.secretRef.name");
        let found = run
            .out
            .lines()
            .find(|output_line| output_line.contains(&start))
            .unwrap_or_else(|| panic!("{}", run.out));
        assert!(found.starts_with("::error title="), "{found}");
        let text = check_input(&["-"], &list(&items, "SecretContractList")).out;
        assert!(text.contains(&format!("-:{line}: error: spec.secretRef.name: ")), "{text}");
    }

    let report = check_input(&["-o", "json", "-"], &list(&items, "SecretContractList")).json();
    let lines: Vec<_> = report["results"].as_array().unwrap().iter().map(|entry| &entry["line"]).collect();
    assert_eq!((json!(lines), &report["summary"]["unreadable"]), (json!([4, 8, 13, 14]), &json!(1)));

    // Two more cases. First, a syntax error after `items` makes the whole list unreadable. Second, a SecretContract with an
    // `items` field is not treated as a list: `items` is reported as an unknown field.
    let broken = check_input(&["-o", "json", "-"], &list(&items, "[")).json();
    assert_eq!((&broken["summary"]["unreadable"], &broken["summary"]["objects"]), (&json!(1), &json!(0)));
    let other = check_input(&["-o", "json", "-"], &format!("{GOOD}items: [{{a: 1}}]\n")).json();
    assert_eq!(fields(&other["results"][0]), ["items"]);
}

#[test]
fn last_duplicate_object_wins() {
    let text = format!("{}---\n{}", contract("web", "{}"), contract("web", "{secretRef: {name: web}}"));
    let run = check_input(&["-o", "json"], &text);
    assert_eq!(run.code, 0, "{}", run.out);
    let report = run.json();
    assert_eq!(report["results"].as_array().unwrap().len(), 1);
    assert_eq!(report["results"][0]["document"], 2);
    assert_eq!(report["results"][0]["findings"][0]["severity"], "warning");
    assert_eq!(report["results"][0]["findings"][0]["reason"], "DuplicateObject");
}

#[test]
fn mistyped_group_is_not_skipped() {
    let run = check_input(&["-o", "json"], &GOOD.replace("secrets.codepop", "secret.codepop"));
    let report = run.json();
    assert_eq!((run.code, &report["results"][0]["verdict"]), (1, &json!("Invalid")), "{}", run.out);
    let message = report["results"][0]["findings"][0]["message"].as_str().unwrap();
    assert!(message.contains("supported values: \"secrets.codepop.tech/v1alpha1\""), "{message}");
    let other = check_input(&["-o", "json"], &GOOD.replace("secrets.codepop.tech", "hostk8s.io")).json();
    assert_eq!((&other["summary"]["skipped"], &other["summary"]["errors"]), (&json!(1), &json!(0)));
}

#[test]
fn a_kind_or_version_that_does_not_exist_is_not_skipped() {
    let text = GOOD.replace("v1alpha1", "v1")
        + "---\n"
        + &GOOD.replace("kind: SecretContract", "kind: SecretContrakt");
    let run = check_input(&["-o", "json"], &text);
    assert_eq!(run.code, 1);
    let report = run.json();
    assert_eq!(fields(&report["results"][0]), ["apiVersion"]);
    assert_eq!(fields(&report["results"][1]), ["kind"]);
    assert_eq!(report["summary"]["invalid"], 2);
}

#[test]
fn secrets_and_workloads_without_a_served_api_version_are_skipped() {
    let web = "kind: Secret\nmetadata: {name: web}\nstringData: {a: text}\n";
    let deployment = "apiVersion: apps/v1beta2\nkind: Deployment\nmetadata: {name: web}\nspec: {}\n";
    let contract = contract(
        "web",
        "{secretRef: {name: web}, workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]}",
    );
    let run = check_input(&["-o", "json"], &[web, web, deployment, &contract].join("---\n"));
    let report = run.json();
    assert_eq!(json!([run.code, report["results"].as_array().unwrap().len()]), json!([0, 1]));
    assert_eq!(report["summary"]["skipped"], 3);
    let reason = |index: usize| &report["results"][0]["conditions"][index]["reason"];
    assert_eq!((reason(0), reason(3)), (&json!("NotInInput"), &json!("NotInInput")));
}

#[test]
fn metadata_is_validated_as_by_the_api_server() {
    let nameless = GOOD.replace("{name: good}", "{namespce: shop}");
    let odd = GOOD.replace("{name: good}", "{name: Not_Good, labels: {on: on}}");
    let run = check_input(&["-o", "json"], &[&nameless, &odd].map(String::as_str).join("---\n"));
    assert_eq!(run.code, 1);
    let report = run.json();
    assert_eq!(report["results"][0]["name"], Value::Null);
    assert_eq!(fields(&report["results"][0]), ["metadata.name", "metadata.namespce"]);
    // The label `on: on` is invalid, because kubectl reads an unquoted `on` as the boolean `true`, and a label value must be
    // a string. The key is converted too, so the error is reported at `labels[true]`.
    assert_eq!(fields(&report["results"][1]), ["metadata.name", "metadata.labels[true]"]);
}

#[test]
fn boolean_for_a_string_gets_a_hint_in_text_and_api_server_wording_in_json() {
    let text = contract("web", "{secretRef: {name: y}, requiredKeys: [{name: no}, {name: 7}]}");
    let run = check_input(&["-"], &text);
    let hint = "a plain y, yes, on, n, no or off is a boolean; quote it\n";
    assert_eq!((run.code, run.out.matches(hint).count()), (1, 1), "one hint for both: {}", run.out);
    let report = check_input(&["-o", "json"], &text).json();
    assert_eq!(
        report["results"][0]["findings"][0]["message"],
        "Invalid value: \"boolean\": spec.secretRef.name in body must be of type string: \"boolean\""
    );
    let named = check_input(&["-"], &GOOD.replace("{name: good}", "{name: on}"));
    assert_eq!(named.out.matches(hint).count(), 1, "{}", named.out);
}

#[test]
fn database_kinds_are_validated_too() {
    let tenant = "apiVersion: database.ayatori.ddupan.top/v1alpha1
kind: PostgreSQLTenant
metadata: {name: orders}
spec:
  databaseRef: {name: orders}
  provision: {instanceRef: {name: main}}
";
    let run = check_input(&["-o", "json"], tenant);
    assert_eq!(run.code, 1, "{}", run.out);
    let report = run.json();
    assert_eq!(report["results"][0]["verdict"], "Invalid");
    assert_eq!(report["results"][0]["ready"], Value::Null);
}

#[cfg(unix)]
#[test]
fn symlink_loops_end_and_dangling_links_are_reported() {
    use std::os::unix::fs::symlink;
    let folder = Folder::new("links");
    folder.file("a/good.yaml", GOOD);
    symlink("..", folder.path.join("a/up")).unwrap();
    symlink("a", folder.path.join("b")).unwrap();

    assert_eq!(
        folder.check(&["-q", "."]).out,
        "1 object: 1 admitted, 0 refused; contracts: 0 Ready, 0 not Ready, 1 Unknown\n"
    );

    symlink("nowhere.yaml", folder.path.join("dangling.yaml")).unwrap();
    symlink("round.yaml", folder.path.join("round.yaml")).unwrap();
    let run = folder.check(&["."]);
    assert_eq!(run.code, 2);
    assert_eq!(run.err.lines().count(), 2, "{}", run.err);
    assert!(run.err.contains("./dangling.yaml: the target of the link does not exist"), "{}", run.err);
}

#[test]
fn no_value_of_a_secret_is_in_any_output() {
    let secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\nstringData:\n  token: CANARY-3f1";
    let broken = [
        format!("{secret}\n  other: \"CANARY-3f1\n"),
        format!("{secret}: x\n"),
        format!("{secret}\n  token: CANARY-9a2\n"),
        format!("{secret}\n  bad: *CANARY-3f1\n"),
        format!("{secret}\n  bad: !!int CANARY-3f1\n"),
        format!("{secret}\n CANARY-3f1\n"),
        format!("{secret}\n\t? [CANARY-3f1]\n"),
        "CANARY-3f1\n".to_owned(),
    ];

    for text in broken {
        for arguments in [&["-o", "json"][..], &["-o", "text"]] {
            let run = check_input(arguments, &text);
            assert_eq!(run.code, 2, "{text}");
            run.assert_stdout_lacks("CANARY");
            assert!(!run.err.contains("CANARY"), "{}{}", run.out, run.err);
        }
    }
}

#[test]
fn nothing_that_resembles_a_covenant_object_is_skipped() {
    let no_version = "kind: SecretContract\nmetadata: {name: a}\nspec: {secretRef: {name: a}}\n";
    let run = check_input(&["-o", "json", "-"], no_version);
    assert_eq!(run.code, 1);
    assert_eq!(fields(&run.json()["results"][0]), ["apiVersion"]);

    let ours =
        "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nspec: {secretRef: {name: a}}\n";
    for (metadata, field) in [
        ("{}", "metadata.name"),
        ("{name: A_B}", "metadata.name"),
        ("{name: a, namespace: X Y}", "metadata.namespace"),
    ] {
        let run = check_input(&["-o", "json", "-"], &format!("{ours}metadata: {metadata}\n"));
        assert_eq!((run.code, fields(&run.json()["results"][0])), (1, vec![field]), "{metadata}");
    }
    assert_eq!(check_input(&["-"], &format!("{ours}metadata: {{generateName: a-}}\n")).code, 0);
}

#[test]
fn files_can_be_passed_with_the_filename_flag() {
    let folder = Folder::new("filename");
    folder.file("good.yaml", GOOD).file("bad.yaml", SEVEN);
    let expected = folder.check(&["good.yaml", "bad.yaml"]);
    for arguments in [&["-f", "good.yaml", "-f", "bad.yaml"][..], &["--filename=good.yaml", "bad.yaml"]] {
        let run = folder.check(arguments);
        assert_eq!((run.code, run.out), (expected.code, expected.out.clone()), "{arguments:?}");
    }
}

#[test]
fn an_error_in_a_kubeconfig_does_not_quote_a_misplaced_token() {
    let folder = Folder::new("misplaced-token");
    for (user, cause) in [
        ("exec:\n      interactiveMode: Never\n        CANARY", "a field is not one of `Never`"),
        ("{CANARY, CANARY, exec: 1}", "a field is not "),
        ("{token: [CANARY}", ": line "),
    ] {
        folder.file("config", format!("users:\n- name: dev\n  user:\n    {user}\n"));
        let run = folder.check(&["--server", "--kubeconfig", "config", "-"]);
        run.assert_stderr_has(cause);
        assert!(!run.err.contains("CANARY"), "{}", run.err);
    }
}
