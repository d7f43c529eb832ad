//! Detects the errors that a Go template prints into its output, instead of failing.

/// What Go's `printf` writes after `%!s(`, or the same with another verb. Generated passwords can contain `%!s(` itself.
const CAUSES: [&str; 10] = [
    "<nil>)",
    "MISSING)",
    "BADINDEX)",
    "bool=",
    "float64=",
    "int=",
    "int32=",
    "int64=",
    "json.Number=",
    "string=",
];

/// What Go's `printf` writes after `%!` for an error that belongs to no verb.
const WITHOUT_VERB: [&str; 4] = ["(EXTRA ", "(NOVERB)", "(BADWIDTH)", "(BADPREC)"];

/// Whether the text has `<no value>`, or an error of `printf` such as `%!s(float64=5432)`.
///
/// A script or a template may mention these texts, and a file may have one in a setting that nothing reads. So several lines,
/// or a line with `{{`, are not reported.
pub(super) fn has_error(text: &str) -> bool {
    !text.contains('\n')
        && (text.contains("<no value>") || text.split('%').skip(1).any(is_printf_error))
        && !text.contains("{{")
}

/// Whether the text after a `%` is an error of `printf`.
fn is_printf_error(text: &str) -> bool {
    let Some(error) = text.strip_prefix('!') else { return false };
    let after_verb = error.strip_prefix(|verb: char| verb.is_ascii_alphabetic());
    match after_verb.and_then(|rest| rest.strip_prefix('(')) {
        Some(cause) => CAUSES.iter().any(|known| cause.starts_with(known)),
        None => WITHOUT_VERB.iter().any(|known| error.starts_with(known)),
    }
}
