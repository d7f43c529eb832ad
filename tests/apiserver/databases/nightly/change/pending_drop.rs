//! Deletes a Tenant with the policy `Delete` by mistake, and follows the first advice that the team reads.

use harness::eventually;
use harness::lab::{DATABASE, TENANT, message, ready};
use harness::world::new_database;
use harness::world::people::{Step, steps};
use serde_json::{Value, json};

use super::{Orders, UNDO, world_with_policy};

const REPAIR: &str = include_str!("../../../../../docs/databases/undo-a-deletion.md");
const WARNING: &str = "The data will be dropped; if the deletion was a mistake, follow \
    docs/databases/undo-a-deletion.md at once.";

/// The code block in this `language` from the section about a drop that had started.
fn repair(language: &str) -> &'static str {
    let (_, section) = REPAIR.split_once("\n## Use a database whose drop you abandoned\n").unwrap();
    let (_, block) = section.split_once(&format!("```{language}\n")).unwrap();
    block.split_once("```").unwrap().0
}

impl Orders<'_> {
    /// The Events in the team's namespace, and those of `database`.
    fn events_of(&self, database: &Value) -> Vec<Value> {
        let mut events = self.world.lab.events_in("default");
        events.retain(|event| event["regarding"]["uid"] == database["metadata"]["uid"]);
        events.extend(self.world.lab.events());
        events
    }

    /// Asserts that the warning opens every condition that `database` has had since its Tenant was deleted, and every Event
    /// that is not among the `earlier` ones.
    #[track_caller]
    fn assert_all_warn(&self, database: &Value, earlier: &[Value]) {
        let mut texts: Vec<Value> = Vec::new();
        for version in self.world.lab.versions_since(database) {
            if !version["status"]["release"].is_null() {
                let conditions = version["status"]["conditions"].as_array().unwrap();
                texts.extend(conditions.iter().map(|condition| condition["message"].clone()));
            }
        }
        let is_new =
            |event: &Value| earlier.iter().all(|old| old["metadata"]["uid"] != event["metadata"]["uid"]);
        texts.extend(self.events_of(database).into_iter().filter(is_new).map(|event| event["note"].clone()));
        let texts: Vec<&str> = texts.iter().map(|text| text.as_str().unwrap()).collect();
        assert!(texts.iter().any(|text| text.contains("the drop begins once it is gone")), "{texts:#?}");
        let silent: Vec<_> =
            texts.iter().filter(|text| !text.starts_with(WARNING) || text.contains("is released")).collect();
        assert!(silent.is_empty(), "{silent:#?}");
    }

    /// Asserts that `covenant status` warns `person`, and adds no remedy that leads away from the data.
    #[track_caller]
    fn assert_status_warns(&self, person: &'static str, object: &str) {
        let status = |flags| {
            self.people
                .paste_without_waiting(&Step::new(person, &format!(r#""$COVENANT" status {object} {flags}"#)))
                .out
        };
        let text = status("").split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains(WARNING), "{text}");
        assert!(!text.contains('→'), "{text}");
        let report = status("-o json");
        assert!(report.contains("to keep the data, follow docs/databases/undo-a-deletion.md"), "{report}");
    }

    /// The team applies the Tenant again while another role's session blocks the drop.
    fn apply_again_during_a_blocked_drop(&self) {
        let [find, abandon, create, _, take_over] = steps(UNDO);
        let world = self.world;
        let lab = &world.lab;
        let name = self.start_from("Delete");
        world.sql("postgres", "CREATE ROLE boss SUPERUSER LOGIN PASSWORD 'secret'");
        let _session =
            world.open_session(&json!({"username": "boss", "password": "secret"}), "orders", "SELECT 1");
        lab.until_quiet();
        let database = lab.get(DATABASE, &name);
        let earlier = self.events_of(&database);

        self.delete();
        lab.until_reason(DATABASE, &name, "DropBlockedBySessions");
        self.save();
        self.people.follow(&create);
        let advice = world.until_message(TENANT, "orders", "pg_terminate_backend");
        let (before, _) = advice.split_once("to run: ").unwrap();
        assert!(before.starts_with(WARNING), "{advice}");
        assert!(before.contains("deletes the data for good"), "{advice}");
        for reason in ["LoginClosed", "DropBlockedBySessions", "Conflict"] {
            eventually(reason, || lab.events().into_iter().find(|event| event["reason"] == reason));
        }
        self.assert_all_warn(&database, &earlier);
        self.assert_status_warns("team", "pgt/orders -n shop");
        self.assert_status_warns("administrator", &format!("pgdb/{name}"));

        self.people.choose_database(&find).unwrap();
        assert!(self.people.follow(&abandon).contains("DropStarted"));
        self.people.follow(&create);
        // The administrator interrupts the last command, as the page about repairs says.
        self.people.follow(&Step::new("administrator", take_over.commands.rsplit_once("&&").unwrap().0));
        lab.until(DATABASE, &world.database_of("orders"), "taken over", |found| {
            ready(found).is_some_and(|(_, reason)| reason != "Conflict")
        });
        world.sql("postgres", repair("sql"));
        self.people.follow(&Step::new("administrator", repair("sh")));
        self.assert_rows();
    }

    /// The team applies the Tenant in another namespace while the server is down.
    fn apply_elsewhere_during_an_outage(&mut self) {
        let lab = &self.world.lab;
        let name = self.start_from("Delete");
        lab.until_quiet();
        let database = lab.get(DATABASE, &name);
        let earlier = self.events_of(&database);

        self.delete_by_mistake("Delete");
        self.people.write(&self.people.sales, &self.spec);
        self.people.follow(&Step::new("team", "kubectl -n sales apply -f orders.yaml"));
        let advice = message(&lab.until_reason(TENANT, &format!("{}/orders", self.people.sales), "Conflict"));
        let (first, _) = advice.split_once("tell the platform team at once.").expect("the advice");
        assert!(!first.contains("docs/"), "{advice}");
        assert!(!advice.contains("drop"), "{advice}");
        assert!(!advice.contains(&name), "{advice}");

        lab.until_reason(DATABASE, &name, "ServerUnreachable");
        self.assert_all_warn(&database, &earlier);
        self.assert_status_warns("administrator", &format!("pgdb/{name}"));
        self.people.follow(&Step::new("team", "kubectl -n sales delete pgt orders"));
        self.undo("Delete");
        self.assert_rows();
    }
}

#[test]
#[ignore = "slow"]
fn the_first_advice_after_a_mistaken_deletion_keeps_every_row() {
    let world = &world_with_policy("change-mistake", "Delete");
    let mut orders = Orders::new(world, new_database());
    orders.apply_again_during_a_blocked_drop();
    orders.apply_elsewhere_during_an_outage();
}
