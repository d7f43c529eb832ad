//! The tool of one release beside the controller of another.

use std::path::Path;

use harness::controller::Controller;
use harness::environment::Command;
use harness::lab::{DATABASE, TENANT};
use harness::program::run;
use harness::world::World;
use harness::{binary, eventually, released};

#[test]
#[ignore = "slow"]
fn a_tool_beside_the_controller_of_another_release_warns_of_a_pending_drop_and_of_a_revocation() {
    assert_warns("old-tool", &released::tool(), &binary("covenant-controller"));
    assert_warns("old-controller", &binary("covenant"), released::controller());
}

fn assert_warns(id: &str, tool: &Path, controller: &Path) {
    let world = World::new(id);
    let (lab, cluster) = (&world.lab, world.lab.cluster());
    let [revoked, dropped] = ["mail", "forum"].map(|tenant| world.provision_database(tenant));
    world.kill();
    let kubeconfig = cluster.kubeconfig_of("covenant-system", "covenant-controller");
    let controller =
        Controller::start_program(controller, cluster, &kubeconfig, id, &["--leader-elect=false"]);

    world.server.stop().unwrap();
    world.annotate(TENANT, "mail", "revoke", "1");
    world.drop_tenant("forum");
    lab.until_phase(DATABASE, &dropped, "Deleting");

    let revocation = "its revocation is not done, and the old password may still work";
    for (object, warning) in [
        ("pgt/mail".to_owned(), revocation),
        (format!("pgdb/{revoked}"), revocation),
        (format!("pgdb/{dropped}"), "its data will be dropped"),
    ] {
        let status = eventually(&format!("{id}: {object}: {warning}"), || {
            let mut status = Command::new(tool);
            status.args(["status", &object, "-n", &lab.namespace]).env("KUBECONFIG", &kubeconfig);
            Some(run(&mut status, ""))
                .filter(|it| it.out.lines().next().is_some_and(|it| it.ends_with(warning)))
        });
        status.assert_code(1);
    }
    controller.kill();
}
