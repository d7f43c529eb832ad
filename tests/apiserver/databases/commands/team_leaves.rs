//! Runs the pages "Audit" and "When a team leaves" as they are printed.

use harness::environment::Command;
use harness::lab::{DATABASE, TENANT};
use harness::manual::blocks;
use harness::program::{Run, run};
use harness::world::fixtures::{import, tenant_with_row};
use harness::world::{World, guest_of, new_database};
use harness::{Finished as _, binary, wait_until};
use serde_json::{Value, json};

const AUDIT: &str = include_str!("../../../../docs/operate/audit.md");
const TEAM_LEAVES: &str = include_str!("../../../../docs/operate/team-leaves.md");

/// Runs pasted lines as a cluster administrator, who agrees to each question.
fn paste(world: &World, lines: &str) -> Run {
    const PROGRAMS: &str = r#"kubectl() { command "$KUBECTL" "$@"; }
        covenant() { case $1 in revoke | drop) "$COVENANT" "$@" --yes ;; *) "$COVENANT" "$@" ;; esac; }"#;
    let cluster = world.lab.cluster();
    let mut sh = Command::new("sh");
    sh.arg("-c").arg(format!("{PROGRAMS}\n{lines}")).current_dir(cluster.folder());
    sh.env("KUBECTL", cluster.kubectl_binary()).env("COVENANT", binary("covenant"));
    sh.env("KUBECONFIG", cluster.kubeconfig()).env("KUBECACHEDIR", cluster.folder().join("kubectl-cache"));
    run(&mut sh, "")
}

/// The login of a Ready Tenant in another namespace.
fn login_of(world: &World, namespace: &str, tenant: &str) -> Value {
    world.lab.until_reason(TENANT, &format!("{namespace}/{tenant}"), "Ready");
    let template = "go-template={{range $key, $value := .data}}{{$key}} {{base64decode $value | printf \"%q\"}}\n{{end}}";
    let secret = format!("main-{tenant}-postgresql");
    let keys =
        world.lab.cluster().kubectl(&["get", "secret", "-n", namespace, &secret, "-o", template]).success();
    let pairs = keys.lines().filter_map(|line| line.split_once(' '));
    pairs.map(|(key, value)| (key, value.trim_matches('"'))).collect()
}

fn grant(namespace: &str, name: &str) -> Value {
    json!({"tenantRef": {"namespace": namespace, "name": name}, "access": "ReadOnly"})
}

#[test]
#[ignore = "slow"]
fn a_team_that_leaves_keeps_no_login_and_only_its_guests_lose_access() {
    let world = World::new("leaves");
    let (lab, team) = (&world.lab, world.lab.namespace.as_str());
    world.restrict_public_schema();
    // The name begins with that of the team's namespace, so that a loose match would hit it.
    let other = &lab.cluster().create_namespace(&format!("{team}-eu"));

    let mut orders = new_database();
    orders["grants"] = json!([grant(other, "reports")]);
    orders["rotation"] = json!({"minOverlap": "1h"});
    tenant_with_row(&world, "orders", &orders, "Delete");
    let mut logins = vec![world.secret("orders")];
    tenant_with_row(&world, "earlier", &new_database(), "Retain");
    logins.push(world.secret("earlier"));
    let earlier = world.release("earlier");
    import(&world);
    logins.push(world.tenant("legacy", &json!({"databaseRef": {"name": "old"}})));
    world.annotate(TENANT, "orders", "rotate", "1");
    wait_until("both logins are open", || world.secret("orders")["username"] == "_orders");
    logins.push(world.secret("orders"));

    let mut stock = new_database();
    stock["grants"] = json!([grant(team, "viewer"), grant(other, "counter")]);
    for (name, spec) in [("stock", stock), ("reports", guest_of("orders")), ("counter", guest_of("stock"))] {
        lab.create(TENANT, &format!("{other}/{name}"), &spec);
    }
    logins.push(world.tenant("viewer", &guest_of("stock")));
    let [stock, reports, counter] = ["stock", "reports", "counter"].map(|name| login_of(&world, other, name));
    let stock_database = world.database_of(&format!("{other}/stock"));
    lab.set_reclaim_policy(&stock_database, "Delete");
    assert!(logins.iter().chain([&reports]).all(|login| world.logs_in(login)));
    let _sessions = [&logins[0], &logins[2], &stock]
        .map(|login| world.open_session(login, login["database"].as_str().unwrap(), "SELECT 1"));

    let steps: Vec<_> = blocks(TEAM_LEAVES).into_iter().map(|(_, text)| text).collect();
    let [retain, guests, delete, revoke, change_password, grants, drop, check] = steps.try_into().unwrap();
    let retain = retain.replace("TEAM=shop", &format!("TEAM={team}"));
    let (definitions, _) = retain.split_once("each retain").unwrap();
    let step = |lines: &str| paste(&world, &format!("{definitions}{lines}"));

    paste(&world, &retain.replace(team, "misspelled")).assert_code(1);
    paste(&world, &retain).assert_code(0);
    step(&guests).assert_prints(&format!("name:reports namespace:{other}"));
    step(&delete).assert_code(0);
    assert!(lab.cluster().list("pgt", team).is_empty());
    let revoked = step(&revoke);
    assert_eq!(revoked.out.matches("the old password no longer works").count(), 3, "{revoked}");
    revoked.assert_code(1).assert_stderr_has("imported").assert_prints("FAILED: old\n");

    // `\password` asks on the terminal, and sends this statement.
    let typed = change_password.replace("\\password orders_owner", "ALTER ROLE orders_owner PASSWORD 'new';");
    world.sql("postgres", &typed.replace("orders_owner", "old"));
    world.store_credential("old", &json!({"username": "old", "password": "new"}));

    let reserved = format!("{team}/legacy");
    world.annotate(DATABASE, "old", "reserved-for", &reserved);
    let listed = step(&grants).out;
    assert!(
        listed.split_whitespace().eq([&format!("{other}/stock"), "viewer", "old", &reserved]),
        "{listed}"
    );
    world.annotate(DATABASE, "old", "reserved-for", &format!("{other}/legacy"));
    world.patch_spec(TENANT, &format!("{other}/stock"), &json!({"grants": [grant(other, "counter")]}));
    assert_eq!(step(&grants).out, "");

    for login in &logins {
        for database in [login["database"].as_str().unwrap(), login["username"].as_str().unwrap(), "postgres"]
        {
            assert!(!world.psql_as(login, database, "SELECT 1").is_success(), "{}", login["username"]);
        }
    }
    wait_until("only the other team has a session", || world.session_count() == "1");
    assert!(!world.logs_in(&reports));
    assert!(world.psql_as(&reports, "reports", "SELECT 1").is_success());
    assert!(world.logs_in(&stock) && world.logs_in(&counter));
    assert_eq!(lab.get(DATABASE, &stock_database)["spec"]["reclaimPolicy"], "Delete");
    for name in ["orders", "earlier"] {
        assert_eq!(world.sql(name, "TABLE rows"), name);
    }
    assert_eq!(world.databases_and_roles("old"), (1, 1));

    step(&drop.replace("NAME", &earlier)).assert_code(0);
    assert_eq!(world.databases_and_roles("earlier"), (0, 0));

    let rows = step(&check).out;
    let ages: Vec<_> =
        rows.lines().map(|row| row.split_whitespace().step_by(4).collect::<Vec<_>>()).collect();
    assert_eq!(ages, [["old", "unknown"], ["orders", "revoked"], ["viewer", "revoked"]], "{rows}");
}

#[test]
#[ignore = "slow"]
fn an_outdated_status_does_not_let_the_steps_delete_a_tenant_that_drops_its_data() {
    let world = World::new("leaves-outdated");
    let lab = &world.lab;
    let database = world.provision_database("orders");
    lab.until(TENANT, "orders", "retained", |found| found["status"]["reclaimPolicy"] == "Retain");
    world.kill();
    lab.cluster().patch("pgdb", "", &database, &json!({"spec": {"reclaimPolicy": "Delete"}}));

    let steps = blocks(TEAM_LEAVES);
    let (definitions, delete) = (steps[0].1.split_once("each retain").unwrap().0, &steps[2].1);
    let delete = delete.replace(" wait ", " wait --timeout=1s ").replace(" delete ", " delete --wait=false ");
    let pasted = paste(&world, &format!("{definitions}TEAM={}\n{delete}", lab.namespace));

    assert!(lab.get(TENANT, "orders")["metadata"]["deletionTimestamp"].is_null(), "{pasted}");
    pasted.assert_code(1).assert_stderr_has("timed out");
}

mod nightly {
    use harness::days_ago;
    use harness::world::evidence::set_time_of_change;

    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_audit_answers_for_30_namespaces() {
        let world = World::new("audit");
        let (cluster, own) = (world.lab.cluster(), &world.lab.namespace);
        let database = world.provision_database("orders");
        import(&world);
        world.tenant("legacy", &json!({"databaseRef": {"name": "old"}}));
        for number in 0..30 {
            let namespace = cluster.create_namespace(&format!("team-{number}"));
            let metadata = |name: &str| json!({"name": name, "namespace": namespace});
            for name in ["used", "spare"] {
                cluster.create(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata(name),
                    "type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": "{}"}}));
            }
            cluster
                .create(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata("web"),
                "imagePullSecrets": [{"name": "used"}]}));
            if number < 10 {
                cluster
                    .create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
                    "metadata": metadata("web"), "spec": {"secretRef": {"name": "used"}}}));
            }
        }

        let stale = world.provision_database("stale");
        set_time_of_change(&world, "stale", &days_ago(91));
        world.restart_controllers();
        world.lab.until(DATABASE, &stale, "old", |it| {
            it["status"]["passwordTime"].as_str() < Some(&days_ago(90))
                && it["status"]["passwordTime"].is_string()
        });

        let commands: Vec<_> = blocks(AUDIT).into_iter().map(|(_, text)| text).collect();
        let too_old = paste(&world, &commands[1]).out;
        assert_eq!(
            too_old.lines().filter_map(|line| line.split(' ').next()).collect::<Vec<_>>(),
            ["old", "stale"]
        );
        let printed =
            paste(&world, &format!("{}covenant status pgdb -o json >databases.json", commands.concat()));

        printed.assert_prints("PASSWORD-AGE").assert_prints(&format!("{own}/orders"));
        printed.assert_stdout_lacks(world.secret("orders")["password"].as_str().unwrap());
        let file = |name: &str| -> Value {
            serde_json::from_slice(&std::fs::read(cluster.folder().join(name)).unwrap()).unwrap()
        };
        let (databases, secrets) = (file("databases.json"), file("secrets.json"));
        let all = |list: &Value, name: &str| -> Vec<Value> {
            list.as_array().unwrap().iter().filter(|it| it["name"] == name).cloned().collect()
        };
        let used = all(&secrets["secrets"], "used");
        assert_eq!(used.iter().filter(|it| it["contracts"] == json!(["web"])).count(), 10, "{printed}");
        assert_eq!(used.iter().filter(|it| it["contracts"] == json!([])).count(), 20);
        assert_eq!(all(&secrets["unreferenced"], "spare").len(), 30);

        // Both reports give the same time, and neither gives one for an import.
        let time = &all(&databases["results"], &database)[0]["details"]["passwordTime"];
        assert!(time.is_string());
        assert_eq!(all(&secrets["unreferenced"], "main-orders-postgresql")[0]["rotatedAt"], *time);
        assert!(all(&secrets["unreferenced"], "main-legacy-postgresql")[0]["rotatedAt"].is_null());
    }
}
