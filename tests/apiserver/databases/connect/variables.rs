//! The environment that the program gets.

use std::fs;

use super::Team;
use super::network::ClosedPort;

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
