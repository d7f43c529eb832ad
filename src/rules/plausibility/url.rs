//! Detects URLs whose password was pasted in without percent-encoding.
//!
//! Such a URL often still parses, but means something else: `postgresql://app:1234#x@db/app` has the host `app` and the port
//! 1234. A correct URL with a port and an `@` in its path or query looks very similar, so ambiguous cases are not reported.

/// The rule of [`has_scheme`], as the `pattern` of a contract.
pub(crate) const SCHEME_PATTERN: &str = "^[A-Za-z][A-Za-z0-9+.:_-]*://";

/// Whether the text is one URL whose password has `#`, `/`, `?`, `@`, a space or a stray `%`.
pub(super) fn has_unescaped_password(text: &str) -> bool {
    let Some((scheme, rest)) = text.split_once("://") else { return false };
    let is_template = ["{{", "${", "$(", "%(", ":%s@"].iter().any(|opening| rest.contains(opening));
    let is_more_than_one_url = rest.contains('\n') || rest.contains("://");
    // RFC 3986 allows no `_` in a scheme, so a program that accepts one may not need percent-encoding either.
    let is_standard = is_scheme(scheme) && !scheme.contains('_');
    if !is_standard || is_template || is_more_than_one_url {
        return false;
    }

    let (authority, tail) = split_authority(rest);
    let Some((user, after_colon)) = authority.split_once(':') else { return false };
    // In `[::1]:5432` and `a:5432,b:5432`, the first colon does not begin a password.
    if user.starts_with('[') || starts_with_port(after_colon) {
        return false;
    }

    match after_colon.rsplit_once('@') {
        Some((password, host)) => is_parsed_password_unescaped(password, host, tail),
        None => is_password_taken_for_port(after_colon, tail),
    }
}

/// Checks a URL that a parser reads as `user:password@host`, followed by `tail`.
fn is_parsed_password_unescaped(password: &str, host: &str, tail: &str) -> bool {
    // A list of hosts with a login each is no mistake: `user:pw@a,user:pw@b`.
    if password.contains('@') && password.contains(',') {
        return false;
    }
    if needs_escaping(password) && is_host(host) {
        return true;
    }
    // The password may go on in the tail, as in `app:p@ss#word@db`. After a `/` or `?`, a second `@` is too common to
    // report: `app:pw@db/app?user=me@example.com`.
    tail.starts_with('#') && split_at_later_host(tail).is_some()
}

/// Checks a URL that a parser reads as `host:port`, followed by `tail`. A parser reads `user:password@host` that way if the
/// password has a `/`, `?` or `#`. The real `@host` is then in the tail.
fn is_password_taken_for_port(port: &str, tail: &str) -> bool {
    let Some((before_host, host)) = split_at_later_host(tail) else { return false };
    // `app:pa#ss@db` has no valid port, so it can only be a login.
    if !is_number(port) {
        return true;
    }
    // In `app:1234#x@db`, a fragment would follow the port directly. A real URL has a path there.
    if tail.starts_with('#') {
        return true;
    }
    // A second port gives `app:12/ab@db:5432` away, unless it is in a parameter: `db:5432/app?name=a@b:1`.
    let has_second_port = host.rsplit_once(':').is_some_and(|(_, digits)| is_number(digits));
    let is_in_parameter = before_host.contains('=');
    has_second_port && !is_in_parameter
}

/// If a host follows the last `@` of `tail`, returns the text before that `@` and the host.
fn split_at_later_host(tail: &str) -> Option<(&str, &str)> {
    let (before, after) = tail.rsplit_once('@')?;
    let (host, _) = split_authority(after);
    is_host(host).then_some((before, host))
}

/// Whether the text begins like a URL, so that it matches [`SCHEME_PATTERN`].
pub(crate) fn has_scheme(text: &str) -> bool {
    text.split_once("://").is_some_and(|(scheme, _)| is_scheme(scheme))
}

/// The user and the password as they are written in the URL, if it has a password. The caller checks the scheme.
pub(crate) fn user_info(text: &str) -> Option<(&str, &str)> {
    let (_, rest) = text.split_once("://")?;
    let (authority, _) = split_authority(rest);
    let (login, _) = authority.rsplit_once('@')?;
    login.split_once(':')
}

/// Whether the text is a URL scheme, including those like `postgresql+asyncpg`, `jdbc:postgresql` and `SASL_SSL`.
fn is_scheme(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "+-.:_".contains(letter))
}

/// Splits the text at the first `/`, `?` or `#`, which is where a URL parser ends the authority.
fn split_authority(text: &str) -> (&str, &str) {
    text.split_at(text.find(['/', '?', '#']).unwrap_or(text.len()))
}

/// Whether the text starts with a port number followed by more hosts (`,`), JDBC properties (`;`) or prose (a space).
fn starts_with_port(text: &str) -> bool {
    text.split_once([',', ';', ' ']).is_some_and(|(port, _)| is_number(port))
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether the text looks like a host or a comma-separated list of hosts, with optional ports.
fn is_host(text: &str) -> bool {
    !text.is_empty()
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-._:,[]".contains(letter))
}

fn needs_escaping(password: &str) -> bool {
    let is_escape =
        |rest: &str| rest.get(..2).is_some_and(|pair| pair.bytes().all(|it| it.is_ascii_hexdigit()));
    password.contains(['@', ' ']) || !password.split('%').skip(1).all(is_escape)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unescaped_passwords_are_found() {
        for url in [
            "postgresql://portal:1234#abc@db.example.test:5432/portal",
            "postgresql://app:1234#x@db/app",
            "postgresql://app:pa#ss@db/app",
            "postgresql+asyncpg://app:Zm9v/YmFy@db/app?ssl=true",
            "postgresql://app:12/ab@db:5432/app",
            "mysql://app:why?not@db",
            "redis://:/abc@cache:6379/0",
            "amqp://app:p@ss@broker/vhost",
            "amqp://app:p@ss#word@broker/vhost",
            "mongodb://app:two words@a:27017,b:27017/app",
            "smtp://me@example.com:100%sure@mail.example.com:587",
            "jdbc:postgresql://app:a%@db/app",
        ] {
            assert!(has_unescaped_password(url), "{url}");
        }
    }

    #[test]
    fn urls_that_only_resemble_them_are_accepted() {
        for url in [
            "postgresql://app:p%40ss%23@db:5432/app",
            "postgresql://app:secret@db/app?user=me@example.com",
            "postgresql://me@db:5432/app?application_name=a@b:1",
            "postgresql://a:5432,b:5432/app?user=me@example.com",
            "postgresql://[::1]:5432/app?user=me@example.com",
            "postgresql://app:{{ .password }}@db/app",
            "postgresql://app:%(password)s@db/app",
            "smtp://me@example.com:secret@mail.example.com",
            "https://example.com:8443/hooks?to=me@example.com",
            "https://example.com:8443/#/users/me@example.com",
            "https://npm.example.com:4873/@scope/package",
            "https://example.com/users/me:x@example.com",
            "oci://images.example.com:5000/app@sha256:0a1b",
            "rabbit://app:secret@a:5672,app:secret@b:5672/nova",
            "redis://:secret@a:6379,redis://:secret@b:6379",
            "jdbc:sqlserver://db:1433;user=app@db;password=p@ss",
            "mysql://app:pa#ss@tcp(db:3306)/app",
            "mysql://app:p@ss@tcp(db:3306)/app",
            "app:p@ss@db/app",
            "postgresql+psycopg_async://app:pa#ss@db/app",
            "see https://app:a b@db",
            "a: https://app:a\nb: me@example.com",
        ] {
            assert!(!has_unescaped_password(url), "{url}");
        }
    }
}
