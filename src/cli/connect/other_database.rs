//! Finds arguments that would lead the program to another database than the Tenant's. The caller's shell expands
//! `"$DATABASE_URL"` or `$PGHOST` before the tool can replace them, and that server would also get the Tenant's password.

use std::ffi::OsString;

use super::address::{Address, parse_port};
use super::connection_string::{Settings, settings, urls_in};

/// The programs of libpq whose names do not begin with `pg_`.
const CLIENTS: [&str; 6] = ["psql", "pgbench", "pgcli", "clusterdb", "reindexdb", "vacuumdb"];

/// The Tenant's database, and the addresses that lead to its server.
pub(super) struct Target<'a> {
    pub(super) database: &'a str,
    pub(super) addresses: Vec<Address>,
}

impl Target<'_> {
    /// Describes the first of `words` that means another database. `own_url` is the caller's DATABASE_URL, which counts in any
    /// format.
    pub(super) fn find_other(&self, words: &[OsString], own_url: Option<&str>) -> Option<String> {
        let own_url = own_url.filter(|url| names_something(url));
        let own = own_url.and_then(|url| urls_in(url).next().or_else(|| settings(url)));
        let own_url = own_url.filter(|_| !own.as_ref().is_some_and(|own| self.fits(own)));

        let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
        let mut programs = words.iter().filter_map(|word| word.rsplit('/').next());
        let client = programs.position(|name| name.starts_with("pg_") || CLIENTS.contains(&name));

        let before = std::iter::once("").chain(words.iter().map(AsRef::as_ref));
        words.iter().zip(before).enumerate().find_map(|(index, (word, before))| {
            let (key, value) = key_and_value(word, before);
            // A single setting looks like a variable of `psql`, or of a task runner such as `rake`.
            let takes_single = matches!(key, "-d" | "--dbname" | "--dsn" | "-dsn")
                || (client.is_some_and(|at| at < index) && !matches!(key, "-v" | "--set" | "--variable"));
            let listed =
                settings(value).filter(|_| takes_single || value.trim().contains(char::is_whitespace));

            let has_own_url = own_url.is_some_and(|url| word.contains(url));
            let other = urls_in(word).chain(listed).find(|found| !self.fits(found));
            let other = other.or_else(|| has_own_url.then(|| own.clone().unwrap_or_default()))?;
            Some(describe(index, key, word, &other))
        })
    }

    /// Whether a connection string leads to this database. A missing part comes from the Tenant's variables, and so does one
    /// such as `$PGHOST`, which the caller's shell has left alone.
    fn fits(&self, settings: &Settings<'_>) -> bool {
        let allows = |name, is_right: &dyn Fn(&str) -> bool| {
            settings.get(name).is_none_or(|value| value.starts_with('$') || is_right(value))
        };
        let is_server = |address: &Address| {
            allows("host", &|host| host.eq_ignore_ascii_case(&address.host))
                && allows("port", &|port| parse_port(port) == Some(address.port))
        };
        !settings.contains_key("service")
            && allows("dbname", &|database| database == self.database)
            && allows("hostaddr", &|host| self.addresses.iter().any(|address| address.host == host))
            && self.addresses.iter().any(is_server)
    }
}

/// Whether `value` is a URL or a connection string that names something. Ordinary arguments would contain a value such as
/// `postgres`.
fn names_something(value: &str) -> bool {
    let mut parts = ["://", "host=", "dbname="].into_iter().filter_map(|marker| value.split_once(marker));
    parts.any(|(_, rest)| rest.contains(char::is_alphanumeric))
}

/// Splits `-FLAG=VALUE`, `NAME=VALUE` or `-dVALUE`. Any other word is a value, whose flag may be the word `before` it.
fn key_and_value<'a>(word: &'a str, before: &'a str) -> (&'a str, &'a str) {
    match word.split_once('=') {
        Some((_, value))
            if settings(value).is_none() && word.strip_prefix("-d").and_then(settings).is_some() =>
        {
            word.split_at(2)
        }
        Some((key, value)) if is_plain(key) && settings(word).is_none() => (key, value),
        // A longer word may hold a password, as `-pSECRET` does.
        _ if before.starts_with("--") || (before.starts_with('-') && before.len() == 2) => (before, word),
        _ => ("", word),
    }
}

/// Names an argument by its position, its flag or key, and where it leads. Never quotes the word, which may hold a password.
fn describe(index: usize, key: &str, word: &str, settings: &Settings<'_>) -> String {
    // A URL whose password is not escaped is misread, so show nothing from before the last `@`.
    let tail = word.rsplit('@').next().unwrap_or_default();
    let parts = ["host", "dbname", "service"].into_iter().filter_map(|name| {
        let value = settings.get(name).filter(|value| is_plain(value) && tail.contains(*value))?;
        Some(format!("{name} {value}"))
    });
    let details: Vec<_> = is_plain(key).then(|| key.to_owned()).into_iter().chain(parts).collect();
    let details = if details.is_empty() { String::new() } else { format!(" ({})", details.join(", ")) };
    format!("word {} after --{details}", index + 1)
}

fn is_plain(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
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
            "URL=POSTGRES://other/shop",
            "SELECT dblink('postgres://other/shop', 'TABLE a')",
            "pg_dump postgres://db/shop | psql \"postgres://other/shop\"",
            "psql postgres://other/$PGDATABASE",
            "flyway -url=jdbc:postgresql://:/",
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
            "SELECT dblink('postgres://db/shop', 'TABLE a')",
            "pg_dump \"postgres://db/shop\"|psql postgres://db/shop; true",
            "postgres://me:a;b@db/shop",
            "flyway -url=jdbc:postgresql://$PGHOST:$PGPORT/$PGDATABASE?sslmode=$PGSSLMODE",
            "psql postgres://\"$PGUSER\"@\"${PGHOST}\"/shop",
            "tool \"postgresql+asyncpg://${DATABASE_URL#*://}\"",
            "tool \"x://${DATABASE_URL#postgresql://}\"",
            "psql postgres://${PGHOST:-db}/shop",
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
            (&["psql", "dbname=other"], true),
            (&["host= dbname="], true),
            (&["host=db port=5432"], true),
            (&["env", "A=b", "/bin/pg_dump", "hostaddr=127.0.0.2"], true),
            (&["tool", "-d", "service=other"], true),
            (&["tool", "--dsn", "service=other"], true),
            (&["env", "DSN=host=other dbname=shop"], true),
            (&["rake", "pg:seed", "service=checkout"], false),
            (&["-database=host=other dbname=shop"], true),
            (&["dbname=shop dbname=other"], true),
            (&[r" password = 'a \' b'  host = other "], true),
            (&["--dbname=host=other"], true),
            (&["-ddbname=other"], true),
            (&["-dhost=other dbname=shop"], true),
            (&["-dsn=host=other dbname=shop"], true),
            (&["-v", "host=other user=me"], true),
            (&["host=DB dbname='shop' sslmode=require"], false),
            (&["password='host=other' dbname=shop"], false),
            (&["psql", "-v", "dbname=other"], false),
            (&["psql", "--set=host=other"], false),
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
    fn an_argument_is_described_without_its_password() {
        let target = Target { database: "shop", addresses: vec![Address::parse("db:5432").unwrap()] };
        for (before, word, details) in [
            ("tool", "--url=postgres://me:secret@other/mine", " (--url, host other, dbname mine)"),
            ("-c", "psql postgres://me:secret@other", " (-c, host other)"),
            ("-psecret", "postgres:///mine", " (dbname mine)"),
            ("--password=secret", "postgres:///mine", " (dbname mine)"),
            ("tool", "postgres://me:a/secret?b@other/mine", ""),
            ("tool", "postgres://me:a@secret/b@other/mine", ""),
            ("-c", "psql 'postgres://me:a@secret;b@other/mine'", " (-c)"),
            ("tool", "-database=postgres://other", " (-database, host other)"),
            ("psql", "host= password=secret", ""),
        ] {
            let found = target.find_other(&[before.into(), word.into()], None);
            assert_eq!(found, Some(format!("word 2 after --{details}")), "{word}");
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
