//! The caller's own DATABASE_URL. The caller's shell expands `"$DATABASE_URL"` in an argument before the tool can replace
//! the variable, so the program would use the caller's database. The URL may hold a password.

use std::env;
use std::ffi::OsString;

/// Whether one of `words` contains the caller's URL, and that differs from `new_url`.
pub(super) fn is_in(words: &[OsString], new_url: &str) -> bool {
    read().is_some_and(|url| url != new_url && words.iter().any(|word| word.to_string_lossy().contains(&url)))
}

/// Makes words of the command line fit for a message.
pub(crate) fn hide(text: &str) -> String {
    read().map_or_else(|| text.to_owned(), |url| text.replace(&url, "$DATABASE_URL"))
}

/// Returns the variable if it is a URL or a connection string that names something. Ordinary arguments would contain a
/// value such as `postgres`.
fn read() -> Option<String> {
    let value = env::var_os("DATABASE_URL")?.to_string_lossy().into_owned();
    let mut parts = ["://", "host=", "dbname="].into_iter().filter_map(|marker| value.split_once(marker));
    parts.any(|(_, rest)| rest.contains(char::is_alphanumeric)).then_some(value)
}
