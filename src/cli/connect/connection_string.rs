//! Reads libpq's connection strings, such as `host=db dbname='my shop'`.

use std::collections::BTreeMap;

/// The values of a connection string, by keyword.
pub(super) type Settings<'a> = BTreeMap<&'a str, String>;

/// The connection string that an argument is, or has as a flag's value. `before` is the preceding argument.
pub(super) fn settings_in<'a>(word: &'a str, before: &str, program: &str) -> Option<Settings<'a>> {
    let (flag, value) = if word.starts_with('-') { word.split_once('=')? } else { (before, word) };
    // Try `-dVALUE` last. It would read `-dsn=host=other` as the setting `sn`, and miss the host.
    let settings = settings(value).or_else(|| settings(word.strip_prefix("-d")?))?;

    // A variable of `psql` or of a task runner looks like a connection string with one setting.
    let is_task_runner = matches!(program.rsplit('/').next(), Some("make" | "just" | "task"));
    let is_variable =
        settings.len() == 1 && (is_task_runner || matches!(flag, "-v" | "--set" | "--variable"));
    (!is_variable).then_some(settings)
}

/// Parses `text` as a whole. `None` unless it is a connection string that names a server or a database.
pub(super) fn settings(text: &str) -> Option<Settings<'_>> {
    let mut settings = Settings::new();
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let (keyword, after) = rest.split_once('=')?;
        let keyword = keyword.trim_end();
        if !keyword.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_') {
            return None;
        }
        let (value, after) = split_value(after.trim_start())?;
        settings.insert(keyword, value);
        rest = after.trim_start();
    }

    ["host", "hostaddr", "dbname", "service"]
        .iter()
        .any(|name| settings.contains_key(name))
        .then_some(settings)
}

/// The value at the start of `text`, and what follows it. `None` if a quote is not closed.
fn split_value(text: &str) -> Option<(String, &str)> {
    let quoted = text.strip_prefix('\'');
    let mut letters = quoted.unwrap_or(text).chars();
    let mut value = String::new();
    while let Some(letter) = letters.next() {
        let is_end = if quoted.is_some() { letter == '\'' } else { letter.is_whitespace() };
        if is_end {
            return Some((value, letters.as_str()));
        }
        value.extend(if letter == '\\' { letters.next() } else { Some(letter) });
    }
    quoted.is_none().then_some((value, ""))
}
