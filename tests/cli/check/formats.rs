//! Tests the SARIF, JUnit XML and GitHub annotation output of `covenant check`. Each format must point at the right line,
//! and escape names that come from manifests.

use harness::environment::Command;
use harness::{json_schema, program};
use serde_json::{Value, json};

use super::harness::{Folder, GOOD, SECRET, SEVEN, check_input, contract};

/// Writes manifests that trigger every type of finding: invalid fields, invalid Secret keys, a workload that does not use
/// the Secret, an unreadable document and a duplicate object.
fn everything(folder: &Folder) {
    folder.file("deploy/seven.yaml", SEVEN);
    folder.file("deploy/broken.yaml", "kind: X\n---\nb: [\n");
    let keys = "requiredKeys:\n  - name: token\n  - name: url\n    minLength: 100\n  - name: absent\n";
    let refs = "workloadRefs:\n  - apiVersion: apps/v1\n    kind: Deployment\n    name: web\n";
    let spec = format!("\n  secretRef: {{name: web}}\n  {keys}  {refs}");
    let workload = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {template: {spec: {containers: [{name: app}]}}}\n";
    folder.file("deploy/state.yaml", [&contract("web", &spec), SECRET, workload, GOOD, GOOD].join("---\n"));
}

fn sarif(text: &str) -> Value {
    let log: Value = serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"));
    let schema: Value = serde_json::from_str(include_str!("sarif.schema.json")).unwrap();
    let faults = json_schema::faults(&schema, &log);
    assert!(faults.is_empty(), "{faults:#?}");
    log
}

#[test]
fn sarif_matches_the_schema_and_points_at_fields() {
    let folder = Folder::new("sarif");
    everything(&folder);

    let run = folder.check(&["-o", "sarif", "."]);
    assert_eq!(run.code, 2, "{}", run.err);
    let log = sarif(&run.out);
    assert_eq!(log["runs"][0]["invocations"], json!([{"executionSuccessful": false}]));

    let results = log["runs"][0]["results"].as_array().unwrap();
    let rules = log["runs"][0]["tool"]["driver"]["rules"].as_array().unwrap();
    let mut reported = Vec::new();
    for result in results {
        assert_eq!(
            rules[usize::try_from(result["ruleIndex"].as_u64().unwrap()).unwrap()]["id"],
            result["ruleId"]
        );
        let place = &result["locations"][0]["physicalLocation"];
        assert_eq!(place["artifactLocation"]["uriBaseId"], "%SRCROOT%");
        reported.push(json!([
            result["level"],
            result["ruleId"],
            place["artifactLocation"]["uri"],
            place["region"]["startLine"]
        ]));
    }

    for (level, rule, file, line) in [
        ("error", "contract/env-name-grammar", "deploy/seven.yaml", 12),
        ("error", "contract/pattern", "deploy/seven.yaml", 20),
        ("error", "contract/policy-requires-config", "deploy/seven.yaml", 7),
        ("error", "InputUnreadable", "deploy/broken.yaml", 3),
        // Several keys are invalid. The result points at the one that the contract lists first.
        ("error", "KeysInvalid", "deploy/state.yaml", 9),
        ("warning", "ReferenceMissing", "deploy/state.yaml", 14),
        ("warning", "DuplicateObject", "deploy/state.yaml", 32),
    ] {
        let wanted = json!([level, rule, file, line]);
        assert!(reported.contains(&wanted), "{wanted} is not in {}", json!(reported));
    }

    let keys = results.iter().find(|result| result["ruleId"] == "KeysInvalid").unwrap();
    let related = &keys["relatedLocations"][0];
    assert_eq!(related["physicalLocation"]["region"]["startLine"], 10);
    assert_eq!(related["message"]["text"], "\"absent\" is missing");
    assert!(!run.out.contains("CANARY"));
}

#[test]
fn fingerprints_stay_when_lines_move_and_differ_between_findings() {
    let prints = |text: &str| -> Vec<String> {
        let log = sarif(&check_input(&["-o", "sarif"], text).out);
        let results = log["runs"][0]["results"].as_array().unwrap();
        let print =
            |result: &Value| result["partialFingerprints"]["covenantFinding/v1"].as_str().unwrap().to_owned();
        results.iter().map(print).collect()
    };

    let first = prints(SEVEN);
    assert_eq!(first.len(), 7);
    let mut different = first.clone();
    different.sort_unstable();
    different.dedup();
    assert_eq!(different.len(), 7, "{first:?}");

    // Shift the findings to other lines and list indexes. Their fingerprints must not change.
    let moved = SEVEN.replace("  requiredKeys:\n", "  requiredKeys:\n  - name: new\n");
    assert_eq!(prints(&format!("# words\n\n{moved}")), first);
    assert_ne!(prints(&SEVEN.replace("namespace: shop", "namespace: other")), first);
}

#[test]
fn sarif_has_a_line_hash_unless_the_upload_action_computes_it() {
    let folder = Folder::new("line-hash");
    folder.file("checkout/seven.yaml", SEVEN);
    folder.file("outside.yaml", SEVEN);
    let checkout = folder.path.join("checkout").canonicalize().unwrap();

    for (is_in_workflow, file, has_one) in [
        (false, "seven.yaml", true),
        (true, "seven.yaml", false),
        (true, "-", true),
        (true, "../outside.yaml", true),
    ] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
        command.args(["check", "-o", "sarif", file]).current_dir(&checkout);
        command.env("GITHUB_WORKSPACE", if is_in_workflow { checkout.as_os_str() } else { "".as_ref() });
        let log = sarif(&program::run(&mut command, if file == "-" { SEVEN } else { "" }).out);
        let prints = &log["runs"][0]["results"][0]["partialFingerprints"];
        assert_eq!(prints["primaryLocationLineHash"].is_string(), has_one, "{prints}");
    }
}

#[test]
fn exceeding_the_github_annotation_limit_adds_a_notice() {
    let keys = |count: usize| {
        let keys: Vec<String> = (0..count).map(|key| format!("{{name: k{key}, envName: 9}}")).collect();
        contract("web", &format!("{{secretRef: {{name: web}}, requiredKeys: [{}]}}", keys.join(", ")))
    };
    let reported =
        |count| check_input(&["-o", "github"], &keys(count)).out.contains("only the first 10 errors");
    assert!(!reported(10));
    assert!(reported(11));
}

#[test]
fn junit_has_a_suite_for_each_file_and_a_case_for_each_object() {
    let folder = Folder::new("junit");
    everything(&folder);

    let run = folder.check(&["-o", "junit", "deploy/seven.yaml", "deploy/broken.yaml", "deploy/state.yaml"]);
    assert_eq!(run.code, 2);
    let root = xml(&run.out);
    assert_eq!(root.name, "testsuites");

    let attribute = |element: &Element, name: &str| element.attributes[name].clone();
    let counts = |element: &Element| {
        ["tests", "failures", "errors"].map(|name| attribute(element, name).parse::<usize>().unwrap())
    };
    assert_eq!(counts(&root), [4, 2, 1]);
    let suites: Vec<_> =
        root.children.iter().map(|suite| (attribute(suite, "name"), counts(suite))).collect();
    assert_eq!(
        suites,
        [
            ("deploy/seven.yaml".to_owned(), [1, 1, 0]),
            ("deploy/broken.yaml".to_owned(), [1, 0, 1]),
            ("deploy/state.yaml".to_owned(), [2, 1, 0]),
        ]
    );

    let seven = &root.children[0].children[0];
    assert_eq!(
        (attribute(seven, "classname"), attribute(seven, "name")),
        ("deploy/seven.yaml".into(), "SecretContract shop/web".into())
    );
    assert_eq!(attribute(seven, "line"), "12");
    assert_eq!(seven.children[0].name, "failure");
    assert_eq!(seven.children[0].text.lines().count(), 7, "{}", seven.children[0].text);
    assert!(
        seven.children[0]
            .text
            .starts_with("deploy/seven.yaml:12: error: FieldValueInvalid: spec.requiredKeys[0].envName: ")
    );

    let web = &root.children[2].children[0];
    assert_eq!(web.children[1].name, "system-out");
    assert!(web.children[1].text.contains("ReferenceMissing"));
    assert!(!run.out.contains("CANARY"));
}

#[test]
fn annotations_point_at_the_line_of_the_field() {
    let folder = Folder::new("annotations");
    everything(&folder);

    let run = folder.check(&["-o", "github", "."]);
    let lines: Vec<_> = run.out.lines().collect();
    assert!(
        lines.contains(
            &"::warning file=deploy/state.yaml,line=32,title=SecretContract default/good%3A DuplicateObject::is given twice, previously at ./deploy/state.yaml:27 (document 4); this last definition wins; remove the other"
        ),
        "{}",
        run.out
    );
    assert!(
        lines.iter().any(|line| line.starts_with(
            "::error file=deploy/seven.yaml,line=12,title=SecretContract shop/web%3A FieldValueInvalid::spec.requiredKeys[0].envName: Invalid value: \"9BAD\": "
        )),
        "{}",
        run.out
    );

    let [rest @ .., advice, last] = lines.as_slice() else { panic!("{}", run.out) };
    assert!(advice.contains("--exclude") && last.starts_with("3 objects: "), "{}", run.out);
    assert!(
        rest.iter().all(|line| line.starts_with("::error ") || line.starts_with("::warning ")),
        "{}",
        run.out
    );
    assert_eq!(folder.check(&["-q", "-o", "github", "."]).out.lines().count(), 1);

    let piped = check_input(&["-o", "github"], SEVEN);
    assert!(
        piped.out.starts_with("::error title=SecretContract shop/web%3A "),
        "standard input is no file: {}",
        piped.out
    );
}

#[test]
fn an_annotation_has_the_remedies_of_the_text() {
    let keys = "[{name: dsn}, {name: url, minLength: 100}]";
    let input =
        contract("web", &format!("{{secretRef: {{name: web}}, requiredKeys: {keys}}}")) + "---\n" + SECRET;
    let text = check_input(&["-o", "text"], &input).out;
    let annotations = check_input(&["-o", "github"], &input).out;
    let remedies: Vec<_> = text.lines().filter_map(|line| line.trim().strip_prefix("→ ")).collect();
    assert_eq!(remedies.len(), 2, "{text}");
    for remedy in remedies {
        assert_eq!(annotations.matches(remedy).count(), 1, "{remedy:?} in {annotations}");
    }
}

#[test]
fn annotations_are_the_default_in_github_actions() {
    let folder = Folder::new("workflow");
    folder.file("app/seven.yaml", SEVEN);
    let app = folder.path.join("app");
    let workflow = |value: &str, arguments: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
        command.arg("check").args(arguments).current_dir(&app).env("GITHUB_ACTIONS", value);
        let output = command.env("GITHUB_WORKSPACE", &folder.path).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    };
    assert!(workflow("true", &["seven.yaml"]).starts_with("::error file=app/seven.yaml,line=12,"));
    assert!(workflow("false", &["seven.yaml"]).starts_with("seven.yaml:2: "));
    assert!(workflow("true", &["-o", "text", "seven.yaml"]).starts_with("seven.yaml:2: "));
}

/// Uses names full of characters that are special in XML, GitHub workflow commands, Markdown and terminals.
#[test]
fn names_are_escaped_in_every_format() {
    let hostile =
        "x\n::error::owned%0A]]>\"'<b/>&amp;\u{1b}[31m\u{202e}\u{200b}\u{9b}\u{ffff}, a:b {0} [t](u)";
    let name = json!(hostile);
    let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": name, "namespace": name, "labels": {hostile: hostile}},
        "spec": {"secretRef": {"name": name}, hostile: 1, "requiredKeys": [{"name": name, "envName": name, "pattern": "("}]}});
    let unknown_kind = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": name});

    let folder = Folder::new("hostile");
    let file = "::error::f%0A,:]]>\n\"'<.yaml";
    folder.file(file, format!("{contract}\n{unknown_kind}\n"));

    for format in ["text", "json", "sarif", "junit", "github"] {
        let run = folder.check(&["-o", format, "."]);
        assert_eq!((run.code, run.err.as_str()), (1, ""), "{format}");
        let prints = |letter: char| letter == '\n' || covenant::go::quote::is_print(letter);
        assert!(run.out.chars().all(prints), "{format} prints an unescaped control character");

        match format {
            "json" => {
                let schema: Value = serde_json::from_str(&check_input(&["--print-schema"], "").out).unwrap();
                assert_eq!(json_schema::faults(&schema, &run.json()), [] as [String; 0]);
            }
            "sarif" => {
                let log = sarif(&run.out);
                let uri = &log["runs"][0]["results"][0]["locations"][0]["physicalLocation"]["artifactLocation"]
                    ["uri"];
                assert_eq!(uri, "%3A%3Aerror%3A%3Af%250A%2C%3A%5D%5D%3E%0A%22%27%3C.yaml");
            }
            "junit" => {
                let root = xml(&run.out);
                assert_eq!(root.children.len(), 1);
                assert!(root.children[0].attributes["name"].contains(&file.replace('\n', "\\n")));
            }
            "github" => {
                let commands = run.out.lines().rev().skip(1);
                for line in commands.filter(|line| !line.starts_with("::notice title=covenant::")) {
                    let (head, _) = line.strip_prefix("::error ").unwrap().split_once("::").unwrap();
                    let keys: Vec<_> = head.split(',').map(|part| part.split_once('=').unwrap().0).collect();
                    assert_eq!(keys, ["file", "line", "title"], "{line}");
                }
            }
            _ => assert!(run.out.lines().all(|line| !line.trim_start().starts_with("::")), "{}", run.out),
        }
    }
}

#[test]
fn name_of_an_unreadable_file_is_escaped() {
    let folder = Folder::new("names");
    folder.file("a\n::error::owned\u{1b}[31m.yaml", [0xff]);
    let run = folder.check(&["-o", "github", "."]);
    assert_eq!((run.code, run.err.lines().count()), (2, 1), "{}", run.err);
    assert!(run.err.starts_with("covenant: ./a"), "{}", run.err);
    assert!(!run.err.contains('\u{1b}'), "{}", run.err);
    assert!(run.out.lines().all(|line| !line.starts_with("::error::owned")), "{}", run.out);
}

/// A parsed XML element.
#[derive(Debug, Default)]
struct Element {
    name: String,
    attributes: std::collections::BTreeMap<String, String>,
    text: String,
    children: Vec<Element>,
}

/// A minimal XML parser for the JUnit output. Panics if the XML is not well-formed.
fn xml(text: &str) -> Element {
    let is_xml = |letter: char| matches!(letter, '\t' | '\n' | '\r' | '\u{20}'..='\u{fffd}' | '\u{10000}'..);
    assert!(text.chars().all(is_xml), "a character that XML cannot hold");
    let mut rest = text.strip_prefix("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n").unwrap();
    let mut open = vec![Element::default()];
    while let Some((before, after)) = rest.split_once('<') {
        let before = unescaped(before);
        let (tag, after) = after.split_once('>').unwrap();
        rest = after;
        let last = open.last_mut().unwrap();
        if last.name != "testsuites" && last.name != "testsuite" {
            last.text.push_str(&before);
        } else {
            assert_eq!(before.trim(), "");
        }
        if let Some(name) = tag.strip_prefix('/') {
            let closed = open.pop().unwrap();
            assert_eq!(closed.name, name);
            open.last_mut().unwrap().children.push(closed);
            continue;
        }
        let (tag, closes) = tag.strip_suffix('/').map_or((tag, false), |tag| (tag, true));
        let (name, mut attributes) = tag.split_once(' ').unwrap_or((tag, ""));
        let mut element = Element { name: name.to_owned(), ..Element::default() };
        while let Some((name, value)) = attributes.trim_start().split_once("=\"") {
            let (value, more) = value.split_once('"').unwrap();
            assert!(element.attributes.insert(name.to_owned(), unescaped(value)).is_none());
            attributes = more;
        }
        assert_eq!(attributes.trim(), "", "{tag}");
        if closes {
            open.last_mut().unwrap().children.push(element);
        } else {
            open.push(element);
        }
    }
    assert_eq!((rest.trim(), open.len(), open[0].children.len()), ("", 1, 1));
    open.remove(0).children.remove(0)
}

fn unescaped(text: &str) -> String {
    let mut plain = String::new();
    let mut rest = text;
    while let Some((before, entity)) = rest.split_once('&') {
        let (entity, after) = entity.split_once(';').unwrap();
        plain.push_str(before);
        plain.push(match entity {
            "amp" => '&',
            "lt" => '<',
            "gt" => '>',
            "quot" => '"',
            "apos" => '\'',
            number => char::from_u32(number.strip_prefix('#').unwrap().parse().unwrap()).unwrap(),
        });
        rest = after;
    }
    plain.push_str(rest);
    plain
}
