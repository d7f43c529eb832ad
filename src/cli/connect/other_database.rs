//! Finds arguments that would lead the program to another database than the Tenant's. The caller's shell expands
//! `"$DATABASE_URL"` or `$PGHOST` before the tool can replace them, and that server would also get the Tenant's password.

use std::ffi::OsString;

use super::address::{Address, parse_port};
use super::connection_string::{Settings, settings, settings_in};

const DEFAULT_PORT: u16 = 5432;

/// The Tenant's database, and the addresses that lead to its server.
pub(super) struct Target<'a> {
    pub(super) database: &'a str,
    pub(super) addresses: Vec<Address>,
}

impl Target<'_> {
    /// The position of the first of `words` that means another database. `own_url` is the caller's DATABASE_URL, which counts
    /// anywhere in a word. Other URLs and connection strings count only as a whole word or as a flag's value, because scripts
    /// and SQL are not parsed.
    pub(super) fn find_other(&self, words: &[OsString], own_url: Option<&str>) -> Option<usize> {
        let is_tenants =
            |url| self.is_meant_by(url) == Some(true) || settings(url).is_some_and(|it| self.fits(&it));
        let own_url = own_url.filter(|url| names_something(url) && !is_tenants(url));
        let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
        let program = words.first()?;
        let before = std::iter::once("").chain(words.iter().map(AsRef::as_ref));
        words.iter().zip(before).position(|(word, before)| {
            own_url.is_some_and(|url| word.contains(url))
                || values(word).any(|value| self.is_meant_by(value) == Some(false))
                || settings_in(word, before, program).is_some_and(|settings| !self.fits(&settings))
        })
    }

    /// Whether a connection string leads to this database. libpq takes a missing part from the variables.
    fn fits(&self, settings: &Settings<'_>) -> bool {
        let allows =
            |name, is_right: &dyn Fn(&str) -> bool| settings.get(name).is_none_or(|value| is_right(value));
        let is_server = |address: &Address| {
            allows("host", &|host| host.eq_ignore_ascii_case(&address.host))
                && allows("port", &|port| parse_port(port) == Some(address.port))
        };
        !settings.contains_key("service")
            && allows("dbname", &|database| database == self.database)
            && allows("hostaddr", &|host| self.addresses.iter().any(|address| address.host == host))
            && self.addresses.iter().any(is_server)
    }

    /// Whether `url` leads to this database. `None` if it is no URL of PostgreSQL.
    fn is_meant_by(&self, url: &str) -> Option<bool> {
        let (is_jdbc, rest) = after_scheme(url)?;
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (authority, mut database) = match rest.strip_prefix("//") {
            Some(rest) => rest.split_once('/').unwrap_or((rest, "")),
            None => ("", rest),
        };
        let (mut host, mut port) = split_port(authority.rsplit('@').next().unwrap_or_default());

        for (name, value) in query.split('&').filter_map(|parameter| parameter.split_once('=')) {
            match name {
                "host" | "PGHOST" => host = value,
                "port" | "PGPORT" => port = value,
                "dbname" | "database" | "PGDBNAME" => database = value,
                "hostaddr" if self.addresses.iter().any(|address| address.host == value) => {}
                "hostaddr" | "service" => return Some(false),
                _ => {}
            }
        }

        // libpq takes a missing part from the variables, which are the Tenant's. JDBC does not read them.
        let is_database = database == self.database || (database.is_empty() && !is_jdbc);
        let is_server = |address: &Address| {
            let has_port =
                if port.is_empty() { Some(DEFAULT_PORT) } else { parse_port(port) } == Some(address.port);
            match host {
                "" => !is_jdbc && (port.is_empty() || has_port),
                host => host.eq_ignore_ascii_case(&address.host) && has_port,
            }
        };
        Some(is_database && self.addresses.iter().any(is_server))
    }
}

/// Whether `value` is a URL or a connection string that names something. Ordinary arguments would contain a value such as
/// `postgres`.
fn names_something(value: &str) -> bool {
    let mut parts = ["://", "host=", "dbname="].into_iter().filter_map(|marker| value.split_once(marker));
    parts.any(|(_, rest)| rest.contains(char::is_alphanumeric))
}

/// The word itself, and the value that it has as `-FLAG=VALUE` or `-dVALUE`.
fn values(word: &str) -> impl Iterator<Item = &str> {
    let flag = word.strip_prefix('-');
    let assigned = flag.and_then(|flag| flag.split_once('=')).filter(|(name, _)| !name.contains(' '));
    [Some(word), assigned.map(|(_, value)| value), flag.and_then(|flag| flag.get(1..))].into_iter().flatten()
}

/// Whether `url` is for JDBC, and what follows its scheme. The scheme may name a driver, as in `postgresql+psycopg2`.
fn after_scheme(url: &str) -> Option<(bool, &str)> {
    if let Some(rest) = url.strip_prefix("jdbc:postgresql:") {
        return Some((true, rest));
    }
    let (scheme, rest) = url.split_once(':')?;
    let product = scheme.split('+').next().unwrap_or_default();
    let is_postgresql = ["postgres", "postgresql"].iter().any(|name| product.eq_ignore_ascii_case(name));
    (is_postgresql && rest.starts_with("//")).then_some((false, rest))
}

/// Splits `HOST:PORT`, either of which may be empty. A list of servers gives a host or a port that matches nothing.
fn split_port(server: &str) -> (&str, &str) {
    match server.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, rest)) => (host, rest.strip_prefix(':').unwrap_or(rest)),
        None => server.split_once(':').unwrap_or((server, "")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_refused(word: &str, own_url: Option<&str>) -> bool {
        let addresses = ["db:5432", "[::1]:15432"].map(|text| Address::parse(text).unwrap()).into();
        Target { database: "shop", addresses }.find_other(&[word.into()], own_url).is_some()
    }

    #[test]
    fn a_url_of_another_database_or_server_is_found() {
        for word in [
            "postgres://db/other",
            "postgresql://me:a@b@other/shop",
            "postgresql+psycopg2://db:6432/shop",
            "postgres://db,other/shop",
            "postgres://db:5432,other:5432/shop",
            "postgres://[::1]/shop",
            "postgres://:1/shop",
            "postgres:///other",
            "postgres://db/shop?host=other",
            "postgres://db/shop?sslmode=require&dbname=other",
            "postgres://db/shop?hostaddr=127.0.0.2",
            "postgres://?service=other",
            "--url=postgres://other/shop",
            "-dpostgres://other/shop?a=b",
            "-url=jdbc:postgresql://:/?sslmode=",
            "jdbc:postgresql:shop",
            "jdbc:postgresql://db/",
        ] {
            assert!(is_refused(word, None), "{word}");
        }
    }

    #[test]
    fn the_tenants_urls_and_other_text_pass() {
        for word in [
            "",
            "postgres",
            "postgres:18",
            "postgres://",
            "postgres:///shop",
            "postgres://me:secret@DB/shop?sslmode=require",
            "--dbname=",
            "--dbname=postgresql://[::1]:15432/shop",
            "-url=jdbc:postgresql://db:5432/shop",
            "https://other/shop",
            "SELECT dblink('postgres://other/shop', 'TABLE a')",
            "--command=SELECT 'postgres://other/shop'",
            "pg_dump postgres://other/shop | psql",
        ] {
            assert!(!is_refused(word, None), "{word}");
        }
    }

    #[test]
    fn a_connection_string_of_another_database_or_server_is_found() {
        let addresses = vec![Address::parse("db:6432").unwrap()];
        let target = Target { database: "shop", addresses };
        for (words, expected) in [
            (&["host=other dbname=shop"][..], true),
            (&["dbname=other"], true),
            (&["host= dbname="], true),
            (&["host=db port=5432"], true),
            (&["hostaddr=127.0.0.2"], true),
            (&["service=other"], true),
            (&["dbname=shop dbname=other"], true),
            (&[r" password = 'a \' b'  host = other "], true),
            (&["--dbname=host=other"], true),
            (&["-ddbname=other"], true),
            (&["-dhost=other dbname=shop"], true),
            (&["-dsn=host=other dbname=shop"], true),
            (&["-v", "host=other user=me"], true),
            (&["host=DB dbname='shop' sslmode=require"], false),
            (&["password='host=other' dbname=shop"], false),
            (&["-v", "dbname=other"], false),
            (&["--set=host=other"], false),
            (&["make", "migrate", "service=api"], false),
            (&["make", "migrate", "host=other dbname=shop"], true),
            (&["--host=0.0.0.0"], false),
            (&["port=3000"], false),
            (&["UPDATE sites SET host='other'"], false),
            (&["host='other' AND id=1"], false),
        ] {
            let words: Vec<OsString> = words.iter().map(Into::into).collect();
            assert_eq!(target.find_other(&words, None).is_some(), expected, "{words:?}");
        }
    }

    #[test]
    fn the_callers_own_url_is_found_anywhere_unless_it_is_the_tenants() {
        for (url, expected) in [
            ("postgres://other/shop", true),
            ("dbname=mine", true),
            ("host=db dbname=shop", false),
            ("postgres://me:secret@db/shop", false),
            ("psql", false),
            ("", false),
        ] {
            assert_eq!(is_refused(&format!("psql {url}"), Some(url)), expected, "{url}");
        }
    }
}
