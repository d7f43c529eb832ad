//! Who can log in, and how the program runs.

use std::io::Write as _;
use std::process::{Child, Stdio};

use harness::lab::TENANT;
use harness::wait_until;
use harness::world::{guest_of, new_database};
use serde_json::json;

use super::Team;
use crate::databases::grants::blocks;

pub fn the_owner_creates_a_table(team: &Team<'_>) {
    let created =
        team.shell("echo \"CREATE TABLE items AS SELECT 'tea' AS name\" | covenant connect pgt/orders");

    assert_eq!(created.err, "");
    assert_eq!(created.out, "SELECT 1\n");
    assert_eq!(team.output("kubectl covenant connect tenant orders -- psql -Atc 'TABLE items'"), "tea");
}

pub fn the_tool_becomes_the_program(team: &Team<'_>) {
    let ended = team.shell("echo $$; exec covenant connect orders -- sh -c 'echo $$; exit 7'");
    let words = team.output("covenant connect orders -- printf '[%s]' '$PGUSER; *' '' --help -n --");

    let (shell, program) = ended.out.trim().split_once('\n').unwrap();
    assert_eq!(program, shell);
    assert_eq!(ended.code, 7);
    assert_eq!(words, "[$PGUSER; *][][--help][-n][--]");
}

pub fn a_missing_program_is_named(team: &Team<'_>) {
    for (line, code, part) in [
        (
            "PATH=$HOME/bin covenant connect pgt/orders",
            127,
            "\"psql\" was not found; install PostgreSQL's client",
        ),
        ("covenant connect pgt/orders -- 'psql -l'", 127, "no shell reads it"),
        ("covenant connect pgt/orders -- -l", 127, "name the program before its flags"),
        ("covenant connect pgt/orders -- NODE_ENV=test true", 127, "-- env NODE_ENV=VALUE PROGRAM"),
        ("covenant connect pgt/orders -- 'psql --dbname=orders'", 127, "no shell reads it"),
        ("covenant connect pgt/orders -- ./tmp", 2, "cannot run \"./tmp\""),
        ("covenant connect pgt/orders psql", 2, "put any program after --"),
        ("covenant connect tenant orders psql", 2, "put any program after --"),
        ("covenant connect pgt/orders -c 'SELECT 1'", 2, "go after --"),
    ] {
        let failed = team.shell(line);

        assert_eq!(failed.code, code, "{line}");
        assert!(failed.err.contains(part), "{line}: {}", failed.err);
    }
}

/// Starts `covenant connect` on a pseudo-terminal.
fn start_on_terminal(team: &Team<'_>) -> Child {
    const LINE: &str = "exec covenant connect pgt/orders";
    // The `script` of macOS has no `-c`, and takes the command after the file.
    let arguments: &[&str] = if cfg!(target_os = "macos") {
        &["-q", "/dev/null", "sh", "-c", LINE]
    } else {
        &["-qec", LINE, "/dev/null"]
    };
    let mut script = team.command("script");
    script.args(arguments).env("PAGER", "cat").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap()
}

fn type_in(terminal: &mut Child, keys: &str) {
    terminal.stdin.as_mut().unwrap().write_all(keys.as_bytes()).unwrap();
}

/// Waits until the only session of `psql` in `orders` fulfils an SQL condition on `pg_stat_activity`.
fn until_session(team: &Team<'_>, condition: &str) {
    let count = format!(
        "SELECT count(*) FROM pg_stat_activity WHERE datname = 'orders' AND application_name = 'psql' AND {condition}"
    );
    wait_until(condition, || team.world.sql("postgres", &count) == "1");
}

pub fn ctrl_c_cancels_only_the_statement(team: &Team<'_>) {
    let mut terminal = start_on_terminal(team);
    type_in(&mut terminal, "SELECT pg_sleep(600);\n");
    until_session(team, "wait_event = 'PgSleep'");

    type_in(&mut terminal, "\x03");
    until_session(team, "state = 'idle'");
    type_in(&mut terminal, "SELECT 'still' || ' here';\n");
    until_session(team, "state = 'idle' AND query ~ 'still'");
    type_in(&mut terminal, "\\q\n");

    let ended = terminal.wait_with_output().unwrap();
    let screen = String::from_utf8_lossy(&ended.stdout);
    let notice =
        format!("connecting to the database orders on localhost:{} as orders", team.world.server.port);
    assert!(screen.contains(&notice), "{screen}");
    assert!(screen.contains("still here"), "{screen}");
    assert_eq!(ended.status.code(), Some(0));
}

pub fn the_manual_copies_and_loads_a_dump(team: &Team<'_>) {
    let [_, _, copy] = blocks("Copy a database");
    let [load] = blocks("Load a dump");
    let mut spec = new_database();
    spec["provision"]["database"] = "preview".into();
    spec["provision"]["loginRole"] = "preview".into();
    team.world.tenant("orders-pr-42", &spec);

    team.output(copy);
    assert_eq!(team.query("orders-pr-42", "SELECT current_database(), name FROM items"), "preview|tea");

    team.query("orders-pr-42", "UPDATE items SET name = 'coffee'");
    team.output(load);
    assert_eq!(team.query("orders-pr-42", "TABLE items"), "tea");
}

pub fn a_guest_is_warned_until_it_has_a_grant(team: &Team<'_>) {
    let world = team.world;
    world
        .sql("orders", "REVOKE CREATE ON SCHEMA public FROM PUBLIC; GRANT CREATE ON SCHEMA public TO orders");
    world.lab.create(TENANT, "reports", &guest_of("orders"));
    world.lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");

    let early = team.shell("covenant connect pgt/reports -- echo started");
    assert!(early.err.contains("is not Ready (DatabaseNotAccessible)"), "{}", early.err);
    assert_eq!(early.out, "started\n");

    let grants = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    world.patch_spec(TENANT, "orders", &json!({"grants": grants}));
    world.lab.until_reason(TENANT, "reports", "Ready");
    assert_eq!(team.query("reports", "SELECT session_user, name FROM items"), "reports|tea");
}

pub fn a_session_delays_a_rotation_and_the_twin_logs_in(team: &Team<'_>) {
    let mut terminal = start_on_terminal(team);
    until_session(team, "state = 'idle'");

    team.world.annotate(TENANT, "orders", "rotate", "1");
    team.world.until_rotation("orders", "SessionsOpen", "");
    type_in(&mut terminal, "\\q\n");
    terminal.wait_with_output().unwrap();

    let create =
        "CREATE TABLE later (); SELECT session_user, tableowner FROM pg_tables WHERE tablename = 'later'";
    assert_eq!(team.query("orders", create), "_orders|orders");
}
