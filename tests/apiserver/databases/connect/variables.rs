//! The environment that the program gets.

use std::fs;

use harness::program::Run;

use super::Team;
use super::network::ClosedPort;

/// The user's own DATABASE_URL. No program of these tests connects to it.
const OWN_URL: &str = "postgres://me:hunter2@db.invalid/mine";

pub fn the_password_is_only_in_its_variable(team: &Team<'_>) {
    let secret = team.world.secret("orders");
    let password = secret["password"].as_str().unwrap();

    let mut variables = team.variables("DATABASE_URL=another");

    let port = team.world.server.port;
    let ca = &variables["PGSSLROOTCERT"];
    let url = format!("postgresql://orders@localhost:{port}/orders?sslmode=verify-full&sslrootcert={ca}");
    assert_eq!(variables["DATABASE_URL"], url);
    assert_eq!(variables["PGCONNECT_TIMEOUT"], "10");
    assert!(!variables.contains_key("PGHOSTADDR"));
    assert_eq!(variables.remove("PGPASSWORD").unwrap(), password);
    assert!(!format!("{variables:?}").contains(password));

    // `grep` exits with 1 if it finds nothing.
    let search = team.command("grep").args(["-rlF", "-e", password, "."]).output().unwrap();
    assert_eq!(search.status.code(), Some(1), "{search:?}");
    let by_url = r#"covenant connect pgt/orders -- sh -c 'env -i PGPASSWORD="$PGPASSWORD" "$(command -v psql)" "$DATABASE_URL" -Atc "TABLE items"'"#;
    assert_eq!(team.output(by_url), "tea");
}

pub fn only_harmless_settings_of_the_user_are_kept(team: &Team<'_>) {
    let closed = ClosedPort::new();
    fs::write(team.home.join(".pg_service.conf"), format!("[other]\nhost=127.0.0.1\nport={}\n", closed.port))
        .unwrap();
    team.output("umask 077; echo '*:*:*:*:wrong' >.pgpass");
    let harmful = "PGSERVICE=other PGHOSTADDR=127.0.0.1 PGSSLCRL=missing PGSSLMINPROTOCOLVERSION=none \
        PGREQUIREAUTH=md5 PGREQUIRESSL=0 PGGSSENCMODE=require PGCHANNELBINDING=none PGTARGETSESSIONATTRS=standby";
    let replaced = format!(
        "PGHOST=127.0.0.1 PGPORT={} PGDATABASE=other PGUSER=other PGPASSWORD=wrong PGSSLMODE=disable \
         PGSSLROOTCERT=missing",
        closed.port
    );
    let kept = "PGOPTIONS=--default_transaction_read_only=on PGCLUSTER=1/other PGCONNECT_TIMEOUT=60";
    let settings = format!("{harmful} {replaced} {kept}");

    let variables = team.variables(&settings);
    let show = "covenant connect pgt/orders -- psql -Atc 'SHOW transaction_read_only'";

    assert_eq!(team.output(&format!("{settings} {show}")), "on");
    for (name, _) in harmful.split(' ').filter_map(|setting| setting.split_once('=')) {
        assert!(!variables.contains_key(name), "{name}");
    }
    for (name, value) in kept.split(' ').filter_map(|setting| setting.split_once('=')) {
        assert_eq!(variables[name], value);
    }
}

pub fn gss_encryption_is_disabled_only_where_that_is_safe(team: &Team<'_>) {
    let in_psql = r"PGGSSENCMODE=require covenant connect pgt/orders -- psql -c '\! echo $PGGSSENCMODE'";

    assert_eq!(team.output(in_psql), "disable");
    assert_eq!(team.variables("PGGSSENCMODE=disable")["PGGSSENCMODE"], "disable");
    // With this variable, a program that uses lib/pq 1.11 or later would not connect.
    assert!(!team.variables("").contains_key("PGGSSENCMODE"));
}

/// Runs `covenant connect` in a shell that exports `url` as its DATABASE_URL.
fn with_own_url(team: &Team<'_>, url: &str, arguments: &str) -> Run {
    team.shell(&format!("export DATABASE_URL='{url}'; covenant connect pgt/orders {arguments}"))
}

pub fn the_users_own_url_in_an_argument_gets_a_warning(team: &Team<'_>) {
    let mut warning = String::new();
    for (url, prefix) in [(OWN_URL, ""), (OWN_URL, "--url="), ("dbname=mine password=hunter2", "")] {
        let warned = with_own_url(team, url, &format!(r#"-- echo "{prefix}$DATABASE_URL""#));

        assert_eq!(warned.code, 0, "{}", warned.err);
        assert_eq!(warned.out, format!("{prefix}{url}\n"));
        assert!(warned.err.contains("an argument contains your own DATABASE_URL"), "{url}: {}", warned.err);
        assert!(!warned.err.contains("hunter2"), "{}", warned.err);
        assert!(!warned.err.contains("://"), "{}", warned.err);
        warning = warned.err;
    }

    let (_, advice) = warning.trim().split_once("covenant connect pgt/NAME ").unwrap();
    let followed = with_own_url(team, OWN_URL, &format!("{advice} <<<'SELECT current_database()'"));

    assert_eq!(followed.err, "");
    assert!(followed.out.contains(" orders\n"), "{}", followed.out);
}

pub fn other_arguments_get_no_warning(team: &Team<'_>) {
    let tenants_url = &team.variables("")["DATABASE_URL"];

    for url in ["", "x", "postgres", "postgres://", tenants_url] {
        let quiet = with_own_url(team, url, r#"-- echo postgres x postgres://db.invalid/x "$DATABASE_URL""#);

        assert_eq!(quiet.err, "", "{url}");
    }
}

pub fn no_error_shows_the_users_own_url(team: &Team<'_>) {
    for (arguments, part) in [
        (r#"-- "psql $DATABASE_URL""#, r#""psql $DATABASE_URL" was not found"#),
        (r#"-- SOURCE="$DATABASE_URL" true"#, "env SOURCE=VALUE"),
        (r#"psql "$DATABASE_URL""#, "put any program after --"),
        (r#"--address "$DATABASE_URL" -- true"#, "invalid value '$DATABASE_URL'"),
    ] {
        let failed = with_own_url(team, OWN_URL, arguments);

        assert!(failed.err.contains(part), "{}", failed.err);
        assert!(!failed.err.contains("hunter2"), "{}", failed.err);
    }
}
