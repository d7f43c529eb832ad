//! Tests of whole patterns: the constructs where Go differs from other regex dialects, the limits, and a comparison with two
//! independent matchers. The comparison with Go itself is in `tests/go_oracle`.

mod agreement;
mod characters;
mod limits;
mod operators;

use super::{Budget, Program};

/// Whether `pattern` matches `value`. Panics if the pattern does not compile.
pub(super) fn matches(pattern: &str, value: &[u8]) -> bool {
    Program::compile(pattern)
        .unwrap_or_else(|error| panic!("{pattern}: {error}"))
        .is_match(value, &mut Budget::default())
        .unwrap()
}

/// Returns the error message for an invalid pattern. Panics if the pattern compiles.
pub(super) fn error(pattern: &str) -> String {
    Program::compile(pattern).expect_err(pattern).to_string()
}

/// Checks that `pattern` matches each of `yes` and none of `no`.
pub(super) fn check(pattern: &str, yes: &[&str], no: &[&str]) {
    for value in yes {
        assert!(matches(pattern, value.as_bytes()), "{pattern} should match {value:?}");
    }
    for value in no {
        assert!(!matches(pattern, value.as_bytes()), "{pattern} should not match {value:?}");
    }
}

/// Asserts that each pattern fails to compile with the error `code`. A row is (pattern, the part that the error quotes).
pub(super) fn refuse(code: &str, rows: &[(&str, &str)]) {
    for (pattern, expression) in rows {
        assert_eq!(error(pattern), format!("error parsing regexp: {code}: `{expression}`"), "{pattern}");
    }
}
