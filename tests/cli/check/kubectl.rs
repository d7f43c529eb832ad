//! A file as people write it gives the objects that the real `kubectl` reads, or a message that names the cause.

use covenant::cli::input::Input;
use covenant::cli::input::object::Item;
use harness::environment::Command;
use serde_json::Value;

use super::harness::{Folder, GOOD, SECRET, run};
use crate::tools::KUBECTL;

/// The three lines above each case.
const HEAD: &str = "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: a, labels: {a: b}}\n";

/// The objects that kubectl reads from `a.yaml`, or `None` if it refuses the file.
fn read_by_kubectl(folder: &Folder) -> Option<Vec<Value>> {
    let mut command = Command::new(&*KUBECTL);
    command.args(["label", "--local", "--overwrite", "-f", "a.yaml", "a=b", "-o", "json"]);
    let output = command.current_dir(&folder.path).output().unwrap();
    let objects = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
    output.status.success().then(|| objects.map(Result::unwrap).collect())
}

#[track_caller]
fn assert_read_as_by_kubectl(folder: &Folder, content: &[u8]) {
    folder.file("a.yaml", content);
    let mut ours = Vec::new();
    let read = Input::default().each(&folder.path.join("a.yaml"), |item| match item {
        Item::Object(object) => ours.push(object.value),
        Item::Broken(place, problem) | Item::UnreadableFile(place, problem) => panic!("{place:?}: {problem}"),
        _ => {}
    });
    assert!(read.is_ok());
    assert_eq!(Some(ours), read_by_kubectl(folder));
}

#[test]
fn yaml_that_kubectl_reads_gives_the_same_objects() {
    let cases = [
        "x: ^https?://",
        "x: {a: '^https?://', b: \":80\", c: d:e} # why?",
        "x: [a]\nz: :b?",
        "x:\ta\t# b",
        "x: a\n \t\n \t# b\nz: c",
        "x:\n- a\n \t\n- b: c\n   \t\n- --\t# d",
        "x: ['a',\n\t\n \t'b']",
        "x: \"a\n\t\n b\"",
        "x: |\n  a\n  \tb\n  -\tc\n  \t\nz: |2\n  \td",
        "x:\n|\n  a",
        "x:\n  a: # b\n\n  >-\n   c\n  d:\n  |2\n     e",
        "x:\n-\n|\n  a\n- b:\n  |\n   c",
        "x: |",
        "x: |+\n  a\n",
    ];

    let text = cases.map(|case| format!("{HEAD}{case}\n")).join("---\n");
    let folder = Folder::new("read-by-kubectl");
    assert_read_as_by_kubectl(&folder, text.as_bytes());
    assert_read_as_by_kubectl(&folder, text.replace('\n', "\r\n").as_bytes());
}

#[test]
fn yaml_that_kubectl_refuses_gets_its_line_and_remedy() {
    let folder = Folder::new("refused-by-kubectl");
    for (case, line, words) in [
        ("x: {a: ^https?://}", 4, "in quotes"),
        ("x: [a,\n  ::1]", 5, "in quotes"),
        ("x:\n- a: b\n\t\n- c", 6, "the tab"),
        ("x:\n  a: b\n  \t\nz: c", 6, "the tab"),
        ("x: 'a'\n  \t", 5, "the tab"),
        ("x: a\n\t# b", 5, "the tab"),
        ("x: a\n\t\n b", 5, "the tab"),
        ("x:\n-\ta", 5, "the tab"),
        ("x: |\n  a\n\t\nz: b", 6, "the tab"),
        ("x: |\n  \ta", 5, "the tab"),
        ("x: {a: ${uri}}", 4, "in quotes"),
        ("x: [a-z]+", 4, "in single quotes"),
        ("x:\n- {a: ^[a-z]{3}$}", 5, "in single quotes"),
        ("x: *.example.com", 4, "in quotes"),
        ("x: {a: '[a-z]+'", 4, "bracket, brace or comma"),
        ("x:\n    a: b\n  c: ^[a-z]+$", 6, "indentation"),
        ("x: a\n|\n  b", 5, "colon"),
        ("\u{feff}---\nx: a", 4, "byte-order mark"),
    ] {
        folder.file("a.yaml", format!("{HEAD}{case}\n"));
        assert_eq!(read_by_kubectl(&folder), None, "{case:?}");

        let run = folder.check(&["-o", "json", "a.yaml"]);
        let result = &run.json()["results"][0];
        assert_eq!((run.code, result["line"].as_u64()), (2, Some(line)), "{case:?}: {result}");
        assert!(result["findings"][0]["message"].as_str().unwrap().contains(words), "{case:?}: {result}");
    }
}

#[test]
fn a_tab_that_only_kubectl_refuses_is_a_warning() {
    let folder = Folder::new("tab-between-comments");
    folder.file("a.yaml", format!("{GOOD}# a\n\t# b\n"));
    assert_eq!(read_by_kubectl(&folder), None);
    let run = folder.check(&["a.yaml"]);
    run.assert_code(0).assert_stderr_has("kubectl cannot parse the tab on line 6");
}

#[test]
fn files_from_windows_give_the_same_objects() {
    let folder = Folder::new("from-windows");
    assert_read_as_by_kubectl(&folder, &[b"# f\xfcr\n", HEAD.as_bytes(), b"x: a # \x80\n"].concat());
    let joined = format!("\u{feff}{HEAD}---\n\u{feff}{HEAD}--- \n\u{feff}---\n{HEAD}").replace('\n', "\r\n");
    assert_read_as_by_kubectl(&folder, joined.as_bytes());
    assert_read_as_by_kubectl(&folder, &joined.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
}

#[test]
fn an_equal_entry_twice_is_only_a_warning_and_a_comment_in_windows_1252_changes_no_report() {
    let folder = Folder::new("like-the-clean-file");
    let reports = |content: &[u8]| {
        folder.file("a.yaml", content);
        let reports = ["check", "scan"].map(|command| run(&[command, "-o", "json", "."], &folder.path, ""));
        (read_by_kubectl(&folder).unwrap(), reports.map(|report| (report.code, report.out, report.err)))
    };
    let clean = format!("{GOOD}---\n{SECRET}");
    let expected = reports(clean.as_bytes());
    let (clean_objects, [_, clean_scan]) = &expected;

    let twice = |text: &str| text.replace("{name: web}", "{name: web, name: web}");
    for text in [format!("{}---\n{SECRET}", twice(GOOD)), format!("{GOOD}---\n{}", twice(SECRET))] {
        let (objects, [(code, report, _), scan]) = reports(text.as_bytes());
        assert_eq!((&objects, &scan), (clean_objects, clean_scan));
        assert_eq!(code, 0, "{report}");
        assert!(report.contains("DuplicateKey"), "{report}");
        assert_eq!(report.matches("\"SecretContract\"").count(), 1, "{report}");
        // Unlike that of `scan`, this flag concerns Ready=Unknown, and no warning.
        assert_eq!(run(&["check", "--strict", "."], &folder.path, "").code, 0);
    }
    assert_eq!(reports(&[clean.as_bytes(), b"# f\xfcr\n"].concat()), expected);
}

#[test]
fn the_configuration_need_not_suit_kubectl() {
    let folder = Folder::new("own-configuration");
    folder.file(".covenant.yaml", "check: {exclude: [old-?.yaml]}\n\t\n").file("a.yaml", GOOD);
    folder.file("old-1.yaml", format!("{GOOD}x: [\n"));
    let run = folder.check(&["."]);
    assert_eq!(run.code, 0, "{}{}", run.out, run.err);
}
