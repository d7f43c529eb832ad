//! Extracts the SQL that a condition's message asks an administrator to run.

/// Returns each block of SQL in `message`. A block starts after "runs: " and ends at the semicolon before the next sentence.
/// Panics if there is none.
pub fn statements(message: &str) -> Vec<String> {
    let advice = regex::Regex::new("runs: (.*?;)(?: [A-Z][a-z ]|$)").unwrap();
    let found: Vec<String> = advice.captures_iter(message).map(|found| found[1].to_owned()).collect();
    assert!(!found.is_empty(), "no statement in: {message}");
    found
}
