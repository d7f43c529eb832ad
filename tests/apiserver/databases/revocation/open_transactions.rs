//! An open transaction has changed the role. The status names its session, and Covenant leaves that session alone.

use harness::lab::{DATABASE, TENANT};
use harness::world::evidence::messages;
use harness::world::team::rotating_database;
use harness::world::{World, new_database, on_each};
use serde_json::{Value, json};

const LOCK: &str = "BEGIN; ALTER ROLE shop PASSWORD 'mine'";

/// The process of the open transaction of the user in `login`.
fn pid(world: &World, login: &Value) -> String {
    let user = login["username"].as_str().unwrap();
    let query = format!(
        "SELECT pid FROM pg_stat_activity WHERE usename = '{user}' AND state = 'idle in transaction'
            AND application_name LIKE 'session-%'"
    );
    world.sql("postgres", &query)
}

#[test]
#[ignore = "slow"]
fn a_revocation_names_the_open_transaction_that_blocks_it_but_no_other_team() {
    on_each("open-transaction", |world| {
        world.tenant("shop", &new_database());
        let bystander = world.tenant("bystander", &new_database());
        let stranger = world.tenant("stranger", &new_database());
        world.sql("postgres", "ALTER ROLE stranger SUPERUSER");
        // This transaction is the oldest, and has changed a role too.
        let _older =
            world.open_session(&bystander, "postgres", "BEGIN; ALTER ROLE bystander PASSWORD 'mine'");
        let superuser = json!({"username": "postgres", "password": world.server.superuser_password});

        for (request, login, user) in [
            ("1", &superuser, r#"role "postgres""#),
            ("2", &world.administrator(), "the admin role"),
            ("3", &stranger, "another role"),
        ] {
            let leaked = world.secret("shop");
            let lock = world.open_session(login, "postgres", LOCK);
            world.annotate(TENANT, "shop", "revoke", request);

            world.until_message(TENANT, "shop", &format!("(probably PID {} of {user})", pid(world, login)));
            let shown = messages(&world.lab.get(TENANT, "shop"));
            for name in ["bystander", "stranger", world.server.administrator.as_str()] {
                assert!(!shown.contains(&format!("\"{name}\"")), "{shown}");
            }
            assert_eq!(world.session_count(), "2");

            drop(lock);
            world.until_revoked("shop", request);
            assert!(!world.logs_in(&leaked));
        }
    });
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_rotation_names_the_open_transaction_that_blocks_it() {
        let world = World::new("open-rotation");
        let secret = world.tenant("shop", &rotating_database());
        let database = world.database_of("shop");
        let lock = world.open_session(&secret, "shop", LOCK);
        world.annotate(DATABASE, &database, "rotate", "1");
        let session = format!(r#"(probably PID {} of role "shop")"#, pid(&world, &secret));
        let message = world.until_message(DATABASE, &database, &session);
        assert!(message.contains("covenant revoke pgdb/"), "{message}");
        drop(lock);
        world.until_answered(TENANT, "shop", "rotation", "1");

        // The next rotation with two logins goes back to the role `shop`.
        world.switch_login("shop", "2");
        let administrator = world.administrator();
        let _lock = world.open_session(&administrator, "postgres", LOCK);
        world.annotate(TENANT, "shop", "rotate", "3");
        let session = format!("(probably PID {} of the admin role)", pid(&world, &administrator));
        world.lab.until(TENANT, "shop", &session, |tenant| messages(tenant).contains(&session));
    }
}
