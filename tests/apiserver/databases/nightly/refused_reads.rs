//! Refuses each read of the end of an overlap, a revocation and a drop in turn.
//!
//! The controllers in the test's process set each round up. The binary does the work, because its log is needed.

use harness::controller::Controller;
use harness::fault::{Round, refuse_each_read};
use harness::lab::{DATABASE, INSTANCE, TENANT, uid};
use harness::wait_until_or;
use harness::world::World;
use harness::world::evidence::is_ready;
use harness::world::fixtures::tenant_with_row;
use harness::world::team::{rotating_database, rotation};
use serde_json::{Value, json};

fn start_controller(world: &World, round: &Round<'_>) -> Controller {
    round.start_controller(world.lab.cluster(), &["--leader-elect=false"])
}

fn statuses(world: &World) -> String {
    let objects = [INSTANCE, DATABASE, TENANT].into_iter().flat_map(|kind| world.lab.all(kind));
    objects.map(|object| object["status"]["conditions"].to_string()).collect::<Vec<_>>().join("\n")
}

/// Allows the read, and waits until the work is done.
#[track_caller]
fn complete(world: &World, round: &Round<'_>, is_done: impl Fn() -> bool) {
    round.allow();
    wait_until_or(&format!("{round}: the work completes"), is_done, || statuses(world));
}

/// Starts a rotation that these Pods keep from ending, and stops the controllers. Returns the old and the new Secret.
fn begin_overlap(world: &World, round: &Round<'_>, pods: &[&str]) -> [Value; 2] {
    world.start_if_killed();
    let old = world.secret("shop");
    for pod in pods {
        world.create_pod(pod, &["uri"]);
    }
    world.annotate(TENANT, "shop", "rotate", &round.number.to_string());
    world.until_rotation("shop", "PodsOutdated", pods[0]);
    world.lab.until_quiet();
    world.kill();
    [old, world.secret("shop")]
}

#[test]
#[ignore = "slow"]
fn an_overlap_ends_only_without_its_pods_when_each_read_is_refused() {
    let world = &World::new("refused-overlap");
    world.tenant("shop", &rotating_database());
    let condition = || rotation(&world.lab.get(TENANT, "shop"));
    // A blocked rotation is checked again only after 22 seconds, or after an edit.
    let check_now = |max_overlap: &str| {
        world.patch_spec(TENANT, "shop", &json!({"rotation": {"maxOverlap": max_overlap}}));
    };
    refuse_each_read(&world.lab.proxy, |round| {
        let [old, new] = begin_overlap(world, round, &["first-pod", "last-pod"]);
        // Once the message omits this Pod, the new controller has decided with the other one in place.
        world.delete_pod("first-pod");
        let controller = start_controller(world, round);
        let has_seen_last_pod = || {
            let message = condition()["message"].to_string();
            assert!(world.logs_in(&old), "{round}: a login in use was closed: {message}");
            message.contains("last-pod") && !message.contains("first-pod")
        };
        round.until_done_or_explained(&controller, || statuses(world), has_seen_last_pod);

        world.delete_pod("last-pod");
        check_now("100h");
        let has_ended = || {
            let has_ended = condition()["status"] == "True";
            assert!(!(has_ended && world.logs_in(&old)), "{round}: the old login still works");
            has_ended
        };
        round.until_done_or_explained(&controller, || statuses(world), has_ended);
        assert_eq!(world.secret("shop"), new, "{round}");
        assert!(world.logs_in(&new), "{round}");

        round.allow();
        check_now("200h");
        complete(world, round, || has_ended() && is_ready(&world.lab.get(TENANT, "shop")));
        assert_eq!(world.secret("shop"), new, "{round}");
        assert!(world.logs_in(&new), "{round}");
        controller.kill();
    });
}

#[test]
#[ignore = "slow"]
fn a_revocation_is_reported_only_once_it_is_true_when_each_read_is_refused() {
    let world = &World::new("refused-revocation");
    tenant_with_row(world, "shop", &rotating_database(), "Delete");
    let database = world.database_of("shop");
    refuse_each_read(&world.lab.proxy, |round| {
        let leaked = begin_overlap(world, round, &["api"]);
        let _sessions = leaked.each_ref().map(|login| world.open_session(login, "shop", "SELECT 1"));
        let request = round.number.to_string();
        world.annotate(TENANT, "shop", "revoke", &request);
        let controller = start_controller(world, round);
        let is_done = || {
            let tenant = world.lab.get(TENANT, "shop");
            assert_eq!(world.lab.get(DATABASE, &database)["status"]["phase"], "Bound", "{round}");
            if tenant["status"]["login"]["revoked"] != request {
                return false;
            }
            assert!(!leaked.iter().any(|login| world.logs_in(login)), "{round}: a revoked login works");
            assert_eq!(world.session_count(), "0", "{round}");
            is_ready(&tenant) && rotation(&tenant)["status"] == "True"
        };
        round.until_done_or_explained(&controller, || statuses(world), is_done);

        complete(world, round, is_done);
        assert_eq!(world.sql_as(&world.secret("shop"), "TABLE rows"), "shop", "{round}");
        controller.kill();
    });
}

#[test]
#[ignore = "slow"]
fn a_drop_leaves_nothing_behind_when_each_read_is_refused() {
    let world = &World::new("refused-drop");
    let (lab, cluster) = (&world.lab, world.lab.cluster());
    refuse_each_read(&lab.proxy, |round| {
        world.start_if_killed();
        world.tenant("shop", &rotating_database());
        lab.until_quiet();
        world.kill();
        let credential = uid(&lab.get(DATABASE, &world.database_of("shop")));
        let database = world.drop_tenant("shop");
        let controller = start_controller(world, round);
        let is_done = || {
            if lab.find(DATABASE, &database).is_some() {
                return false;
            }
            assert_eq!(
                world.databases_and_roles("shop"),
                (0, 0),
                "{round}: the Database is gone, but not its data"
            );
            assert!(cluster.find("secret", "covenant-credentials", &credential).is_none(), "{round}");
            lab.find(TENANT, "shop").is_none()
                && cluster.find("secret", &lab.namespace, "main-shop-postgresql").is_none()
                && lab.claims().is_empty()
        };
        round.until_done_or_explained(&controller, || statuses(world), is_done);

        complete(world, round, is_done);
        controller.kill();
    });
}
