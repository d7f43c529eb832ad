//! Annotations of a GitHub Actions workflow: one command a finding, which GitHub shows at its line of the pull request.
//!
//! The commands are `::level key=value,…::message`; what would end a part of them is escaped, so a name in a manifest
//! can neither end its command nor begin another one.

use super::files::Files;
use super::{Entry, Finding, findings};
use crate::cli::exit::printable;
use crate::rules::finding::Severity;

/// How many annotations of one level GitHub shows of a step.
const SHOWN: usize = 10;

/// One command for each finding.
pub fn render(entries: &[Entry], files: &Files) -> String {
    let mut text: String = findings(entries).map(|(entry, finding)| command(entry, finding, files)).collect();
    let count = |severity| findings(entries).filter(|(_, finding)| finding.severity == severity).count();
    if [Severity::Error, Severity::Warning, Severity::Note].into_iter().any(|level| count(level) > SHOWN) {
        text += "::notice title=covenant::";
        text += "GitHub shows only the first 10 errors, warnings and notices of a step; its log has all\n";
    }
    text
}

fn command(entry: &Entry, finding: &Finding, files: &Files) -> String {
    let level = if finding.severity == Severity::Note { "notice" } else { finding.severity.as_str() };
    let place = match files.name(entry.file_of(finding)) {
        Some(file) => format!("file={},line={},", property(&file), entry.line_of(finding)),
        None => String::new(),
    };
    let title = match &entry.kind {
        Some(kind) => format!("{kind} {}: {}", entry.title(), finding.reason),
        None => finding.reason.to_owned(),
    };
    format!("::{level} {place}title={}::{}\n", property(&title), data(&message(entry, finding)))
}

fn message(entry: &Entry, finding: &Finding) -> String {
    let mut lines = vec![finding.sentence()];
    lines.extend(entry.hints(finding));
    for related in finding.related() {
        lines.push(if entry.file_at(related) == entry.file_of(finding) {
            format!("line {}: {}", entry.line_at(related), related.message)
        } else {
            entry.prefix(related) + &related.message
        });
    }
    lines.join("\n")
}

/// A message: what would end the line is escaped, what would steer the terminal of a log too.
fn data(text: &str) -> String {
    printable(&text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A"))
}

/// A property: what would end it is escaped too.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_in_a_name_ends_a_command_or_a_part_of_it() {
        assert_eq!(data("100%\r\n::error::x\u{1b}\u{202e}"), r"100%25%0D%0A::error::x\x1b\u202e");
        assert_eq!(property("a,b:c%\n"), "a%2Cb%3Ac%25%0A");
    }
}
