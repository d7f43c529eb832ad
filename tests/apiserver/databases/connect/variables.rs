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

pub fn a_url_of_another_database_starts_no_program(team: &Team<'_>) {
    let port = team.world.server.port;
    let mut refusal = String::new();
    for script in [
        format!(r#"export DATABASE_URL={OWN_URL}; CONNECT echo "$DATABASE_URL""#),
        format!(r#"export DATABASE_URL={OWN_URL}; CONNECT sh -c "echo $DATABASE_URL""#),
        format!(r#"DATABASE_URL={OWN_URL}; CONNECT echo --url="$DATABASE_URL""#),
        format!(r#"DATABASE_URL={OWN_URL}; CONNECT sh -c "echo $DATABASE_URL""#),
        format!(r#"DATABASE_URL={OWN_URL}; CONNECT env URL="$DATABASE_URL" echo started"#),
        format!(r#"CONNECT echo "SELECT dblink('{OWN_URL}', 'TABLE items')""#),
        "CONNECT echo -d dbname=mine".to_owned(),
        "CONNECT psql dbname=mine".to_owned(),
        r#"export DATABASE_URL='dbname=mine password=hunter2'; CONNECT echo "$DATABASE_URL""#.to_owned(),
        r#"PGHOST=db.invalid; CONNECT echo "-url=jdbc:postgresql://$PGHOST/orders""#.to_owned(),
        r#"PGHOST=db.invalid; CONNECT echo "host=$PGHOST dbname=orders password=hunter2""#.to_owned(),
        format!("CONNECT echo postgres://me:hunter2@localhost:{port}/mine"),
    ] {
        let refused = team.shell(&script.replace("CONNECT", "covenant connect pgt/orders --"));

        assert_eq!((refused.code, refused.out.as_str()), (2, ""), "{script}");
        assert!(refused.err.contains("names another database than orders"), "{script}: {}", refused.err);
        assert!(!refused.err.contains("hunter2"), "{}", refused.err);
        refusal = refused.err;
    }

    let (_, advice) = refusal.trim().rsplit_once("covenant connect pgt/NAME ").unwrap();
    let followed = with_own_url(team, OWN_URL, &format!("{advice} <<<'SELECT current_database()'"));

    assert_eq!(followed.err, "");
    assert!(followed.out.contains(" orders\n"), "{}", followed.out);
}

pub fn the_tenants_url_and_a_second_database_in_a_variable_pass(team: &Team<'_>) {
    let tenants_url = &team.variables("")["DATABASE_URL"];
    let secret = team.world.secret("orders");
    let port = team.world.server.port;

    for url in ["", "x", "postgres", "postgres://", tenants_url, secret["uri"].as_str().unwrap()] {
        let quiet = with_own_url(team, url, r#"-- true postgres x "psql '$DATABASE_URL'" "$DATABASE_URL""#);

        assert_eq!((quiet.code, quiet.err.as_str()), (0, ""));
    }

    team.output(&format!(
        "covenant connect pgt/orders -- true -url='{}'",
        secret["jdbc-url"].as_str().unwrap()
    ));
    team.output(&format!(
        "covenant connect pgt/orders --address 127.0.0.1:{port} -- true postgres://127.0.0.1:{port}/orders"
    ));
    team.output("covenant connect pgt/orders -- true db:seed service=checkout");
    team.output(
        r#"covenant connect pgt/orders -- sh -c 'true "jdbc:postgresql://$PGHOST:$PGPORT/$PGDATABASE"'"#,
    );
    let copy = r#"SOURCE="$DATABASE_URL" covenant connect pgt/orders -- sh -c 'echo "$SOURCE"'"#;
    assert_eq!(team.output(&format!("export DATABASE_URL={OWN_URL}; {copy}")), OWN_URL);
}

pub fn no_error_shows_a_password(team: &Team<'_>) {
    for (arguments, part) in [
        ("pgt/orders -- 'psql URL'", "word 1 after -- (host db.invalid, dbname mine) names"),
        ("pgt/orders -- env SOURCE=URL true", "word 2 after -- (SOURCE, host db.invalid, dbname mine) names"),
        ("pgt/orders -- true --url URL", "word 3 after -- (--url, host db.invalid, dbname mine) names"),
        ("pgt/orders -- true 'postgres://me:a/hunter2?b@db.invalid'", "word 2 after -- names"),
        ("pgt/orders -- true -d 'host= password=hunter2'", "word 3 after -- (-d) names"),
        ("pgt/orders -- 'curl https://me:hunter2@db.invalid'", r#""curl https://…" was not found"#),
        ("pgt/orders -- TOKEN=hunter2 true", "env TOKEN=VALUE"),
        ("pgt/orders psql URL", "put any program after --"),
        ("pgt/orders PGPASSWORD='a hunter2' psql", "put any program after --"),
        ("pgt/orders --password=hunter2", "'--password'"),
        ("pgt/orders --address URL", "invalid value 'postgres://…'"),
        ("pgt/orders --address me:hunter2@db.invalid:1", "invalid value 'me:…'"),
        ("pgt/orders -n URL", "invalid value 'postgres://…'"),
        ("pgt/orders --context URL", "--context"),
        ("pgt/orders --kubeconfig URL", "--kubeconfig"),
        ("URL", "name one Tenant"),
        ("'dbname=mine password=hunter2'", "name one Tenant"),
    ] {
        let failed = team.shell(&format!("covenant connect {}", arguments.replace("URL", OWN_URL)));

        assert!(failed.err.contains(part), "{arguments}: {}", failed.err);
        assert!(!failed.err.contains("hunter2"), "{}", failed.err);
    }
}
