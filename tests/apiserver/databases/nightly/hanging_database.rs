//! One database takes no logins for minutes, while its server answers.

use std::time::Duration;

use covenant::controlplane::postgresql::MAJORS;
use harness::lab::{DATABASE, TENANT, ready_reason, ready_status};
use harness::world::{World, new_database};
use serde_json::json;

/// Login triggers need PostgreSQL 17 or later.
const TRIGGER: &str = "
CREATE FUNCTION hang() RETURNS event_trigger LANGUAGE plpgsql AS
    $$BEGIN IF session_user = 'shop' THEN PERFORM pg_sleep(60); END IF; END$$;
CREATE EVENT TRIGGER hang ON login EXECUTE FUNCTION hang()";

#[test]
#[ignore = "slow"]
fn ready_is_unknown_after_five_minutes_in_which_only_its_own_database_hangs() {
    let world = World::builder("hanging-database").major(*MAJORS.end()).start();
    let lab = &world.lab;
    let [shop, _] = ["shop", "blog"].map(|name| world.tenant(name, &new_database()));
    world.sql("shop", TRIGGER);
    // This edit only triggers a check.
    world.patch_spec(DATABASE, &world.database_of("shop"), &json!({"connectionLimit": 50}));

    std::thread::sleep(Duration::from_mins(4));
    assert_eq!(ready_reason(&lab.get(TENANT, "shop")), "Ready");
    std::thread::sleep(Duration::from_mins(1));

    assert_eq!(ready_status(&lab.until_reason(TENANT, "shop", "ServerNotAnswering")), "Unknown");
    assert_eq!(ready_reason(&lab.get(TENANT, "blog")), "Ready");

    world.sql("shop", "DROP EVENT TRIGGER hang");
    assert_eq!(world.until_usable("shop"), shop);
}
