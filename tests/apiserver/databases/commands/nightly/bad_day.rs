//! What `covenant status`, `kubectl get` and the Events say about a repaired Tenant, and about revocations that are stuck.

use harness::fault::{Fault, Request};
use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::world::World;
use harness::world::fixtures::until_event;
use harness::world::team::{rotating_database, rotation};
use harness::{eventually, wait_until};

use crate::databases::commands::user::User;

const SECRET: &str = "main-shop-postgresql";

#[test]
#[ignore = "slow"]
fn status_opens_with_a_stuck_revocation_and_drops_stale_advice() {
    let world = World::new("bad-day");
    let [team, admin] = ["covenant-tenant-viewer", "cluster-admin"].map(|role| User::new(&world, role));
    let status = format!("status pgt/shop -n {}", world.lab.namespace);
    repaired_problem_loses_its_advice(&world, &admin, &status);
    revocation_waits_for_the_server(&world, &team, &admin, &status);
    revocation_during_an_overlap_waits_for_the_secret(&world, &admin, &status);
}

fn repaired_problem_loses_its_advice(world: &World, admin: &User, status: &str) {
    let lab = &world.lab;
    world.kubectl_in_namespace(&["create", "secret", "generic", SECRET, "--from-literal=a=b"]);
    let mut spec = rotating_database();
    spec["rotation"]["minOverlap"] = "1h".into();
    lab.create(TENANT, "shop", &spec);
    wait_until("the Warning", || lab.events().iter().any(|event| event["reason"] == "SecretNameTaken"));
    admin.run(status, 1, "delete secret");
    world.kubectl_in_namespace(&["delete", "secret", SECRET]);
    world.until_rotation("shop", "Complete", "");
    let report = admin.output(status).out;
    assert!(report.contains(" (resolved)\n"), "{report}");
    assert!(!report.contains("delete secret"), "{report}");
}

fn revocation_waits_for_the_server(world: &World, team: &User, admin: &User, status: &str) {
    let lab = &world.lab;
    let database = world.database_of("shop");
    world.rotate_through_database("shop", "1");
    until_event(world, &database, "Set a new password");
    let calls_it_revoked = |event: &serde_json::Value| event["note"].to_string().contains("evoke");
    assert!(!lab.events().iter().any(calls_it_revoked), "{:?}", lab.events());

    world.server.stop().unwrap();
    world.annotate(TENANT, "shop", "revoke", "1");
    world.until_message(TENANT, "shop", "the revocation is not done");
    world.until_message(DATABASE, &database, "the revocation is not done");
    lab.until_reason(INSTANCE, "main", "ServerUnreachable");
    let first = format!(
        "PostgreSQLTenant {}/shop: its revocation is not done, and the old password may still work\n",
        lab.namespace
    );
    // The team may neither list Events nor read the Instance.
    let own = team.output(status);
    own.assert_code(1);
    assert!(own.out.starts_with(&first), "{}", own.out);
    let all = admin.output("status -A").out;
    assert!(all.contains(&first), "{all}");
    assert!(all.contains("see the message of PostgreSQLInstance main"), "{all}");
    for kind in ["pgt", "pgdb"] {
        let wide = world.kubectl_in_namespace(&["get", kind, "-o", "wide"]);
        assert!(wide.contains(" RevocationPending"), "{wide}");
        assert!(!world.kubectl_in_namespace(&["get", kind]).contains("RevocationPending"));
    }

    world.server.restart().unwrap();
    world.until_revoked("shop", "1");
    for (reason, text) in
        [("LoginClosed", "to revoke the password"), ("PasswordRotated", "Revoked the old password")]
    {
        let says_it =
            |event: &serde_json::Value| event["reason"] == reason && event["note"].to_string().contains(text);
        eventually(text, || lab.events().into_iter().find(says_it));
    }
}

fn revocation_during_an_overlap_waits_for_the_secret(world: &World, admin: &User, status: &str) {
    let lab = &world.lab;
    let old = world.secret("shop");
    world.annotate(TENANT, "shop", "rotate", "1");
    world.until_rotation("shop", "OverlapRunning", "minOverlap");
    lab.proxy.on_writes(usize::MAX, Fault::Answer(403), |write: &Request| write.target.contains(SECRET));
    world.annotate(TENANT, "shop", "revoke", "2");
    lab.until(TENANT, "shop", "revoked", |tenant| {
        rotation(tenant)["message"].to_string().contains("are revoked, and")
    });
    assert!(!world.logs_in(&old), "the password from before the rotation");
    assert!(!world.logs_in(&world.secret("shop")), "the revoked password that the Secret still has");
    let output = admin.output(status).out;
    let report = output.split("  Events").next().unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        report.contains("/shop: its password is revoked, but the new one is not in the Secret yet"),
        "{output}"
    );
    assert!(!report.contains("still work"), "{output}");
    assert!(!report.contains("stays enabled"), "{output}");

    lab.proxy.clear();
    world.until_revoked("shop", "2");
    world.until_rotation("shop", "Complete", "");
    assert!(admin.output(status).out.contains("/shop is Ready\n"));
}
