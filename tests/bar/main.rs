//! `cargo bar quick|medium|nightly [NAME…]` tests Covenant's real processes against performance and robustness limits.
//! Each check is called a "row", because it prints one row of the result table.
//!
//! A row has four tab-separated columns: the name, `PASS`, `FAIL` or `SKIP`, the measurement, and the pass criterion. The
//! exit code is 1 if a check fails or cannot run, and 2 for bad arguments. `--skip=NAME` leaves a check out.
//!
//! Each check belongs to a class, which says how long it takes. `.ci/run` runs the quick checks that need no idle machine,
//! and `.ci/run nightly` runs all classes.
//!
//! The checks are in `rows`. The other modules provide a client that behaves like an API server, helpers to start and
//! observe processes, and a shared control plane.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, clippy::indexing_slicing, missing_docs)]
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a table for whoever runs it")]

mod baseline;
mod caller;
mod cluster;
mod faulty;
mod figures;
mod load;
mod rig;
mod row;
mod rows;
mod waiting;
mod webhook;

use std::process::ExitCode;

use row::{Class, Row, Verdict};

/// The `cargo bar` alias passes this as the first argument. It is required, so that `cargo test quick` does not start the
/// quick checks by accident.
const MARK: &str = "bar";

fn main() -> ExitCode {
    harness::cluster::keep_default_settings();
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments.as_slice() {
        [rows::fuzz::MARK, rest @ ..] => rows::fuzz::main(rest),
        [rows::renewal::MARK, rest @ ..] => rows::renewal::main(rest),
        [MARK] => refuse("name a class of rows: quick, medium or nightly"),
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

fn run(class: Class, arguments: &[&str]) -> ExitCode {
    let excluded: Vec<&str> =
        arguments.iter().filter_map(|argument| argument.strip_prefix("--skip=")).collect();
    let ids: Vec<&str> =
        arguments.iter().copied().filter(|argument| !argument.starts_with("--skip=")).collect();
    let all = rows::all();
    if let Some(unknown) =
        ids.iter().chain(&excluded).find(|id| !all.iter().any(|row| [row.name, row.id].contains(id)))
    {
        let names: Vec<&str> = all.iter().map(|row| row.name).collect();
        return refuse(&format!("there is no row {unknown}; use one of {}", names.join(", ")));
    }
    let variants: Vec<(&str, Class)> = all.iter().map(|row| (row.id, row.class)).collect();
    let (mut passed, mut failed, mut skipped) = (0, 0, 0);
    for row in all {
        // If the command line names checks, run them even if they belong to another class. Otherwise, run every check of the
        // requested class (quick, medium or nightly).
        //
        // Some checks, such as `fuzz`, have versions in several classes. If the requested class has a version, run only that
        // one.
        let has_variant = |row: &Row| variants.contains(&(row.id, class));
        let is_named =
            (ids.contains(&row.name) || ids.contains(&row.id)) && (row.class == class || !has_variant(&row));
        let is_selected = if ids.is_empty() { row.class == class } else { is_named };
        if !is_selected || excluded.contains(&row.name) || excluded.contains(&row.id) {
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
    ExitCode::from(u8::from(failed + skipped > 0))
}
