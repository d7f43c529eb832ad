//! Names on the server that Covenant has not chosen.

use harness::lab::{DATABASE, TENANT};
use harness::world::{new_database, on_each};

#[test]
#[ignore = "slow"]
fn a_renamed_database_is_reported_with_its_new_name() {
    on_each("renamed", |world| {
        let secret = world.tenant("shop", &new_database());
        let database = world.database_of("shop");
        let change = |statements: &str| {
            world.kill();
            world.sql("postgres", statements);
            world.start();
        };
        change("ALTER DATABASE shop RENAME TO shop_old");
        let message = world.until_message(TENANT, "shop", r#"renamed to "shop_old""#);
        assert!(!message.contains("backup"), "{message}");
        world.lab.until_reason(DATABASE, &database, "DatabaseLost");
        world.follow_sql("postgres", &message, "RENAME TO");
        world.lab.until_reason(TENANT, "shop", "Ready");
        assert!(world.logs_in(&secret));

        // Another database of the same owner is not the recorded one.
        change("CREATE DATABASE copy OWNER shop; DROP DATABASE shop WITH (FORCE)");
        assert!(!world.until_message(TENANT, "shop", "it was dropped").contains("copy"));
    });
}
