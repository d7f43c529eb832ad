//! Generates the reference pages for conditions, reasons, phases and rules from the terms that `covenant explain` knows.

use covenant::cli::explain::explain;
use covenant::cli::words::{self, Word};
use regex::Regex;

use super::{Page, code, files, read};

/// Groups the terms that `covenant explain` knows under Markdown headings, in definition order. If `are_rules` is true,
/// returns only the rule identifiers. Otherwise returns all other terms.
fn groups(are_rules: bool) -> Vec<(String, Vec<Word>)> {
    let mut groups: Vec<(String, Vec<Word>)> = Vec::new();
    for word in words::all().into_iter().filter(|word| word.word.contains('/') == are_rules) {
        let (first, rest) = word.of.split_once(' ').unwrap();
        let plural = if first == "status" { "es" } else { "s" };
        let (initial, first) = first.split_at(1);
        let heading = format!("## {}{first}{plural} {rest}", initial.to_uppercase());
        match groups.iter_mut().find(|(known, _)| *known == heading) {
            Some((_, words)) => words.push(word),
            None => groups.push((heading, vec![word])),
        }
    }
    groups
}

#[test]
fn reasons() {
    let mut page = Page::new(
        "Conditions, reasons and phases",
        "`covenant explain WORD` shows the same texts. The message of a condition has the details of your case.",
    );

    for (heading, words) in groups(false) {
        page.block(&heading);
        if heading.ends_with("covenant scan") {
            page.block("See [Findings](findings.md).");
            continue;
        }
        if words.iter().all(|word| word.next_step.is_empty()) {
            page.table(["Name", "Meaning"], words.into_iter().map(|word| [code(word.word), word.meaning]));
        } else {
            let row = |word: Word| [code(word.word), word.meaning, word.next_step.to_owned()];
            page.table(["Name", "Meaning", "What to do"], words.into_iter().map(row));
        }
    }

    page.assert_current("reasons.md");
}

#[test]
fn rules() {
    let mut page = Page::new(
        "Rules",
        "What an object must meet to be admitted. The identifiers appear in the audit log, in the webhook's log and in SARIF.\n\
         [Architecture](../architecture.md#which-layer-enforces-which-rule) describes the layers that enforce them.",
    );
    for (heading, words) in groups(true) {
        page.block(&heading);
        page.table(["Rule", "Meaning"], words.into_iter().map(|word| [code(word.word), word.meaning]));
    }
    page.assert_current("rules.md");
}

#[test]
fn glossary() {
    let mut page = Page::new("Glossary", "`covenant explain WORD` shows the same texts.");
    let words = explained(None, "GLOSSARY\n");
    let row = |word: &str| [word.to_owned(), explained(Some(word), "(glossary)\n")];
    page.table(["Word", "Meaning"], words.split(", ").map(row));
    page.assert_current("glossary.md");
}

/// The paragraph that `covenant explain` prints below `heading`, on one line.
fn explained(topic: Option<&str>, heading: &str) -> String {
    let text = explain(topic).unwrap();
    let (_, below) = text.split_once(heading).unwrap();
    below
        .trim_start()
        .lines()
        .take_while(|line| !line.is_empty())
        .map(str::trim)
        .collect::<Vec<_>>()
        .join(" ")
}

/// Reasons, conditions and phases are declared with two macros, so this finds a list that `words::all` has missed.
#[test]
fn every_declared_word_is_explained() {
    let list = Regex::new(r"(?ms)^(?:closed_words|ready_reasons)! \{.*? enum (\w+) \{(.*?)^\}").unwrap();
    let variant = Regex::new(r#"(?m)^ {8}([A-Z]\w*)(?: = "([^"]+)")?"#).unwrap();
    let source: String = files("src").iter().map(read).collect();
    let mut declared = Vec::new();
    // The steps of a reconcile are the controller's internals.
    for found in list.captures_iter(&source).filter(|found| &found[1] != "StepName") {
        let variants = variant.captures_iter(found.get(2).unwrap().as_str());
        declared.extend(variants.map(|variant| variant.get(2).or(variant.get(1)).unwrap().as_str()));
    }
    assert!(["SecretDelivered", "RightsMissing", "nonEmpty"].iter().all(|word| declared.contains(word)));
    let known = words::all();
    declared.retain(|word| known.iter().all(|known| known.word != *word));
    assert!(declared.is_empty(), "add the enums of these words to src/cli/words.rs: {declared:?}");
}
