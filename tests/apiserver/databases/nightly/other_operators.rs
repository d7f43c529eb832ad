//! Runs the manual's copy on a server whose `template1` has the objects that Zalando's operator and PGO put there.

use std::process::Output;

use harness::Finished as _;
use harness::environment::Command;
use harness::lab::INSTANCE;
use harness::manual::blocks;
use harness::postgresql::majors;
use harness::world::{World, server};
use serde_json::json;

const PAGE: &str = include_str!("../../../../docs/operate/other-operators.md");
const USUAL_PAGE: &str = include_str!("../../../../docs/databases/copy.md");

const FAKE_OPERATOR_OBJECTS: &str = "
    CREATE EXTENSION pg_stat_statements;
    CREATE SCHEMA metric_helpers;
    CREATE VIEW metric_helpers.statements AS SELECT * FROM pg_stat_statements;
    CREATE SCHEMA user_management;
    CREATE FUNCTION user_management.random_password() RETURNS text LANGUAGE sql AS 'SELECT md5(random()::text)';
    CREATE SCHEMA pooler;
    CREATE SCHEMA pgbouncer;";

/// Runs the block of `page` that copies, with the team's kubeconfig and with `copy` as the Tenant that receives the data.
fn run_copy(world: &World, page: &str, copy: &str) -> Output {
    let folder = world.server.data().with_file_name("reader");
    let cluster = world.lab.cluster();
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::copy(cluster.kubeconfig(), folder.join("kubeconfig")).unwrap();

    let (_, recipe) = blocks(page).into_iter().find(|(_, text)| text.contains("pg_dump")).unwrap();
    let script = format!(
        "\"$KUBECTL\" config set-context --current --namespace {}\n{}",
        world.lab.namespace,
        recipe.replace("orders-pr-42", copy)
    );
    let tool = harness::binary("covenant");
    let path = format!(
        "{}:{}:{}",
        tool.parent().unwrap().display(),
        world.server.programs().display(),
        std::env::var("PATH").unwrap()
    );

    let mut bash = Command::new("bash");
    bash.args(["-c", &script]).env("PATH", path).env("KUBECTL", cluster.kubectl_binary());
    bash.env("KUBECONFIG", folder.join("kubeconfig")).env("XDG_CACHE_HOME", &folder).output().unwrap()
}

#[test]
#[ignore = "slow"]
fn the_copy_for_other_operators_leaves_out_their_schemas_and_extensions() {
    let world = World::new("operators");
    world.sql("template1", FAKE_OPERATOR_OBJECTS);
    let plain = server(*majors().last().unwrap());
    world.instance("plain", &plain);
    world.lab.until_reason(INSTANCE, "plain", "Ready");

    let spec =
        |instance| json!({"provision": {"instanceRef": {"name": instance}}, "extensions": ["pg_trgm"]});
    let orders = world.tenant("orders", &spec("main"));
    world.sql_as(
        &orders,
        "CREATE TABLE items AS SELECT 'tea' AS item; CREATE INDEX ON items USING gin (item gin_trgm_ops)",
    );

    for (copy, instance, server, obstacle) in [
        ("beside", "main", &world.server, "metric_helpers"),
        ("elsewhere", "plain", &plain, "pg_stat_statements"),
    ] {
        world.tenant(copy, &spec(instance));

        let usual = run_copy(&world, USUAL_PAGE, copy);
        let errors = String::from_utf8_lossy(&usual.stderr);
        assert!(!usual.status.success(), "the usual copy to {copy}");
        assert!(errors.contains(obstacle), "{errors}");

        let copied = run_copy(&world, PAGE, copy);
        assert!(copied.status.success(), "{}", String::from_utf8_lossy(&copied.stderr));
        assert_eq!(server.psql(copy, "SELECT item FROM items").success().trim(), "tea");
    }
}
