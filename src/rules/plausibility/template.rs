//! Detects the errors that a Go template prints into its output, instead of failing.

use super::url;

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

/// What a template prints for a missing field, also after `urlquery`. A generated password can contain `<nil>`, so these
/// count only as the whole password of a URL.
const MISSING_PASSWORDS: [&str; 4] = ["<nil>", "%3Cnil%3E", "%3Cno+value%3E", "%3Cno%20value%3E"];

/// Whether the text has `<no value>` or an error of `printf` such as `%!s(float64=5432)`, is a URL whose password was
/// missing, or is a whole map as Go prints it.
///
/// A script or a template may mention these texts, and a file may have one in a setting that nothing reads. So several lines,
/// or a line with `{{`, are not reported.
pub(super) fn has_error(text: &str) -> bool {
    let is_missing = |(_, password)| MISSING_PASSWORDS.contains(&password);
    let lacks_password = || url::has_scheme(text) && url::user_info(text).is_some_and(is_missing);
    let is_map = text.starts_with("map[") && text.ends_with(']');
    !text.contains('\n')
        && (is_map
            || text.contains("<no value>")
            || text.split('%').skip(1).any(is_printf_error)
            || lacks_password())
        && !text.contains("{{")
}

/// Whether the text after a `%` is an error of `printf`.
fn is_printf_error(text: &str) -> bool {
    let Some(error) = text.strip_prefix('!') else { return false };

    // Any character can be the verb: if a password that ends in `%` is part of the format, it is the `@` before the host.
    let mut after_verb = error.chars();
    after_verb.next();
    let cause = after_verb.as_str().strip_prefix('(');

    cause.is_some_and(|cause| CAUSES.iter().any(|known| cause.starts_with(known)))
        || WITHOUT_VERB.iter().any(|known| error.starts_with(known))
}
