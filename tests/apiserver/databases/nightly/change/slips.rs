//! Slips that would give the data to a wrong namespace, or put a wrong database at risk. The commands must stop them, or say
//! what has happened.

use harness::lab::{DATABASE, TENANT};
use harness::program::Run;
use harness::world::new_database;
use harness::world::people::{Step, steps};
use serde_json::{Value, json};

use super::{MOVE, Orders, START_EMPTY, world_with_policy};

#[track_caller]
fn assert_exit(result: &Run, code: i32, part: &str) {
    assert_eq!(result.code, code, "{}: {}{}", result.code, result.out, result.err);
    assert!(result.err.contains(part), "{}: {}{}", result.code, result.out, result.err);
}

impl Orders<'_> {
    /// The administrator means to empty the Tenant of another namespace.
    fn set_delete_in_the_wrong_namespace(&self) {
        let [set_policy, _] = steps(START_EMPTY);
        let warning = format!(r#"deleting the tenant "{}" will drop the database "orders""#, self.name());
        assert_exit(&self.people.paste(&set_policy), 0, &warning);
        let undone = self.people.paste(&set_policy.with("Delete", "Retain"));
        assert_eq!((undone.code, undone.err.as_str()), (0, ""));
    }

    /// A Database in Git does not have the `tenantRef` that Covenant has set.
    fn check_a_commit_that_sets_delete(&self) {
        let name = self.world.database_of(&self.name());
        let mut database = self.world.lab.get(DATABASE, &name);
        database["metadata"] = json!({"name": name});
        database.as_object_mut().unwrap().remove("status");
        database["spec"].as_object_mut().unwrap().remove("tenantRef");
        database["spec"]["reclaimPolicy"] = json!("Delete");
        std::fs::write(self.people.folder.join("database.yaml"), database.to_string()).unwrap();
        let check = Step::new("administrator", r#""$COVENANT" check --server --strict database.yaml"#);
        let report = self.people.follow(&check);
        assert!(report.contains("note: spec.reclaimPolicy"), "{report}");
        assert!(report.contains(&self.name()), "{report}");
    }

    /// Asserts that step 3 of a move fails with `part`, before it has ended the old password or re-opened the Database.
    #[track_caller]
    fn assert_stopped(&self, step: &Step, old_login: &Value, code: i32, part: &str) {
        assert_exit(&self.people.paste(step), code, part);
        assert!(self.world.logs_in(old_login));
        assert_eq!(self.world.lab.all(DATABASE)[0]["status"]["phase"], "Released");
    }

    fn move_past_a_forgotten_tenant(&mut self) {
        let [_, _, reopen, _] = steps(MOVE);
        let (lab, before) = (&self.world.lab, self.login());
        let rival = format!("{}/forgotten", self.people.shop);
        lab.tenant_for(&rival, &self.world.database_of(&self.name()));

        let database = self.begin_move("Retain");
        let reopen = reopen.with("sales", "shop");
        self.assert_stopped(
            &reopen.with("shop/orders", "shop/order"),
            &before,
            1,
            "there is no PostgreSQLTenant",
        );
        self.assert_stopped(&reopen.with("shop/orders", "orders"), &before, 2, "the namespace and the name");
        let by_team = Step::new("team", &format!("covenant reopen pgdb/{database} --for shop/orders"));
        self.assert_stopped(&by_team, &before, 2, "you may not get postgresqldatabases");
        let question = self.people.follow(&Step::new("administrator", "covenant reopen $PGDB --dry-run"));
        assert!(question.contains(&rival), "{question}");
        assert!(question.contains(&self.name()), "{question}");

        self.finish_move();
        self.assert_rows();
        assert!(lab.cluster().find("secret", &self.people.sales, "main-forgotten-postgresql").is_none());
        lab.delete_and_wait(TENANT, &rival);
    }

    fn rename_with_a_secret_name(&mut self) {
        let [set_policy, replace, reopen] = steps("Rename the Tenant");
        let before = self.login();
        self.people.follow(&set_policy);
        self.people.write_named(&self.people.shop, "checkout", &self.spec);
        self.people.follow(&replace);
        self.people.follow(&reopen);

        let login = self.login_of(&format!("{}/checkout", self.people.shop));
        assert_eq!(self.world.sql_as(&login, "TABLE items"), "tea");
        assert!(!self.world.logs_in(&before));
    }
}

#[test]
#[ignore = "slow"]
fn a_slip_gives_no_secret_to_a_namespace_that_was_not_typed() {
    let world = &world_with_policy("change-slips", "Retain");
    let mut orders = Orders::new(world, new_database());
    orders.set_delete_in_the_wrong_namespace();
    orders.check_a_commit_that_sets_delete();
    // The moved Tenant has a `secretName`, which its renaming must keep.
    orders.spec["secretName"] = json!("orders-db");
    orders.move_past_a_forgotten_tenant();
    orders.rename_with_a_secret_name();
}
