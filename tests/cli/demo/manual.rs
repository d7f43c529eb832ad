//! Compares the `console` blocks of the manual with what the programs print in the demo.
//!
//! `manual.sh` prepares each situation. Its line `show PAGE` runs the next block of that page, and `skip PAGE WHY` leaves a
//! page to another test. A block of the page that begins with a comment such as `# web.yaml` is first written to that
//! file, and one with `# Add to the spec in web.yaml` is appended. In the expected output, `…` stands for any text.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write as _;
use std::path::Path;

use harness::manual::{blocks, save};
use regex::Regex;

use super::RunningDemo;

const MARK: &str = "--- example ---";

/// One `console` block.
#[derive(Debug, Default)]
struct Example {
    commands: String,
    output: String,
}

fn examples(page: &str) -> VecDeque<Example> {
    let mut examples = VecDeque::new();
    let mut next = Example::default();
    for (language, text) in blocks(page) {
        if let Some((_, command)) = save(&text) {
            next.commands.push_str(&command);
        }
        if language != "console" {
            continue;
        }

        for line in text.lines() {
            match line.strip_prefix("$ ") {
                Some(command) => writeln!(next.commands, "{command}").unwrap(),
                None => writeln!(next.output, "{line}").unwrap(),
            }
        }
        examples.push_back(std::mem::take(&mut next));
    }
    examples
}

/// Returns the shell script, and the examples that it shows. Fails if it leaves out an example of the manual.
fn script() -> (String, Vec<Example>) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut pages = BTreeMap::new();
    let docs = root.join("docs");
    let mut paths = vec![docs.clone()];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(std::fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
            continue;
        }
        let text = std::fs::read_to_string(&path).unwrap();
        // The examples of a generated page are real output already.
        if !text.starts_with("<!-- Generated") {
            pages.insert(path.strip_prefix(&docs).unwrap().display().to_string(), examples(&text));
        }
    }
    let mut script = format!("source='{}'\nhelm='{}'\n", root.display(), crate::tools::HELMS[1].display());
    let mut shown = Vec::new();
    for line in std::fs::read_to_string(root.join("tests/cli/demo/manual.sh")).unwrap().lines() {
        let mut next = |page: &str| pages.get_mut(page).and_then(VecDeque::pop_front).expect(line);
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["show", page] => {
                let example = next(page);
                writeln!(script, "echo {MARK}\n{}echo {MARK}", example.commands).unwrap();
                shown.push(example);
            }
            ["skip", page, _, ..] => drop(pages.remove(page).expect(line)),
            _ => writeln!(script, "{line}").unwrap(),
        }
    }
    pages.retain(|_, examples| !examples.is_empty());
    assert!(pages.is_empty(), "add these examples to manual.sh: {pages:#?}");
    (script, shown)
}

/// Ignores white space, because a page wraps long lines and the width of a column can vary.
fn is_match(expected: &str, printed: &str) -> bool {
    let squeeze = |text: &str| text.split_whitespace().collect::<String>();
    let pattern = regex::escape(&squeeze(expected)).replace('…', ".*");
    Regex::new(&format!("^{pattern}$")).unwrap().is_match(&squeeze(printed))
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_output_in_the_manual_is_real() {
        let (script, examples) = script();
        let output = RunningDemo::start().run_and_stop(&script);
        let parts: Vec<_> = output.split(MARK).collect();
        assert_eq!(parts.len(), 2 * examples.len() + 1, "the script ended early:\n{output}");

        let mut differences = String::new();
        for (Example { commands, output }, [before, printed]) in examples.iter().zip(parts.as_chunks().0) {
            if !is_match(output, printed) {
                writeln!(
                    differences,
                    "== after:{before}== ran:\n{commands}== expected:\n{output}== printed:{printed}"
                )
                .unwrap();
            }
        }
        assert!(differences.is_empty(), "{differences}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_database_is_copied_with_only_the_programs_of_the_demo() {
        let (_, source) = &blocks(include_str!("../../../docs/databases/request.md"))[0];
        let (_, save_source) = save(source).unwrap();
        let steps: String = blocks(include_str!("../../../docs/databases/copy.md"))
            .into_iter()
            .map(|(_, text)| save(&text).map_or_else(|| text.clone(), |(_, command)| command))
            .collect();
        // The demo has put its own folder first. `cat` stands for the reader's editor.
        let script = format!(
            r#"set -e
            PATH=${{PATH%%:*}}
            cat() {{ command -p cat; }}
            {save_source}
            kubectl apply -f orders.yaml
            kubectl wait --for=condition=Ready pgt/orders --timeout=2m
            covenant connect pgt/orders -- psql -c "CREATE TABLE items AS SELECT 'tea' AS name"
{steps}
            covenant connect pgt/orders-pr-42 -- psql -Atc 'SELECT current_database(), name FROM items'"#
        );

        let output = RunningDemo::start().run_and_stop(&script);

        assert!(output.ends_with("orders_pr_42|tea\n"), "{output}");
    }

    #[test]
    #[ignore = "slow"]
    fn one_object_can_be_followed_in_the_log_of_the_demo() {
        let demo = RunningDemo::start();
        let hint = |start: &str| demo.hints.lines().find(|line| line.starts_with(start)).expect(start);
        let page = include_str!("../../../docs/troubleshoot/logs.md");
        let step = |part: &str| page.lines().find(|line| line.contains(part)).expect(part);
        let set_level = hint("curl ");
        let read_log = hint("tail -f ").replace("tail -f", "cat");
        let find_database = step("database=$(");
        let filter = step("grep -F");
        let tenant = "{apiVersion: database.ayatori.ddupan.top/v1alpha1, kind: PostgreSQLTenant, \
            metadata: {name: orders}, spec: {provision: {instanceRef: {name: main}, database: logged, loginRole: logged}}}";
        let script = format!(
            "{set_level}
            kubectl create namespace shop
            echo '{tenant}' | kubectl -n shop apply -f -
            kubectl -n shop wait pgt/orders --for=condition=Ready --timeout=2m
            {find_database}
            {read_log} | {filter}"
        );

        let output = demo.run_and_stop(&script);

        for kind in ["PostgreSQLTenant", "PostgreSQLDatabase"] {
            let is_decision = |line: &str| line.contains(r#""level":"DEBUG""#) && line.contains(kind);
            assert!(output.lines().any(is_decision), "{kind}: {output}");
        }
    }
}
