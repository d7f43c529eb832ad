//! The SQL that a condition's message tells a person to run.

/// Each run of statements in a message: from "runs: " to the semicolon before the next sentence.
pub fn statements(message: &str) -> Vec<String> {
    let advice = regex::Regex::new("runs: (.*?;)(?: [A-Z][a-z ]|$)").unwrap();
    let found: Vec<String> = advice.captures_iter(message).map(|found| found[1].to_owned()).collect();
    assert!(!found.is_empty(), "no statement in: {message}");
    found
}
