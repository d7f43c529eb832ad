//! Tests password rotation in edge cases, such as a stopped server, an imported database, or a concurrent write of the
//! Secret.

use std::process::Stdio;
use std::time::Duration;

use harness::environment::Command;
use harness::fault::{Fault, Gate, Request};
use harness::lab::{DATABASE, TENANT, message, ready_reason};
use harness::program::{covenant, run};
use harness::world::fixtures::import;
use harness::world::{World, new_database};
use harness::{Finished as _, binary, eventually, wait_until};
use serde_json::{Value, json};

#[test]
#[ignore = "slow"]
fn a_rotation_at_the_connection_limit_is_delivered() {
    let world = World::new("full");
    let before = world.tenant("shop", &new_database());
    world.sql("postgres", "ALTER ROLE shop CONNECTION LIMIT 1");
    let sessions = || world.sql("postgres", "SELECT count(*) FROM pg_stat_activity WHERE usename = 'shop'");

    // The server may still count the controller's login test, and would then refuse psql.
    wait_until("the role has no session", || sessions() == "0");
    // Use up the role's only connection. psql stays connected until its stdin is closed.
    let mut application = Command::new(world.server.programs().join("psql"))
        .arg(before["uri"].as_str().unwrap().replace("verify-full", "require"))
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    wait_until("the role is at its limit", || sessions() == "1");

    world.rotate_through_database("shop", "1");
    world.until_answered(TENANT, "shop", "rotation", "1");
    assert_eq!(sessions(), "1");

    drop(application.stdin.take());
    application.wait().unwrap();
    wait_until("the delivered Secret logs in", || world.logs_in(&world.secret("shop")));
    assert!(!world.logs_in(&before));
}

#[test]
#[ignore = "slow"]
fn waiting_ends_when_the_object_is_deleted() {
    let world = World::new("vanished");
    let lab = &world.lab;
    lab.create(TENANT, "shop", &json!({"databaseRef": {"name": "absent"}}));
    lab.until(TENANT, "shop", "is evaluated", |tenant| tenant["status"]["conditions"].is_array());
    lab.until_quiet();

    let is_poll = |read: &Request| read.target.contains("/postgresqltenants/shop");
    // The zero delay only counts the command's polls.
    let rule = lab.proxy.on_reads(2, Fault::Delay(Duration::ZERO), is_poll);
    let arguments = ["status", "pgt/shop", "-n", &lab.namespace, "--wait", "2m"];
    let mut status = Command::new(binary("covenant"));
    status.args(arguments).env("KUBECONFIG", &lab.proxy.kubeconfig);
    let waiting = std::thread::spawn(move || run(&mut status, ""));

    wait_until("the command has seen the Tenant", || lab.proxy.hits(rule) == 2);
    lab.delete(TENANT, "shop");
    let output = waiting.join().unwrap();
    output.assert_code(1).assert_stderr_has("shop was deleted during the wait");
}

#[test]
#[ignore = "slow"]
fn rotation_during_a_delivery_is_delivered_too() {
    let world = World::new("overtaken");
    let (lab, first) = (&world.lab, world.tenant("shop", &new_database()));
    let database = world.database_of("shop");
    lab.until_quiet();

    // Make a rotation happen while the controller is syncing the Tenant's Secret with the old password. To keep that sync
    // running, hold its read of the Secret.
    let is_compared = |read: &Request| read.target.contains("/secrets/main-shop-postgresql");
    let gate = Gate::default();
    let rule = lab.proxy.on_reads(1, gate.fault(), is_compared);
    world.kubectl_in_namespace(&["label", "secret", "main-shop-postgresql", "team=shop"]);
    wait_until("a delivery is under way", || lab.proxy.hits(rule) == 1);

    world.annotate(DATABASE, &database, "rotate", "1");
    world.until_answered(DATABASE, &database, "rotation", "1");
    gate.open();

    let next = eventually("a new password", || Some(world.secret("shop")).filter(|next| *next != first));
    assert!(world.logs_in(&next));
}

#[test]
#[ignore = "slow"]
fn waiting_for_a_contract_waits_for_the_rotation_of_its_secret() {
    let world = World::new("awaited");
    world.tenant("shop", &new_database());
    let (lab, database, secret) = (&world.lab, world.database_of("shop"), "main-shop-postgresql");
    let kubectl = |line: &str, input: Option<&str>| {
        lab.cluster()
            .kubectl_with_input(
                &line.split(' ').chain(["-n", &lab.namespace]).collect::<Vec<_>>(),
                input.unwrap_or_default(),
            )
            .success()
    };
    kubectl("create serviceaccount team", None);
    kubectl("create role team --verb=get,list --resource=secrets,secretcontracts,postgresqltenants", None);
    kubectl(&format!("create rolebinding team --role=team --serviceaccount={}:team", lab.namespace), None);
    let team = lab.cluster().kubeconfig_of(&lab.namespace, "team");
    let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "shop"}, "spec": {"secretRef": {"name": secret}}});
    kubectl("apply -f -", Some(&contract.to_string()));
    // The contract controller does not run in this test, so write the contract's status by hand.
    let version = kubectl(&format!("get secret {secret} -o jsonpath={{.metadata.resourceVersion}}"), None);
    let status = json!({"status": {"observedSecret": {"name": secret, "resourceVersion": version.trim()},
        "conditions": [{"type": "Ready", "status": "True", "reason": "ContractSatisfied", "message": "Satisfied.",
            "observedGeneration": 1, "lastTransitionTime": "2026-10-10T08:30:00Z"}]}});
    kubectl(&format!("patch sctr/shop --subresource=status --type=merge -p {status}"), None);
    let wait = |kubeconfig: &std::path::Path| {
        let arguments = ["status", "sctr/shop", "-n", &lab.namespace, "--wait=0s"];
        run(Command::new(binary("covenant")).args(arguments).env("KUBECONFIG", kubeconfig), "")
    };
    assert_eq!(wait(lab.cluster().kubeconfig()).code, 0);
    eventually("the team's role is in force", || (wait(&team).code == 0).then_some(()));

    world.server.stop().unwrap();
    kubectl(&format!("annotate pgdb {database} database.ayatori.ddupan.top/rotate=1"), None);
    let output = wait(lab.cluster().kubeconfig());
    output.assert_code(1).assert_stderr_has("the new password");
    lab.until(TENANT, "shop", "the request", |shop| shop["status"]["databaseRequests"]["rotate"] == "1");
    wait(&team).assert_code(1).assert_stderr_has("is not delivered");

    let is_delivery = |write: &Request| {
        write.target.contains("/secrets/main-shop-postgresql") && !write.target.contains("dryRun")
    };
    lab.proxy.on_writes(usize::MAX, Fault::Answer(503), is_delivery);
    world.server.restart().unwrap();
    world.until_answered(DATABASE, &database, "rotation", "1");
    lab.until_reason(TENANT, "shop", "DeliveryPending");
    for kubeconfig in [lab.cluster().kubeconfig(), &team] {
        wait(kubeconfig).assert_code(1).assert_stderr_has("is not delivered");
    }
    let wait_for_tenant =
        |limit: &str| world.run_covenant(&["status", "pgt/shop", "-n", &lab.namespace, "--wait", limit]);
    let output = wait_for_tenant("0s");
    output.assert_code(1).assert_stderr_has("is not Ready");
    lab.proxy.clear();
    assert_eq!(wait_for_tenant("2m").code, 0);
    assert!(world.logs_in(&world.secret("shop")));
    wait(&team).assert_code(1).assert_stderr_has("has not seen the latest Secret");

    world.server.stop().unwrap();
    world.annotate(DATABASE, &database, "revoke", "2");
    lab.until(TENANT, "shop", "the request", |shop| shop["status"]["databaseRequests"]["revoke"] == "2");
    covenant(&team, &["status", "pgt/shop", "-n", &lab.namespace], "")
        .assert_code(1)
        .assert_prints("its revocation is not done");

    // An earlier release does not show the Database's requests.
    lab.proxy.on_writes(usize::MAX, Fault::Answer(503), |write| write.target.contains("/postgresqltenants/"));
    lab.cluster().patch("pgt", &lab.namespace, "shop/status", &json!({"status": {"databaseRequests": null}}));
    wait(&team).assert_code(1).assert_stderr_has("upgrade the controller");
    lab.proxy.clear();
    world.server.restart().unwrap();
    kubectl("delete sctr/shop", None);
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_rotation_that_is_not_done_says_why() {
        let world = World::new("rotation");
        let lab = &world.lab;
        let ask = |name: &str, request: Value| {
            let edit = json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/rotate": request}}});
            lab.patch(DATABASE, name, &edit).unwrap();
        };
        let until_says = |name: &str, part: &str| {
            ready_reason(&lab.until(DATABASE, name, part, |database| message(database).contains(part)))
        };
        import(&world);
        ask("old", json!("1"));
        assert_eq!(until_says("old", "has no effect on an imported database"), "Available");
        let status = |name: &str| world.run_covenant(&["status", "pgdb", name, "--wait=0s"]);
        let output = status("old");
        output.assert_code(1).assert_stderr_has("is not carried out");
        assert!(output.out.contains("ddupan.top/rotate"), "{}", output.out);
        ask("old", Value::Null);
        lab.until(DATABASE, "old", "without the note", |database| !message(database).contains("no effect"));

        let [bound, released] = ["shop", "gone"].map(|tenant| {
            world.tenant(tenant, &new_database());
            world.database_of(tenant)
        });
        lab.delete(TENANT, "gone");
        until_says(&released, "the former password may still work");
        lab.database("free");
        let databases = [(bound.as_str(), "Bound"), (&released, "Released"), ("free", "Available")];
        for (name, reason) in databases {
            lab.until_reason(DATABASE, name, reason);
        }
        world.server.stop().unwrap();
        for (name, reason) in databases {
            ask(name, json!("1"));
            assert_eq!(until_says(name, "Note: the new password is not ready yet"), reason);
        }
        let output = status("free");
        output.assert_code(1).assert_stderr_has("the new password");
        world.server.restart().unwrap();
        for (name, _) in databases {
            let rotated = world.until_answered(DATABASE, name, "rotation", "1");
            assert!(!message(&rotated).contains("not ready yet"));
            assert!(!message(&rotated).contains("still works"));
        }
        until_says(&released, "No revocation is recorded");
        until_says(&released, &format!("covenant revoke pgdb/{released}"));
        assert_eq!(status("free").code, 0);
    }

    #[test]
    #[ignore = "slow"]
    fn a_tenant_says_that_the_annotation_belongs_on_its_database() {
        let world = World::new("misplaced");
        let (lab, secret) = (&world.lab, world.tenant("shop", &new_database()));
        let ask = |request: Value| {
            let edit = json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/rotate": request}}});
            lab.patch(TENANT, "shop", &edit).unwrap();
        };

        ask(json!("1"));
        let note = world.until_message(TENANT, "shop", "no effect on a tenant");
        let output = world.run_covenant(&["status", "pgt", "shop", "-n", &lab.namespace]);
        let command = format!("covenant rotate pgdb/{}", world.database_of("shop"));
        output.assert_code(0).assert_prints(&command);
        let output = world.status_of_shop_within("2m");
        output.assert_code(1).assert_stderr_has("has no spec.rotation");

        ask(Value::Null);
        lab.until(TENANT, "shop", "without the note", |tenant| !message(tenant).contains("no effect"));
        assert!(world.logs_in(&secret));

        lab.follow(&note, "covenant rotate");
        assert!(!world.logs_in(&secret));
    }
}
