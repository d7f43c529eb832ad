//! Follows each task of the manual that replaces a Tenant as written, with the roles that it names, while the webhook runs.

mod other_instance;
mod pending_drop;
mod slips;
mod surprises;

use base64::Engine as _;
use harness::installation::add_webhook;
use harness::lab::{DATABASE, INSTANCE, TENANT, uid};
use harness::wait_until;
use harness::world::people::{People, steps};
use harness::world::team::rotating_database;
use harness::world::{World, guest_of, new_database};
use serde_json::{Value, json};

const RENAME: &str = "Rename its Secret";
const MOVE: &str = "Move it to another namespace";
const START_EMPTY: &str = "Start empty";
const UNDO: &str = "Undo a deletion";

/// A world whose Instance gives each new Database the `policy`.
fn world_with_policy(id: &str, policy: &str) -> World {
    let world = World::builder(id).inspected_often().start();
    world.patch_spec(INSTANCE, "main", &json!({"defaults": {"reclaimPolicy": policy}}));
    add_webhook(world.lab.cluster());
    world
}

/// The Tenant `orders`, and the people who change it.
struct Orders<'a> {
    world: &'a World,
    people: People<'a>,
    /// The spec in `orders.yaml`.
    spec: Value,
}

impl<'a> Orders<'a> {
    /// Creates the Tenant, with one row in the table `items`.
    fn new(world: &'a World, spec: Value) -> Self {
        world.sql_as(&world.tenant("orders", &spec), "CREATE TABLE items AS SELECT 'tea'");
        Self { world, people: People::new(&world.lab), spec }
    }

    fn name(&self) -> String {
        format!("{}/orders", self.people.shop)
    }

    fn save(&self) {
        self.people.write(&self.people.shop, &self.spec);
    }

    /// Replaces `provision` by `databaseRef` in the spec, or the other way round.
    fn set_source(&mut self, field: &str, value: Value) {
        self.spec.as_object_mut().unwrap().retain(|name, _| name != "provision" && name != "databaseRef");
        self.spec[field] = value;
    }

    /// Waits until the Tenant is Ready, and returns the data of its Secret.
    #[track_caller]
    fn login(&self) -> Value {
        self.login_of(&self.name())
    }

    /// Like [`Self::login`], for any Tenant of the same namespace.
    #[track_caller]
    fn login_of(&self, tenant: &str) -> Value {
        let tenant = self.world.lab.until_reason(TENANT, tenant, "Ready");
        let name = tenant["status"]["secretName"].as_str().unwrap();
        let secret = self.world.lab.cluster().get("secret", &self.people.shop, name);
        let text = |key: &str| {
            let bytes =
                base64::engine::general_purpose::STANDARD.decode(secret["data"][key].as_str().unwrap());
            String::from_utf8(bytes.unwrap()).unwrap()
        };
        json!({"username": text("username"), "password": text("password"), "database": text("database")})
    }

    /// Asserts that the Tenant's Secret leads to the row, and returns the login.
    #[track_caller]
    fn assert_rows(&self) -> Value {
        let login = self.login();
        assert_eq!(self.world.sql_as(&login, "TABLE items"), "tea");
        login
    }

    /// Sets the policy from which a task starts, and returns the name of the Database.
    fn start_from(&self, policy: &str) -> String {
        let (lab, database) = (&self.world.lab, self.world.database_of(&self.name()));
        lab.patch(DATABASE, &database, &json!({"spec": {"reclaimPolicy": policy}})).unwrap();
        lab.until(TENANT, &self.name(), policy, |tenant| tenant["status"]["reclaimPolicy"] == policy);
        database
    }

    fn delete(&self) {
        self.world.lab.delete_and_wait(TENANT, &self.name());
    }

    fn rename(&mut self, policy: &str) {
        let [set_policy, replace, hand_back] = steps(RENAME);
        let (cluster, before) = (self.world.lab.cluster(), self.login());
        self.start_from(policy);
        let _session = self.world.open_session(&before, "orders", "TABLE items");
        self.people.follow(&set_policy);
        self.spec["secretName"] = json!("orders-db");
        self.save();
        self.people.follow(&replace);
        assert!(self.world.logs_in(&before), "running Pods keep working");
        self.people.follow(&hand_back);

        assert_eq!(self.assert_rows(), before);
        assert_eq!(self.world.session_count(), "1");
        assert_eq!(self.world.lab.get(TENANT, &self.name())["status"]["reclaimPolicy"], "Retain");
        assert!(cluster.find("secret", &self.people.shop, "orders-db").is_some());
        let old = || cluster.find("secret", &self.people.shop, "main-orders-postgresql");
        wait_until("the old Secret is gone", || old().is_none());
    }

    /// Follows the steps of a move up to the deletion of the old Tenant. Returns the name of the Database.
    fn begin_move(&mut self, policy: &str) -> String {
        let [set_policy, replace, _, _] = steps(MOVE);
        let database = self.start_from(policy);
        assert!(self.people.follow(&set_policy).contains(&database), "the administrator sees the name");
        self.set_source("databaseRef", json!({"name": database}));
        if let Some(guest) = self.spec.pointer_mut("/grants/0/tenantRef") {
            guest["namespace"] = json!(self.people.shop);
        }
        self.people.write(&self.people.sales, &self.spec);
        self.people.follow(&replace);
        std::mem::swap(&mut self.people.shop, &mut self.people.sales);
        database
    }

    /// Follows the rest of a move. By now, the namespace that the page calls `sales` is `people.shop`.
    fn finish_move(&self) {
        let [_, _, reopen, wait] = steps(MOVE);
        let printed = self.people.follow(&reopen.with("sales", "shop"));
        assert!(printed.contains(&format!("it is bound to PostgreSQLTenant {}.", self.name())), "{printed}");
        self.people.follow(&wait.with("sales", "shop"));
    }

    fn move_away(&mut self, policy: &str) {
        let before = self.login();
        self.begin_move(policy);
        self.finish_move();
        self.assert_rows();
        assert!(!self.world.logs_in(&before));
    }

    fn delete_and_undo(&mut self, policy: &str) {
        let before = self.login();
        self.delete_by_mistake(policy);
        self.undo(policy);
        assert_eq!(self.assert_rows(), before);
    }

    /// With `Delete`, this stops the server first, so that the drop waits.
    fn delete_by_mistake(&self, policy: &str) {
        let database = self.start_from(policy);
        let drops = policy == "Delete";
        if drops {
            self.world.server.stop().unwrap();
        }
        self.delete();
        if drops {
            self.world
                .lab
                .until(DATABASE, &database, "Deleting", |found| found["status"]["phase"] == "Deleting");
        }
    }

    fn undo(&mut self, policy: &str) {
        let [find, abandon, create, hand_back, take_over] = steps(UNDO);
        let drops = policy == "Delete";
        assert!(self.people.choose_database(&find).unwrap().contains(policy));
        if drops {
            let conditions = self.people.follow(&abandon);
            assert!(conditions.contains("Ready"), "{conditions}");
            assert!(!conditions.contains("DropStarted"), "{conditions}");
            self.set_source("provision", new_database()["provision"].take());
        }
        self.save();
        self.people.follow(&create);
        if drops {
            self.world.server.restart().unwrap();
        }
        self.people.follow(if drops { &take_over } else { &hand_back });
    }

    fn start_empty(&mut self, policy: &str) {
        let [set_policy, replace] = steps(START_EMPTY);
        let (lab, before) = (&self.world.lab, self.login());
        let database = uid(&lab.get(DATABASE, &self.start_from(policy)));
        let _session = self.world.open_session(&before, "orders", "TABLE items");
        self.people.follow(&set_policy);
        self.set_source("provision", new_database()["provision"].take());
        self.save();
        self.people.follow(&replace);

        assert_eq!(self.world.sql_as(&self.login(), "SELECT to_regclass('items') IS NULL"), "t");
        assert!(!self.world.logs_in(&before));
        assert_eq!(self.world.session_count(), "0");
        assert!(lab.all(DATABASE).iter().all(|other| uid(other) != database));
        assert_eq!(lab.get(TENANT, &self.name())["status"]["reclaimPolicy"], policy);
    }
}

/// Follows the tasks one after the other, for a Tenant that uses its second login and withholds a table from a guest.
fn follow_each_task(policy: &str) {
    let world = &world_with_policy(&format!("change-{policy}"), policy);
    world.restrict_public_schema();
    let mut spec = rotating_database();
    spec["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
    let mut orders = Orders::new(world, spec);
    let twin = world.switch_login("orders", "1");
    let guest = world.tenant("reports", &guest_of("orders"));
    world.sql_as(
        &twin,
        r#"CREATE TABLE cards (); REVOKE ALL ON cards FROM "orders-readers", "orders-writers""#,
    );
    let guest_reads = |table: &str| {
        let password = guest["password"].as_str().unwrap();
        world.server.psql_as("reports", password, "orders", &format!("TABLE {table}")).code == Some(0)
    };
    let assert_shared = || {
        wait_until("the guest has its access", || guest_reads("items"));
        assert!(!guest_reads("cards"));
    };

    orders.rename(policy);
    assert_shared();
    orders.delete_and_undo(policy);
    assert_shared();
    orders.move_away(policy);
    assert_shared();
    // Now the Tenant has a `databaseRef`.
    orders.delete_and_undo(policy);
    assert_shared();
    orders.start_empty(policy);
    world.sql_as(&orders.login(), "CREATE TABLE cards ()");
    wait_until("no table is withheld any more", || guest_reads("cards"));
}

#[test]
#[ignore = "slow"]
fn each_task_works_from_the_policy_retain() {
    follow_each_task("Retain");
}

#[test]
#[ignore = "slow"]
fn each_task_works_from_the_policy_delete() {
    follow_each_task("Delete");
}
