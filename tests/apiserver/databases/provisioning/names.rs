//! Names on the server that Covenant has not chosen.

use harness::lab::{DATABASE, INSTANCE, TENANT};
use harness::wait_until;
use harness::world::{World, majors, new_database, on_each};
use serde_json::json;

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

#[test]
#[ignore = "slow"]
fn names_in_another_encoding_delay_no_revocation_and_no_end_of_a_grant() {
    for major in majors() {
        let world = World::builder(&format!("encodings-{major}")).major(major).start();
        let lab = &world.lab;
        world.sql(
            "template1",
            "ALTER SCHEMA public OWNER TO pg_database_owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC",
        );
        let mut owner = new_database();
        owner["grants"] = json!([{"tenantRef": {"name": "reports"}, "access": "ReadOnly"}]);
        let mut guest = new_database();
        guest["delivery"] = json!({"database": "shop"});
        let mut leaked = world.tenant("shop", &owner);
        let reader = world.tenant("reports", &guest);
        world.sql(
            "postgres",
            "CREATE DATABASE legacy TEMPLATE template0 ENCODING 'LATIN1';
             CREATE DATABASE raw TEMPLATE template0 ENCODING 'SQL_ASCII'; CREATE ROLE monitoring",
        );
        world.sql(
            "legacy",
            r#"CREATE ROLE "josé" IN ROLE "shop-readers"; COMMENT ON ROLE "josé" IS 'café';
               CREATE DATABASE "café" OWNER "josé"; GRANT CONNECT ON DATABASE "café" TO monitoring"#,
        );
        // In SQL_ASCII, the server itself rejects a text that is invalid for the client.
        for database in ["postgres", "raw"] {
            let spec = json!({"spec": {"connectRole": "monitoring", "endpoint": {"database": database}}});
            lab.patch(INSTANCE, "main", &spec).unwrap();
            world.restart_with(Vec::new());
            world.annotate(TENANT, "shop", "revoke", database);
            wait_until("a new password", || world.secret("shop") != leaked);
            assert!(!world.logs_in(&leaked));
            lab.until_reason(INSTANCE, "main", "Ready");
            leaked = world.secret("shop");
        }
        lab.patch(TENANT, "shop", &json!({"spec": {"grants": []}})).unwrap();
        wait_until("the access ends", || !world.logs_in(&reader));
    }
}
