//! Tests `covenant check` with unreadable and unusual input. Each error must be reported quickly, in one clear line, and
//! without hiding other errors.

use std::io::Write as _;

use serde_json::{Value, json};

use super::harness::{Folder, GOOD, SECRET, check_input, contract};

/// Unreadable documents, as (input, expected line of the error, expected part of the message). Line 0 means that the line is
/// not checked.
const BROKEN: &[(&str, u32, &str)] = &[
    ("a: 1\n\tb: 2\n", 2, "tab"),
    ("a:\n\t- 1\n", 2, "tab"),
    ("a: 1\n b: 2\n", 2, ""),
    ("kind: SecretContract\nb: 2\nb: 3\n", 3, "a key appears twice in one map, first on line 2"),
    (
        "kind: SecretContract\na: {b: 1, b: 2}\na: 1\n",
        2,
        "2 keys appear twice in one map: on lines 2 and 2, on lines 2 and 3",
    ),
    ("kind: SecretContract\nkind: Other\n", 2, "a key appears twice in one map, first on line 1"),
    ("a: *nowhere\n", 1, "alias"),
    ("a: &a [*a]\n", 1, "alias"),
    ("a: \"open\n", 0, "quoted"),
    ("a: 'it''s\n", 0, "quoted"),
    ("a: [1, 2\n", 0, "bracket"),
    ("a: @b\n", 1, "character"),
    ("a: .inf\n", 1, "finite"),
    ("a: !!int x\n", 1, "tag"),
    ("? {a: b}\n: c\n", 1, "key"),
    ("only words\n", 1, "not a Kubernetes object"),
    ("- apiVersion: v1\n  kind: Secret\n", 1, "list without a kind"),
    ("{\"kind\": \"SecretContract\", \"a\": 1, \"a\": 2}", 1, "twice"),
    ("{\"a\": ", 1, ""),
    ("<<: 5\na: 1\n", 1, "merge"),
    ("a: 1\nb: {{ .Values.b }}\n", 2, "template"),
    ("a: {b: ${B}}\n", 1, "template"),
    ("a: 1\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> main\n", 2, "merge conflict"),
    ("{{- if .Values.a }}\na: 1\n{{- end }}\n", 1, "template"),
    ("a: 1\n{% if b %}\nb: 1\n{% endif %}\n", 2, "template"),
    ("apiVersion: v1\nkind:Secret\nmetadata: {name: web}\n", 2, "a space is missing after a colon"),
    ("kind:Secret\n", 1, "a space is missing after a colon"),
    ("apiVersion: v1\nkind:\u{a0}Secret\nmetadata: {name: web}\n", 2, "no-break space"),
    ("{“apiVersion”: “v1”}\n", 1, "curly quote"),
    ("{\n  \"kind\": \"Secret\", // the password\n  \"apiVersion\": \"v1\"\n}\n", 2, "comments"),
    ("a: 1\n\u{feff}b: 2\n", 2, "byte-order mark"),
    ("kind: List\napiVersion: v1\nitems: {a: b}\n", 3, "must have items"),
    ("kind: List\napiVersion: v1\nitem: []\n", 1, "must have items"),
    ("kind: List\napiVersion: v1\nitems:\n- kind: Pod\n-\n", 5, "not an object"),
];

#[test]
fn unreadable_document_is_one_finding_with_its_line() {
    for (text, line, word) in BROKEN {
        let run = check_input(&["-o", "json"], text);
        assert_eq!(run.code, 2, "{text:?}: {}", run.out);

        let report = run.json();
        let findings = report["results"][0]["findings"].as_array().unwrap();
        assert_eq!((findings.len(), &report["summary"]["unreadable"]), (1, &json!(1)), "{text:?}: {report}");
        let message = findings[0]["message"].as_str().unwrap();
        assert!(message.contains(word), "{text:?}: {message}");
        assert_eq!(message.lines().count(), 1, "{text:?}: {message}");
        assert!(message.len() < 140, "{text:?}: {message}");
        if *line > 0 {
            assert_eq!(report["results"][0]["line"], json!(line), "{text:?}: {message}");
        }

        let people = check_input(&["-o", "text"], text);
        let lines: Vec<_> = people.out.lines().collect();
        let is_reported =
            lines[1].starts_with("  -:") && lines[1].contains(": error: ") && (4..=6).contains(&lines.len());
        assert!(is_reported, "{text:?}: {}", people.out);
        assert!(lines.iter().all(|line| line.len() <= 110), "{text:?}: {}", people.out);
    }
}

#[test]
fn unusual_but_valid_input_is_read() {
    let crlf = GOOD.replace('\n', "\r\n");
    let odd = [
        ("CRLF", crlf.clone()),
        ("a byte-order mark", format!("\u{feff}{GOOD}")),
        (
            "a byte-order mark before JSON",
            format!("\u{feff}{{\"kind\": \"List\", \"items\": []}}\n{}", json_good()),
        ),
        ("an end of a document", format!("{GOOD}...\n")),
        ("dashes with words", format!("--- # first\n{GOOD}")),
        ("dashes with a tab", format!("---\t\n{GOOD}")),
        ("dashes around nothing", format!("---\n---\n---\n{GOOD}---\n---\n")),
        ("an object on the line of the dashes", format!("--- {}", json_good())),
        ("no line break at the end", GOOD.trim_end().to_owned()),
        ("a directive", format!("%YAML 1.1\n---\n{GOOD}")),
        (
            "dashes inside a text",
            format!("{GOOD}---\napiVersion: v1\nkind: ConfigMap\ndata:\n  a: |\n    ---\n    b\n"),
        ),
        ("CRLF between documents", format!("{crlf}---\r\n{}", SECRET.replace('\n', "\r\n"))),
    ];

    for (what, text) in odd {
        let run = check_input(&["-o", "json"], &text);
        assert_eq!(
            (run.code, &run.json()["summary"]["objects"]),
            (0, &json!(1)),
            "{what}: {}{}",
            run.out,
            run.err
        );
    }
}

fn json_good() -> Value {
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "good"},
        "spec": {"secretRef": {"name": "web"}}})
}

/// The input has ten levels of nine YAML aliases each, which would expand to three billion strings.
#[test]
fn billion_laughs_is_refused() {
    let mut laughs = String::from("a0: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol]\n");
    for level in 1..10 {
        let aliases = vec![format!("*a{}", level - 1); 9].join(", ");
        laughs.extend(["a", &level.to_string(), ": &a", &level.to_string(), " [", &aliases, "]\n"]);
    }
    let merged =
        |level: usize| format!("m{level}: &m{level} {{<<: [*m{0}, *m{0}], k{level}: *m{0}}}\n", level - 1);
    let merged = (1..40).map(merged).collect::<Vec<_>>().concat();

    for text in [laughs, format!("m0: &m0 {{a: b}}\n{merged}")] {
        let run = check_input(&["-o", "json"], &format!("{text}---\n{GOOD}"));
        assert_eq!(run.code, 2, "{}", run.out);
        let report = run.json();
        let message = report["results"][0]["findings"][0]["message"].as_str().unwrap();
        assert!(message.contains("aliases expand") || message.contains("nests deeper"), "{message}");
        assert_eq!(report["summary"]["objects"], 1, "the next document is still checked");
    }
}

#[test]
fn a_file_of_a_gigabyte_is_refused_unread() {
    let folder = Folder::new("gigabyte");
    let file = std::fs::File::create(folder.path.join("large.yaml")).unwrap();
    // `set_len` creates a sparse file, so the test uses no disk space.
    file.set_len(1 << 30).unwrap();
    folder.file("good.yaml", GOOD);
    let run = folder.check(&["-o", "json", "."]);
    assert_eq!(
        (run.code, run.err.as_str()),
        (2, "covenant: ./large.yaml: is larger than 100 MiB; split it\n")
    );
    assert_eq!(run.json()["summary"]["objects"], 1);
}

#[test]
fn documents_of_a_long_stream_have_their_numbers_and_lines() {
    let other_objects =
        format!("---\napiVersion: v1\nkind: ConfigMap\ndata: {{a: {}}}\n", "x".repeat(2_000)).repeat(500);
    let text = format!(
        "{other_objects}---\nbroken: [\n{other_objects}---\n{}",
        contract("web", "{secretRef: {name: Bad_Name}}")
    );

    let run = check_input(&["-o", "json"], &text);
    let report = run.json();
    assert_eq!((run.code, &report["summary"]["skipped"]), (2, &json!(1000)), "{}", run.err);

    let places: Vec<_> = report["results"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| json!([entry["document"], entry["line"]]))
        .collect();
    assert_eq!(json!(places), json!([[501, 2002], [1002, 4004]]));
}

/// Windows tools often save text as UTF-16 with a byte-order mark.
#[test]
fn utf_16_with_a_byte_order_mark_is_read() {
    let folder = Folder::new("utf16");
    let text = format!("\u{feff}{}", contract("web", "{secretRef: {name: Käse}}"));
    folder.file("little.yaml", text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>());
    folder.file("big.yaml", text.encode_utf16().flat_map(u16::to_be_bytes).collect::<Vec<u8>>());
    for file in ["little.yaml", "big.yaml"] {
        let run = folder.check(&[file]);
        assert_eq!((run.code, run.err.as_str()), (1, ""), "{}", run.out);
        assert!(run.out.contains(":4: error: spec.secretRef.name: Invalid value: \"Käse\""), "{}", run.out);
    }
}

#[test]
#[ignore = "slow"]
fn more_than_a_hundred_mebibytes_are_refused_together() {
    let folder = Folder::new("many");
    let comment = format!("# {}\n", "x".repeat(60 << 20));
    folder.file("a.yaml", format!("{GOOD}{comment}")).file("b.yaml", format!("{GOOD}{comment}"));
    assert_eq!(folder.check(&["-q", "a.yaml"]).code, 0);
    let run = folder.check(&["-q", "."]);
    let expected = "covenant: all manifests together are larger than 100 MiB; check them in parts\n";
    assert_eq!((run.code, run.out.as_str(), run.err.as_str()), (2, "", expected));
}

#[test]
fn binary_input_is_reported_with_its_line() {
    let folder = Folder::new("binary");
    let mut program = std::fs::read(env!("CARGO_BIN_EXE_covenant")).unwrap();
    program.truncate(300_000);
    folder.file("program.yaml", &program);
    folder.file("latin.yaml", [GOOD.as_bytes(), b"a: caf\xe9\n"].concat());
    folder.file("utf16.yaml", GOOD.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>());

    let run = folder.check(&["-o", "json", "."]);
    assert_eq!(run.code, 2);
    let lines: Vec<_> = run.err.lines().collect();
    assert_eq!(lines.len(), 3, "{}", run.err);
    assert_eq!(lines[0], "covenant: ./latin.yaml:5: is not UTF-8 text; convert it");
    assert!(lines[1].starts_with("covenant: ./program.yaml"), "{}", run.err);
    assert!(lines[1].contains(" text"), "{}", run.err);
    assert_eq!(lines[2], "covenant: ./utf16.yaml: is not text: it holds a zero byte");
    assert_eq!(run.json()["results"][0]["line"], 5);
}

#[cfg(target_os = "linux")]
#[test]
fn read_errors_include_the_os_message() {
    use std::os::unix::fs::symlink;
    let folder = Folder::new("unreadable");
    folder.file("good.yaml", GOOD);
    // `/proc/self/mem` can be opened, but reading it from the start fails, even for root.
    symlink("/proc/self/mem", folder.path.join("mem.yaml")).unwrap();

    let run = folder.check(&["./mem.yaml"]);
    assert_eq!((run.code, run.err.lines().count()), (2, 1), "{}", run.err);
    let cause = run.err.strip_prefix("covenant: ./mem.yaml: cannot be read: ").expect(&run.err);
    assert!(!cause.trim().is_empty(), "{cause}");
    assert!(!cause.contains("os error"), "{cause}");

    let inside = folder.check(&["good.yaml/more.yaml"]);
    assert_eq!((inside.code, inside.err.lines().count()), (2, 1), "{}", inside.err);

    // Next, a file with mode 000. Root can still read it, so the expected result depends on who runs the test.
    let locked = folder.path.join("locked.yaml");
    std::fs::File::create(&locked).unwrap().write_all(GOOD.as_bytes()).unwrap();
    let mut permissions = std::fs::metadata(&locked).unwrap().permissions();
    std::os::unix::fs::PermissionsExt::set_mode(&mut permissions, 0);
    std::fs::set_permissions(&locked, permissions).unwrap();

    let run = folder.check(&["locked.yaml"]);
    if std::fs::File::open(&locked).is_ok() {
        assert_eq!(run.code, 0, "{}", run.err);
    } else {
        assert_eq!(
            (run.code, run.err.as_str()),
            (2, "covenant: locked.yaml: may not be read; check its permissions\n")
        );
    }
}

mod nightly {
    use super::*;

    /// The input has 100,000 unknown fields, so that the test hangs if looking up their line numbers takes quadratic time.
    #[test]
    #[ignore = "slow"]
    fn very_many_unknown_fields_are_all_reported() {
        let fields = (0..100_000).map(|field| format!("  k{field}: v\n")).collect::<Vec<_>>().concat();
        let run =
            check_input(&["-q", "-"], &contract("web", &format!("\n  secretRef: {{name: web}}\n{fields}")));
        run.assert_code(1).assert_prints("100000 errors");
    }
}
