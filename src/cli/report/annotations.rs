//! GitHub Actions annotations: one workflow command per finding, which GitHub shows inline in the pull request.
//!
//! The format is `::level key=value,…::message`. Delimiters are escaped, so that a name in a manifest cannot end a
//! command or start another.

use super::entry::{Entry, Finding, Part, findings};
use super::files::FileNames;
use crate::cli::exit::printable;
use crate::rules::finding::Severity;

/// GitHub shows at most this many annotations of each severity for one workflow step.
const SHOWN: usize = 10;

/// Renders each finding as a GitHub workflow command.
pub(crate) fn render(entries: &[Entry], files: &FileNames) -> String {
    let mut text: String = findings(entries).map(|(entry, finding)| command(entry, finding, files)).collect();
    let count = |severity| findings(entries).filter(|(_, finding)| finding.severity == severity).count();
    if [Severity::Error, Severity::Warning, Severity::Note].into_iter().any(|level| count(level) > SHOWN) {
        text += "::notice title=covenant::";
        text += "GitHub shows only the first 10 errors, warnings and notices of a step; see the step's log for all of them\n";
    }
    text
}

fn command(entry: &Entry, finding: &Finding, files: &FileNames) -> String {
    let level = if finding.severity == Severity::Note { "notice" } else { finding.severity.as_str() };
    let (file, line) = entry.place_in_diff(finding);
    let place = match files.name(file) {
        Some(file) => format!("file={},line={line},", property(&file)),
        None => String::new(),
    };
    let title = match &entry.kind {
        Some(kind) => format!("{kind} {}: {}", entry.title(), finding.reason),
        None => finding.reason.to_owned(),
    };
    format!("::{level} {place}title={}::{}\n", property(&title), data(&message(entry, finding)))
}

fn message(entry: &Entry, finding: &Finding) -> String {
    // A finding about a field has a complete message. That of another may only sum up its parts, without their remedies.
    let mut lines = vec![match finding.parts.first() {
        Some(first) if finding.field.is_none() => with_remedy(first),
        _ => finding.sentence(),
    }];

    lines.extend(entry.hints_in_diff(finding));
    for related in finding.related() {
        lines.push(if entry.file_at(related) == entry.file_of(finding) {
            format!("line {}: {}", entry.line_at(related), with_remedy(related))
        } else {
            entry.prefix(related) + &with_remedy(related)
        });
    }
    lines.join("\n")
}

fn with_remedy(Part { message, remedy, .. }: &Part) -> String {
    if remedy.is_empty() { message.clone() } else { format!("{message}; {remedy}") }
}

/// Escapes line breaks and control characters in a message.
fn data(text: &str) -> String {
    printable(&text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A"))
}

/// Escapes a property value, in which `:` and `,` are delimiters too.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_delimiters_are_escaped() {
        assert_eq!(data("100%\r\n::error::x\u{1b}\u{202e}"), r"100%25%0D%0A::error::x\x1b\u202e");
        assert_eq!(property("a,b:c%\n"), "a%2Cb%3Ac%25%0A");
    }
}
