//! A drop that has stopped halfway: its mark keeps the data closed, until someone finishes or cancels the drop.

use harness::fault::Gate;
use harness::lab::{DATABASE, INSTANCE, TENANT, message};
use harness::world::backup::back_up;
use harness::world::fixtures::{sql_as_tenant, tenant_with_row};
use harness::world::restores::{Statuses, replace_cluster};
use harness::world::{World, new_database};
use serde_json::json;

use super::drop::DROPPED;
use super::drop_races::{Setup, is_write, line, sets_policy};

pub const MARK: &str = "database.ayatori.ddupan.top/drop-requested";
const UNFINISHED: &str = "No tenant can bind the database, because its drop is unfinished.";
const MANUAL: &str = include_str!("../../../../docs/reference/annotations.md");

/// Asserts that these Tenants have had their chance, and have got nothing.
#[track_caller]
fn assert_turned_away(world: &World, rivals: &[&str]) {
    world.lab.until_quiet();
    for rival in rivals {
        let status = world.lab.get(TENANT, rival)["status"].take();
        assert_eq!(status["conditions"][0]["reason"], "NotAvailable", "{rival}: {status}");
        assert!(status["databaseRef"].is_null(), "{rival}: {status}");
        assert!(status["binding"].is_null(), "{rival}: {status}");
    }
}

/// Kills a drop between its last two writes. The gate must stay closed, so that the deletion never arrives.
fn kill_before_deletion(setup: &Setup, database: &str) -> Gate {
    let held = setup.hold_deletion(database);
    drop(held.command);
    assert_eq!(setup.world.lab.get(DATABASE, database)["spec"]["reclaimPolicy"], "Delete");
    held.gate
}

#[test]
#[ignore = "slow"]
fn no_rival_gets_the_data_of_a_drop_that_is_killed_after_any_write() {
    let setup = Setup::new("drop-killed");
    let Setup { proxy, admin, world } = &setup;
    world.lab.another_namespace("rivals");
    for (name, writes) in [("available", 1), ("marked", 1), ("policy", 2), ("deleted", 3)] {
        let database = setup.released(name);
        if name == "available" {
            admin.run(&format!("reopen pgdb/{database} --yes"), 0, "it is Available");
        }
        let [early, late] = ["early", "late"].map(|time| format!("rivals/{time}-{name}"));

        // The command's next request shows that the write is done. An Available Database is anyone's until that write.
        let held =
            setup.hold(&database, move |seen| seen.iter().filter(|seen| is_write(seen)).count() == writes);
        if name != "available" {
            world.lab.tenant_for(&early, &database);
            world.lab.until_reason(TENANT, &early, "NotAvailable");
        }
        let next = Gate::default();
        proxy.on_reads(1, next.fault(), |_| true);
        proxy.on_writes(1, next.fault(), |_| true);
        held.gate.open();
        next.until_holding();
        if name == "available" {
            world.lab.tenant_for(&early, &database);
        }
        drop(held.command);
        proxy.clear();

        world.lab.tenant_for(&late, &database);
        if name != "deleted" {
            world.lab.until_reason(DATABASE, &database, "Available");
            assert_turned_away(world, &[&early, &late]);
            assert_eq!(world.databases_and_roles(name), (1, 1), "{name}");
            admin.run(&format!("{} --dry-run", line(&database)), 0, &late);
        }

        admin.run(&line(&database), 0, DROPPED);
        assert_eq!(world.databases_and_roles(name), (0, 0), "{name}");
        assert_turned_away(world, &[&early, &late]);
    }
}

#[test]
#[ignore = "slow"]
fn reopen_cancels_a_drop_and_the_next_tenant_keeps_its_data() {
    let setup = Setup::new("drop-cancelled");
    let Setup { admin, world, .. } = &setup;
    let lab = &world.lab;
    let database = setup.released("shop");
    let reopen = format!("reopen pgdb/{database} --yes");

    // A running drop stops, before and after it has set its policy.
    let before_policy = || setup.hold(&database, |seen| seen.iter().any(|seen| sets_policy(seen, "Delete")));
    for is_policy_set in [false, true] {
        let held = if is_policy_set { setup.hold_deletion(&database) } else { before_policy() };
        admin.run(&reopen, 0, "its drop is cancelled");
        held.gate.open();
        held.command.finish(1, "drop-requested is gone");
        assert!(setup.assert_kept(&database)["metadata"]["annotations"][MARK].is_null());
    }

    // So does a resumed drop that is cancelled during its question.
    world.annotate(DATABASE, &database, "drop-requested", "by a stopped drop");
    world.until_message(DATABASE, &database, UNFINISHED);
    let question = admin.start_on_terminal(&format!("drop pgdb/{database}")).until_it_says("this drops");
    admin.run(&reopen, 0, "its drop is cancelled");
    question.answer("y").finish(1, "drop-requested is gone");
    assert!(setup.assert_kept(&database)["metadata"]["annotations"][MARK].is_null());

    // Without its Instance, the controller verifies nothing, but the message must still follow the mark.
    let set_secret =
        |name: &str| world.patch_spec(INSTANCE, "main", &json!({"adminCredentialRef": {"name": name}}));
    lab.until_quiet();
    set_secret("misspelt");
    world.until_message(DATABASE, &database, "is not Ready");
    world.annotate(DATABASE, &database, "drop-requested", "");
    world.until_message(DATABASE, &database, UNFINISHED);
    admin.run(&reopen, 0, "it is Available");
    assert!(message(&lab.get(DATABASE, &database)).contains("free to be bound"));
    set_secret("main");
    lab.until_reason(INSTANCE, "main", "Ready");

    let _gate = kill_before_deletion(&setup, &database);
    lab.tenant_for("next", &database);
    assert_turned_away(world, &["next"]);
    let status = admin.output("status pgdb").out;
    assert!(status.contains("but its drop is unfinished"), "{status}");
    assert!(status.contains(&format!("covenant drop pgdb/{database}\n")), "{status}");
    let said = lab.run_command(status.lines().find(|line| line.contains("covenant reopen pgdb/")).unwrap());
    assert!(said.contains("Its policy is now Retain"), "{said}");

    lab.until_reason(TENANT, "next", "Ready");
    let login = world.secret("next");
    world.release("next");
    lab.until_quiet();
    assert_eq!(world.sql_as(&login, "TABLE rows"), "shop");
}

#[test]
#[ignore = "slow"]
fn the_mark_survives_a_restore_with_and_without_the_status() {
    let setup = Setup::new("drop-restored");
    let Setup { admin, world, .. } = &setup;
    for (name, statuses) in [("with", Statuses::Restored), ("without", Statuses::Lost)] {
        let database = setup.released(name);
        admin.run(&format!("{} --timeout 0s", line(&database)), 1, "The drop is unfinished");
        world.lab.until_reason(DATABASE, &database, "Available");
        let rival = format!("rival-{name}");
        world.lab.tenant_for(&rival, &database);
        world.lab.until_quiet();

        replace_cluster(world, &back_up(world), statuses);

        let mut followed = String::new();
        harness::wait_until("the restored Database is Available", || {
            world.lab.until_quiet();
            let restored = world.lab.get(DATABASE, &database);
            let advice = message(&restored);
            if advice != followed && advice.contains("kubectl annotate") {
                world.lab.follow(&advice, "kubectl annotate");
                followed = advice;
            }
            restored["status"]["phase"] == "Available"
        });
        world.until_message(DATABASE, &database, UNFINISHED);
        assert_turned_away(world, &[&rival]);

        admin.run(&line(&database), 0, DROPPED);
        assert_eq!(world.databases_and_roles(name), (0, 0), "{name}");
    }
}

/// Runs the commands that follow `introduction` in the manual.
#[track_caller]
fn follow_manual(world: &World, introduction: &str, database: &str) {
    let (_, rest) = MANUAL.split_once(introduction).unwrap();
    let commands = rest.split("```").nth(1).unwrap().strip_prefix("sh\n").unwrap();
    world.lab.until_quiet();
    let version = world.lab.get(DATABASE, database)["metadata"]["resourceVersion"].take();
    world.lab.run_command(&commands.replace("NAME", database).replace("VERSION", version.as_str().unwrap()));
}

#[test]
#[ignore = "slow"]
fn an_old_mark_changes_nothing_and_the_steps_with_kubectl_handle_the_mark() {
    let setup = Setup::new("drop-old-mark");
    let Setup { admin, world, .. } = &setup;
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let database = world.database_of("shop");
    let mark = || world.annotate(DATABASE, &database, "drop-requested", "from a backup");

    lab.until_quiet();
    let bound = lab.get(DATABASE, &database)["status"].take();
    mark();
    lab.until_quiet();
    assert_eq!(lab.get(DATABASE, &database)["status"], bound);

    world.release("shop");
    lab.create(TENANT, "shop", &new_database());
    world.until_message(DATABASE, &database, "covenant hand-back");
    admin.run(&format!("hand-back pgdb/{database} --yes"), 0, "belongs to");
    world.release("shop");

    let binds = |tenant: &str| {
        lab.tenant_for(tenant, &database);
        lab.until_reason(TENANT, tenant, "Ready");
        assert_eq!(sql_as_tenant(world, tenant, "TABLE rows"), "shop");
        world.release(tenant);
    };
    admin.run(&format!("reopen pgdb/{database} --yes"), 0, "it is Available");
    binds("second");
    mark();
    follow_manual(world, "To re-open a Released Database", &database);
    binds("third");

    let _gate = kill_before_deletion(&setup, &database);
    follow_manual(world, "To cancel an unfinished drop", &database);
    binds("fourth");

    lab.tenant_for("rival", &database);
    follow_manual(world, "To drop a Released Database", &database);
    assert_eq!(world.databases_and_roles("shop"), (0, 0));
    assert_turned_away(world, &["rival"]);
}
