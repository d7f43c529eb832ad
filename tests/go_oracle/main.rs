//! Checks that our Rust ports of Go functions give the same results as real Go, on generated input. Covers regular
//! expressions, durations, quoting, JSON and time parsing.
//!
//! These tests need `go` 1.27 or later on the PATH, so they run only with `--ignored`. `.ci/run` passes that flag.
//!
//! The ports follow Go 1.27 with Unicode 16. `generate.rs` avoids input on which other Go releases behave differently.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]

mod generate;
mod oracle;

use covenant::format::{json, rfc3339};
use covenant::go::regexp::{Budget, PatternCode, Program};
use covenant::go::{duration, quote};
use oracle::{Oracle, Question};

#[test]
#[ignore = "needs Go"]
fn patterns() {
    let oracle = Oracle::get();
    let cases = generate::patterns(10_000);
    let questions: Vec<Question> = cases
        .iter()
        .map(|(pattern, values)| Question::new("pattern", pattern.as_bytes()).with_values(values))
        .collect();
    let answers = oracle.ask(&questions);

    let (mut compared, mut refused) = (0, 0);
    for ((pattern, values), answer) in cases.iter().zip(answers) {
        match Program::compile(pattern) {
            // Skip patterns that exceed our size limits, because Go does not have those limits.
            Err(error) if matches!(error.code(), PatternCode::TooLarge | PatternCode::TooLong) => {}
            Err(error) => {
                assert_eq!(answer.error, error.to_string(), "{pattern:?}");
                refused += 1;
            }
            Ok(program) => {
                assert_eq!(answer.error, "", "{pattern:?} is accepted here");
                for (value, expected) in values.iter().zip(&answer.matches) {
                    let matched = program.is_match(value, &mut Budget::default());
                    assert_eq!(matched, Ok(*expected), "{pattern:?} {:?}", String::from_utf8_lossy(value));
                    compared += 1;
                }
            }
        }
    }

    // The comparison is only meaningful with plenty of both valid and invalid input.
    assert!(compared > 20_000 && refused > 1_500, "{compared} compared, {refused} refused");
}

#[test]
#[ignore = "needs Go"]
fn durations() {
    let oracle = Oracle::get();
    let texts = generate::durations(5_000);
    let questions: Vec<Question> =
        texts.iter().map(|text| Question::new("duration", text.as_bytes())).collect();

    let mut valid = 0;
    for (text, answer) in texts.iter().zip(oracle.ask(&questions)) {
        match duration::parse(text) {
            Ok(parsed) => {
                assert_eq!(answer.nanoseconds, parsed.nanoseconds().to_string(), "{text:?}");
                assert_eq!(answer.written, parsed.to_string(), "{text:?}");
                valid += 1;
            }
            Err(error) => assert_eq!(answer.error, error.to_string(), "{text:?}"),
        }
    }

    assert!(valid > 500 && valid < texts.len() - 500, "{valid} valid");
}

#[test]
#[ignore = "needs Go"]
fn quoting() {
    let oracle = Oracle::get();
    let texts = generate::texts(5_000);
    let questions: Vec<Question> = texts.iter().map(|text| Question::new("quote", text.as_bytes())).collect();
    for (text, answer) in texts.iter().zip(oracle.ask(&questions)) {
        assert_eq!(answer.written, quote::quote(text));
        assert_eq!(answer.json, quote::json_string(text));
    }
}

#[test]
#[ignore = "needs Go"]
fn json_syntax() {
    let oracle = Oracle::get();
    let texts = generate::json(5_000);
    let questions: Vec<Question> = texts.iter().map(|text| Question::new("json", text.as_bytes())).collect();
    let mut valid = 0;
    for (text, answer) in texts.iter().zip(oracle.ask(&questions)) {
        assert_eq!(answer.valid, json::is_valid(text.as_bytes()), "{text:?}");
        valid += usize::from(answer.valid);
    }
    assert!(valid > 1_000 && valid < texts.len() - 1_000, "{valid} valid");
}

#[test]
#[ignore = "needs Go"]
fn times() {
    let oracle = Oracle::get();
    // Our parser is stricter than Go's, which also accepts a one-digit hour or a comma before the fraction. So expect Go's
    // result only if the input matches this RFC 3339 grammar. Our parser must reject all other input.
    let grammar = r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)$";
    let grammar = regex::bytes::RegexBuilder::new(grammar).unicode(false).build().unwrap();

    let texts = generate::times(5_000);
    let questions: Vec<Question> = texts.iter().map(|text| Question::new("time", text.as_bytes())).collect();

    let mut valid = 0;
    for (text, answer) in texts.iter().zip(oracle.ask(&questions)) {
        let parsed = rfc3339::parse(text).map(|instant| {
            // Use Euclidean division, because Go's nanosecond part is never negative, even before 1970.
            let whole = instant.as_nanosecond();
            format!("{}.{:09}", whole.div_euclid(1_000_000_000), whole.rem_euclid(1_000_000_000))
        });
        let expected = if grammar.is_match(text.as_bytes()) { answer.nanoseconds } else { String::new() };
        assert_eq!(parsed.unwrap_or_default(), expected, "{text:?}");
        valid += usize::from(!expected.is_empty());
    }

    assert!(valid > 1_000 && valid < texts.len() - 1_000, "{valid} valid");
}
