//! The findings in the reports of the command-line tool.

fn cli_check_report() {
    use covenant::cli::check::report::{Finding, Part};
    use covenant::cli::input::object::Place;
    use covenant::rules::finding::Severity;

    fields! { Finding =>
        severity: Severity, reason: &'static str, field: Option<String>, key: Option<String>, message: String,
        rule: Option<String>, place: Option<String>, parts: Vec<Part>, hint: Option<String>,
        other_end: Option<Place>, changed_at: Option<Place>,
    }
}
