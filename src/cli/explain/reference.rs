//! Reads what only the generated reference has: the examples of findings, whose messages come from real scans, and the
//! meanings of annotations, labels and finalizers.

use crate::cli::layout::paragraphs;

const FINDINGS: &str = include_str!("../../../docs/reference/findings.md");
const NAMES: &str = include_str!("../../../docs/reference/annotations.md");

/// The example and the fix of a finding of `covenant scan`, formatted to follow its meaning.
pub(super) fn example(reason: &str, width: usize) -> Option<String> {
    let section =
        FINDINGS.split("\n## ").find_map(|section| section.strip_prefix(reason)?.strip_prefix("\n\n"))?;
    let (_meaning, rest) = section.split_once("\n\n")?;
    let prose = |text: &str| paragraphs(text.trim(), 4, width);
    let block = |fence: &str| Some(rest.split_once(fence)?.1.split_once("```")?.0);
    let (Some(diff), Some(message)) = (block("```diff\n"), block("```text\n")) else {
        return Some(format!("\n{}", prose(rest)));
    };
    let diff: String = diff.lines().flat_map(|line| ["      ", line, "\n"]).collect();
    let legend = prose("In this example, the lines with - cause the finding, and the lines with + fix it:");
    Some(format!("\n{legend}\n{diff}\n{}", prose(message)))
}

/// The annotations, labels and finalizers, each with its category and meaning.
pub(super) fn names() -> impl Iterator<Item = (&'static str, &'static str, String)> {
    let sections = [("Annotations\n", "annotation"), ("Labels\n", "label"), ("Finalizers\n", "finalizer")];
    sections.into_iter().flat_map(|(heading, category)| {
        let section = NAMES.split("\n## ").find(|section| section.starts_with(heading)).unwrap_or_default();
        section.lines().filter_map(move |row| {
            let (name, meaning) = row.strip_prefix("| `")?.strip_suffix(" |")?.split_once("` | ")?;
            Some((name, category, meaning.replace("&lt;", "<").replace('\\', "")))
        })
    })
}
