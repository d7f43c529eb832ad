//! `--as` and `--as-group`.

use harness::lab::DATABASE;
use harness::program::covenant;
use harness::wait_until;
use harness::world::World;
use serde_json::json;

use super::user::GROUP;

#[test]
fn each_command_acts_as_the_given_user_and_groups() {
    let world = World::new("impersonate");
    let (cluster, namespace) = (world.lab.cluster(), &world.lab.namespace);
    let database = world.provision_database("shop");
    let login = world.secret("shop");
    for (group, role) in [("readers", "view"), ("platform", "covenant-resource-admin")] {
        cluster.create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": group}, "roleRef": {"kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "Group", "name": group}]}));
    }
    let run = |line: &str| world.run_covenant(&line.split(' ').collect::<Vec<_>>());
    let groups = "--as bob --as-group platform --as-group=readers";
    wait_until("both groups apply", || {
        run(&format!("{groups} status pgdb")).code == 0
            && run(&format!("{groups} scan --server -A")).code == 0
    });

    // The caller may do everything, and bob nothing.
    let plain = cluster.kubeconfig_of("covenant-system", "covenant-webhook");
    for line in [
        "status pgdb".to_owned(),
        "scan --server -A".to_owned(),
        format!("connect pgt/shop -n {namespace}"),
        format!("rotate pgdb/{database} --yes"),
        format!("revoke pgdb/{database} --yes"),
        format!("reopen pgdb/{database} --yes"),
        format!("hand-back pgdb/{database} --yes"),
        format!("drop pgdb/{database} --yes"),
    ] {
        run(&format!("{line} --as bob")).assert_code(2).assert_stderr_has("you may not");

        let line = format!("{line} --as=bob");
        let refused = covenant(&plain, &line.split(' ').collect::<Vec<_>>(), "");
        refused.assert_code(2).assert_stderr_has("cannot impersonate resource \"users\"");
        refused.assert_stderr_has("the RBAC verb impersonate");
    }
    let refused = covenant(&plain, &["check", "--server", "--as=bob", "-"], "{}");
    refused.assert_code(2).assert_stderr_has("cannot impersonate");

    for (line, cause) in [
        (format!("revoke pgdb/{database} --yes --as="), "must be a name"),
        (format!("revoke pgdb/{database} --yes --as=a\nb"), "must be a name"),
        (format!("revoke pgdb/{database} --yes --as-group platform"), "add --as"),
        ("scan - --as bob".to_owned(), "add --server"),
    ] {
        run(&line).assert_code(2).assert_stderr_has(cause);
    }
    assert!(
        world.lab.get(DATABASE, &database)["metadata"]["annotations"][format!("{GROUP}/revoke")].is_null()
    );
    assert!(world.logs_in(&login));

    run(&format!("revoke pgdb/{database} --yes {groups}")).assert_code(0);
    assert!(!world.logs_in(&login));
}
