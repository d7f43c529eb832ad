//! A leader that has lost its Lease stops a rotation, a revocation, a grant and a drop. It begins no further step, and it
//! does not commit a change of access that it has begun.
//!
//! Only the backend's fence closes here. The controllers keep running and may write a status, which shows that they have
//! come to the change and refused it.

use std::sync::Arc;

use covenant::cluster::fence::Fence;
use harness::lab::{DATABASE, TENANT, controllers};
use harness::running::Running;
use harness::world::fixtures::import;
use harness::world::team::rotating_database;
use harness::world::wire::Wire;
use harness::world::{World, database_controller, guest_of, new_database};
use harness::{eventually, wait_until};
use serde_json::{Value, json};

use super::{changes_in, log_changes, until_disconnected};

/// Who can log in with which password, and what they can reach.
const ACCESS: &str = "SELECT rolname, rolcanlogin, md5(rolpassword) FROM pg_authid WHERE rolname !~ '^pg_' ORDER BY 1;
    SELECT roleid, member FROM pg_auth_members ORDER BY 1, 2; SELECT datname, datacl FROM pg_database ORDER BY 1";
/// Which databases and roles exist, whatever their names.
const OBJECTS: &str = "SELECT oid FROM pg_database ORDER BY 1; SELECT oid FROM pg_roles ORDER BY 1";

/// A world whose own controllers are the successor of each former leader.
struct Succession {
    world: Arc<World>,
    wire: Wire,
}

impl Succession {
    fn new(id: &str) -> Self {
        let (world, wire) = World::builder(id).start_wired();
        log_changes(&world);
        Self { world, wire }
    }

    /// The Lease is lost before `request`. The former leader must send no change at all.
    #[track_caller]
    fn assert_former_leader_refuses(&self, request: impl FnOnce()) {
        self.stop_successor();
        let earlier = self.world.server.log().len();
        let leader = self.start_leader(Fence::closed());
        request();
        self.until_refused(leader, || {
            let since = self.world.server.log().split_off(earlier);
            assert_eq!(changes_in(&since), [""; 0], "the former leader went on");
        });
    }

    /// The Lease is lost while the message with `text`, which `request` causes, is on its way to the server. From then on, the
    /// answer to the query `kept` must not change.
    #[track_caller]
    fn assert_former_leader_stops_at(&self, text: &str, kept: &str, request: impl FnOnce()) {
        self.stop_successor();
        let release = self.wire.hold(text);
        let fence = Fence::open();
        let leader = self.start_leader(fence.clone());
        request();
        wait_until(&format!("{text:?} is held"), || self.wire.has_matched());
        fence.close();
        let before = self.world.sql("postgres", kept);
        release.send(()).unwrap();
        self.until_refused(leader, || {
            assert_eq!(self.world.sql("postgres", kept), before, "the former leader went on after {text:?}");
        });
    }

    fn stop_successor(&self) {
        wait_until("no earlier refusal is reported", || !self.reports_refusal());
        self.world.lab.until_quiet();
        self.world.kill();
        until_disconnected(&self.world);
    }

    fn start_leader(&self, fence: Fence) -> Running {
        controllers::start_with(&self.world.lab.proxy.kubeconfig, |client| {
            database_controller(client, fence, &[])
        })
    }

    /// Waits until `leader` has refused a change, and then lets the successor take over. `assert_unchanged` must hold
    /// until the leader's sessions have ended.
    #[track_caller]
    fn until_refused(&self, leader: Running, assert_unchanged: impl Fn()) {
        let has_refused = || {
            assert_unchanged();
            self.reports_refusal().then_some(())
        };
        eventually("the change is refused", has_refused);
        leader.kill();
        until_disconnected(&self.world);
        assert_unchanged();
        self.world.start();
    }

    fn statuses(&self) -> String {
        let objects = [self.world.lab.all(DATABASE), self.world.lab.all(TENANT)].concat();
        objects.iter().map(|object| object["status"].to_string()).collect::<Vec<_>>().join("\n")
    }

    fn reports_refusal(&self) -> bool {
        self.statuses().contains("no longer the leader")
    }
}

#[test]
#[ignore = "slow"]
fn a_former_leader_stops_a_rotation() {
    let succession = Succession::new("lease-rotation");
    let world = &succession.world;
    world.tenant("shop", &rotating_database());
    let rotate = |request| world.annotate(TENANT, "shop", "rotate", request);

    succession.assert_former_leader_refuses(|| rotate("1"));
    assert!(world.logs_in(&world.until_rotated("shop", "1")));

    // The first statement opens the next login, and the second closes the previous one.
    for (request, statement) in [("2", "ALTER ROLE \"shop\" PASSWORD"), ("3", "ALTER ROLE \"shop\" NOLOGIN")]
    {
        succession.assert_former_leader_stops_at(statement, ACCESS, || rotate(request));
        assert!(world.logs_in(&world.until_rotated("shop", request)));
    }
}

#[test]
#[ignore = "slow"]
fn a_former_leader_stops_a_revocation() {
    let succession = Succession::new("lease-revocation");
    let world = &succession.world;
    let mut leaked = world.tenant("shop", &new_database());
    let revoke = |request| world.annotate(TENANT, "shop", "revoke", request);
    let mut until_replaced = |request: &str| {
        world.until_revoked("shop", request);
        assert!(!world.logs_in(&leaked));
        leaked = world.until_usable("shop");
    };

    succession.assert_former_leader_refuses(|| revoke("1"));
    until_replaced("1");

    // The first statement closes the login, and the second opens it with a new password.
    for (request, statement) in [("2", "ALTER ROLE \"shop\" NOLOGIN"), ("3", "ALTER ROLE \"shop\" PASSWORD")]
    {
        succession.assert_former_leader_stops_at(statement, ACCESS, || revoke(request));
        until_replaced(request);
    }
}

#[test]
#[ignore = "slow"]
fn a_former_leader_neither_begins_nor_ends_a_grant() {
    let succession = Succession::new("lease-grant");
    let (world, lab) = (&succession.world, &succession.world.lab);
    // Before PostgreSQL 15, every role may create tables, which blocks a grant.
    world.restrict_public_schema();
    world.tenant("shop", &new_database());
    lab.create(TENANT, "reports", &guest_of("shop"));
    lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");
    let reader = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    let set_grants = |grants: &Value| world.patch_spec(TENANT, "shop", &json!({"grants": grants}));

    succession.assert_former_leader_refuses(|| set_grants(&reader));
    let secret = world.until_usable("reports");

    succession.assert_former_leader_refuses(|| set_grants(&json!([])));
    wait_until("the grant has ended", || !world.logs_in(&secret));
    lab.until_reason(TENANT, "reports", "DatabaseNotAccessible");

    succession.assert_former_leader_stops_at("GRANT CONNECT", ACCESS, || set_grants(&reader));
    world.until_usable("reports");
}

#[test]
#[ignore = "slow"]
fn a_former_leader_stops_a_drop() {
    let succession = Succession::new("lease-drop");
    let world = &succession.world;
    let empty = world.sql("postgres", OBJECTS);
    let until_dropped = |database: &str| {
        world.lab.until_gone(DATABASE, database);
        assert_eq!(world.sql("postgres", OBJECTS), empty);
    };

    let database = world.provision_database("shop");
    succession.assert_former_leader_refuses(|| drop(world.drop_tenant("shop")));
    until_dropped(&database);

    let database = world.provision_database("shop");
    succession.assert_former_leader_stops_at("RENAME TO", OBJECTS, || drop(world.drop_tenant("shop")));
    until_dropped(&database);
}

#[test]
#[ignore = "slow"]
fn a_former_leader_does_not_drop_an_import_after_a_slow_login() {
    let succession = Succession::new("lease-import");
    let world = &succession.world;
    import(world);
    // A start-up message. Only for a drop does the owner log in to the administrator's database.
    let login = "user\0old\0database\0postgres\0";
    succession.assert_former_leader_stops_at(login, OBJECTS, || world.lab.delete(DATABASE, "old"));
    world.lab.until_gone(DATABASE, "old");
    assert_eq!(world.databases_and_roles("old"), (0, 1));
}
