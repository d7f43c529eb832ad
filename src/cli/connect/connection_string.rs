//! Reads connection strings: libpq's settings, such as `host=db dbname='my shop'`, and URLs, which give the same settings.

use std::collections::BTreeMap;

/// The values of a connection string, by keyword.
pub(super) type Settings<'a> = BTreeMap<&'a str, String>;

/// The settings of each URL of PostgreSQL in `word`, which may be a script or SQL.
pub(super) fn urls_in(word: &str) -> impl Iterator<Item = Settings<'_>> {
    let word = without_expansions(word);
    let is_script = word.contains(char::is_whitespace);
    let is_end = move |letter: char| is_script && (letter.is_whitespace() || "'`;|<>)".contains(letter));
    let starts: Vec<_> =
        word.to_ascii_lowercase().match_indices("postgres").map(|(start, _)| start).collect();
    starts.into_iter().filter_map(move |start| {
        let (before, rest) = word.split_at(start);
        url_settings(&rest.split(is_end).next()?.replace('"', ""), before.ends_with("jdbc:"))
    })
}

/// Shortens each `${…}` to `$`. The caller's shell has left it alone, so it stands for one of the Tenant's variables.
fn without_expansions(word: &str) -> String {
    let mut parts = word.split("${");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + "$" + part.split_once('}').map_or(part, |(_, rest)| rest))
}

/// `None` unless `url` is one of PostgreSQL. Its scheme may name a driver, as in `postgresql+psycopg2`.
fn url_settings(url: &str, is_jdbc: bool) -> Option<Settings<'static>> {
    let (rest, query) = url.split_once('?').unwrap_or((url, ""));
    let (scheme, rest) = rest.split_once(':')?;
    let is_postgresql = matches!(&*scheme.split('+').next()?.to_ascii_lowercase(), "postgres" | "postgresql");
    let (authority, mut database) = match rest.strip_prefix("//") {
        Some(rest) if is_postgresql => rest.split_once('/').unwrap_or((rest, "")),
        None if is_postgresql && is_jdbc => ("", rest),
        _ => return None,
    };
    let (mut host, mut port) = split_port(authority.rsplit('@').next()?);

    let mut settings = Settings::new();
    for (name, value) in query.split('&').filter_map(|parameter| parameter.split_once('=')) {
        match name {
            "host" | "PGHOST" => host = value,
            "port" | "PGPORT" => port = value,
            "dbname" | "database" | "PGDBNAME" => database = value,
            "hostaddr" => _ = settings.insert("hostaddr", value.to_owned()),
            "service" => _ = settings.insert("service", value.to_owned()),
            _ => {}
        }
    }
    if port.is_empty() && !host.is_empty() && !host.starts_with('$') {
        port = "5432";
    }

    // libpq takes a missing part from the variables. JDBC does not read them.
    let parts = [("host", host), ("port", port), ("dbname", database)].into_iter();
    let given = parts.filter(|(name, value)| !value.is_empty() || (is_jdbc && *name != "port"));
    settings.extend(given.map(|(name, value)| (name, value.to_owned())));
    Some(settings)
}

/// Splits `HOST:PORT`, either of which may be empty. A list of servers gives a host or a port that matches nothing.
fn split_port(server: &str) -> (&str, &str) {
    match server.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, rest)) => (host, rest.strip_prefix(':').unwrap_or(rest)),
        None => server.split_once(':').unwrap_or((server, "")),
    }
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
