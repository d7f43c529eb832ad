//! `cargo bar quick|medium|nightly [NAME…]`: checks Covenant's performance and robustness limits against the real processes. Each check is
//! called a row.
//!
//! Prints one tab-separated line per row (name, `PASS`, `FAIL` or `SKIP`, measurement, pass criterion), then the counts. Exits with 1 if a
//! row fails and with 2 on bad arguments. Quick rows run per commit, medium rows daily, nightly rows on demand. A plain `cargo test` passes
//! no class, so nothing runs.
//!
//! Besides the rows, this crate has a client that behaves like an API server, helpers to start and observe processes, and a shared control
//! plane.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a table for whoever runs it")]

#[allow(dead_code, reason = "the tests of the alerts use the rest of it")]
#[path = "../support/alerts/mod.rs"]
mod alerts;
#[allow(dead_code, unused_imports, reason = "the tests of the API server use the rest of it")]
#[path = "../corpus/case/mod.rs"]
mod corpus;
#[path = "../support/field_errors.rs"]
mod field_errors;
#[allow(dead_code, unused_imports, reason = "the tests of the API server use the rest of it")]
#[path = "../support/mod.rs"]
mod support;

mod caller;
mod cluster;
mod faulty;
mod figures;
mod load;
mod reviews;
mod rig;
mod row;
mod rows;
mod webhook;

use std::process::ExitCode;

use row::{Class, Row, Verdict};

/// The first argument of the `cargo bar` alias. It keeps an ordinary test filter from being read as a class.
const MARK: &str = "bar";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments.as_slice() {
        [rows::fuzz::MARK, rest @ ..] => rows::fuzz::main(rest),
        [rows::renewal::MARK, rest @ ..] => rows::renewal::main(rest),
        [MARK] => {
            println!("0 passed, 0 failed, 0 skipped");
            ExitCode::SUCCESS
        }
        [MARK, class, ids @ ..] => match Class::parse(class).ok_or_else(|| unknown_class(class)) {
            Ok(class) => run(class, ids),
            Err(message) => refuse(&message),
        },
        _ => ExitCode::SUCCESS,
    }
}

fn unknown_class(class: &str) -> String {
    format!("{class:?} is no class of rows; use quick, medium or nightly")
}

fn refuse(message: &str) -> ExitCode {
    eprintln!("bar: {message}");
    ExitCode::from(2)
}

fn run(class: Class, ids: &[&str]) -> ExitCode {
    let all = rows::all();
    if let Some(unknown) = ids.iter().find(|id| !all.iter().any(|row| [row.name, row.id].contains(id))) {
        let names: Vec<&str> = all.iter().map(|row| row.name).collect();
        return refuse(&format!("there is no row {unknown}; use one of {}", names.join(", ")));
    }
    let forms: Vec<(&str, Class)> = all.iter().map(|row| (row.id, row.class)).collect();
    let (mut passed, mut failed, mut skipped) = (0, 0, 0);
    for row in all {
        // A row selected by name runs regardless of its class. If it has a variant per class, only the requested class's runs.
        let has_form = |row: &Row| forms.contains(&(row.id, class));
        let is_named =
            (ids.contains(&row.name) || ids.contains(&row.id)) && (row.class == class || !has_form(&row));
        let is_meant = if ids.is_empty() { row.class == class } else { is_named };
        if !is_meant {
            continue;
        }
        eprintln!("bar: {} begins", row.name);
        let outcome = row.run();
        match outcome.verdict {
            Verdict::Pass => passed += 1,
            Verdict::Fail => failed += 1,
            Verdict::Skip => skipped += 1,
        }
        println!("{}\t{}\t{}\t{}", row.name, outcome.verdict.as_str(), outcome.figure, row.pass_line);
    }
    println!("{passed} passed, {failed} failed, {skipped} skipped");
    ExitCode::from(u8::from(failed > 0))
}
