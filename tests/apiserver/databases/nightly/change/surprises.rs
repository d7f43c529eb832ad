//! The cases in which a task does not go straight: a step that was left out, a drop that has started, leftovers
//! of earlier attempts, and an import. [`Orders`] follows the manual's tasks, and asserts each one's outcome.

use harness::lab::{DATABASE, TENANT, uid};
use harness::world::new_database;
use harness::world::people::steps;
use serde_json::json;

use super::{MOVE, Orders, RENAME, START_EMPTY, UNDO, world_with_policy};

impl Orders<'_> {
    /// The administrator has not set the policy, and the team pastes its commands all the same.
    fn skip_the_policy(&self) {
        let ([_, rename, _], [_, move_away, _, _], [_, start_empty]) =
            (steps(RENAME), steps(MOVE), steps(START_EMPTY));
        let before = uid(&self.world.lab.get(TENANT, &self.name()));
        self.save();
        for (policy, step) in [("Delete", rename), ("Delete", move_away), ("Retain", start_empty)] {
            self.start_from(policy);
            let result = self.people.paste_without_waiting(&step);
            assert_ne!(result.code, 0, "{}{}", step.commands, result.out);
            assert!(result.out.is_empty(), "{}{}", step.commands, result.out);
            assert_eq!(uid(&self.world.lab.get(TENANT, &self.name())), before);
        }
        self.assert_rows();
    }

    /// Another role's session blocks the drop after its start.
    fn undo_a_started_drop(&self) {
        let [find, abandon, create, _, mut take_over] = steps(UNDO);
        let (world, database) = (self.world, self.start_from("Delete"));
        world.sql(
            "postgres",
            "CREATE ROLE analyst LOGIN PASSWORD 'secret'; GRANT CONNECT ON DATABASE orders TO analyst",
        );
        let _session =
            world.open_session(&json!({"username": "analyst", "password": "secret"}), "orders", "SELECT 1");
        self.delete();
        world.lab.until_reason(DATABASE, &database, "DropBlockedBySessions");

        self.people.choose_database(&find).unwrap();
        assert!(self.people.follow(&abandon).contains("DropStarted"));
        self.people.follow(&create);
        // The last command waits for Ready, which needs the steps of "Use a database whose drop you abandoned".
        take_over.commands = take_over.commands.rsplit_once("&&").unwrap().0.to_owned();
        self.people.follow(&take_over);
        world.sql("postgres", "ALTER DATABASE orders ALLOW_CONNECTIONS true; ALTER ROLE orders LOGIN");
        world.lab.run_command(&format!("covenant revoke pgt/orders -n {}", self.people.shop));
        self.assert_rows();
    }
}

#[test]
#[ignore = "slow"]
fn the_rows_survive_a_task_that_goes_wrong() {
    let world = &world_with_policy("change-wrong", "Delete");
    let orders = Orders::new(world, new_database());
    orders.skip_the_policy();
    orders.undo_a_started_drop();

    // After the drop, the first step finds nothing, so nobody takes a new, empty database for the old one.
    let [find, ..] = steps::<5>(UNDO);
    let database = orders.start_from("Delete");
    orders.delete();
    world.lab.until_gone(DATABASE, &database);
    assert_eq!(orders.people.choose_database(&find), None);
}

#[test]
#[ignore = "slow"]
fn the_manuals_tasks_work_despite_leftovers_of_earlier_attempts() {
    let world = &world_with_policy("change-leftovers", "Retain");
    // An earlier Tenant of the same name has left a Released Database.
    let earlier = json!({"instanceRef": {"name": "main"}, "database": "earlier", "loginRole": "earlier"});
    world.tenant("orders", &json!({"provision": earlier}));
    world.lab.delete_and_wait(TENANT, "orders");
    let mut orders = Orders::new(world, new_database());
    orders.delete_and_undo("Delete");

    // The team has deleted the Tenant before it read how to move it.
    let ([find, ..], database) = (steps::<5>(UNDO), orders.start_from("Retain"));
    orders.delete();
    orders.people.choose_database(&find).expect("a Database for the later steps");
    // The two namespaces change roles, because `shop` stands for the one that has the Tenant.
    std::mem::swap(&mut orders.people.shop, &mut orders.people.sales);
    orders.set_source("databaseRef", json!({"name": database}));
    world.lab.create(TENANT, &orders.name(), &orders.spec);
    orders.finish_move();
    orders.assert_rows();

    // A forgotten `abandon` would keep the data.
    world.annotate(DATABASE, &database, "abandon", "true");
    orders.start_empty("Retain");
}

#[test]
#[ignore = "slow"]
fn a_move_that_began_with_a_deletion_is_undone_while_the_drop_waits() {
    let world = &world_with_policy("change-hasty", "Delete");
    let mut orders = Orders::new(world, new_database());
    orders.delete_by_mistake("Delete");
    let hasty = format!("{}/orders", orders.people.sales);
    world.lab.create(TENANT, &hasty, &orders.spec);
    world.until_message(TENANT, &hasty, "#move-it-to-another-namespace");

    world.lab.delete(TENANT, &hasty);
    orders.undo("Delete");
    orders.move_away("Retain");
}

#[test]
#[ignore = "slow"]
fn an_import_is_moved_recovered_and_started_empty() {
    let world = &world_with_policy("change-import", "Retain");
    world.sql("postgres", "CREATE ROLE orders LOGIN PASSWORD 'of-the-import'");
    world.sql("postgres", "CREATE DATABASE orders OWNER orders");
    world.store_credential("legacy", &json!({"username": "orders", "password": "of-the-import"}));
    let import = json!({"instanceRef": {"name": "main"}, "database": "orders", "loginRole": "orders", "source": "Import",
        "credentialRef": {"mount": "kubernetes", "path": "legacy"}});
    world.lab.create(DATABASE, "legacy", &import);
    let mut orders = Orders::new(world, json!({"databaseRef": {"name": "legacy"}}));

    let [_, _, reopen, _] = steps(MOVE);
    orders.begin_move("Delete");
    // The page asks for this flag if the Database was imported.
    orders.people.follow(&reopen.with("--for ", "--access-checked --for ").with("sales", "shop"));
    orders.assert_rows();

    let [find, abandon, create, _, _] = steps(UNDO);
    orders.start_from("Delete");
    world.server.stop().unwrap();
    orders.delete();
    orders.people.choose_database(&find).unwrap();
    orders.people.follow(&abandon);
    world.server.restart().unwrap();
    world.lab.create(DATABASE, "legacy", &import);
    orders.people.follow(&create);
    orders.assert_rows();

    let [set_policy, replace] = steps(START_EMPTY);
    orders.people.follow(&set_policy);
    orders.set_source("provision", json!({"instanceRef": {"name": "main"}, "loginRole": "fresh"}));
    orders.save();
    orders.people.follow(&replace);
    assert_eq!(world.sql_as(&orders.login(), "SELECT to_regclass('items') IS NULL"), "t");
    assert_eq!(world.databases_and_roles("orders"), (1, 1), "the imported role stays");
}
