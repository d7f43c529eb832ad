//! Extracts the SQL that a condition's message asks an administrator to run.

/// Extracts the blocks of SQL from a condition's `message`. Each block follows the text "runs: ", and ends at a semicolon
/// that is followed by a new sentence or the end of the message. Panics if `message` contains no SQL.
pub fn statements(message: &str) -> Vec<String> {
    let advice = regex::Regex::new("runs: (.*?;)(?: [A-Z][a-z ]|$)").unwrap();
    let found: Vec<String> = advice.captures_iter(message).map(|found| found[1].to_owned()).collect();
    assert!(!found.is_empty(), "no statement in: {message}");
    found
}
