//! Grants whose access, settings or admin role change while they are active.

use harness::advice;
use harness::lab::TENANT;
use harness::world::team::rotation;
use harness::world::{World, on_each};
use serde_json::json;

use super::{
    READ, READER, WRITE, assert_locked_out, may_run, owner_and_reader, recheck, set_grants, until_admitted,
    until_ended, until_state,
};

const WRITER: (&str, &str) = ("reports", "ReadWrite");

#[test]
#[ignore = "slow"]
fn widening_only_adds_and_narrowing_fails_closed() {
    on_each("grant-widened", |world| {
        let (_, reader) = owner_and_reader(world);
        let revocations = || world.server.log().matches("REVOKE CONNECT ON").count();
        for (obstacle, reason, repair) in [
            ("ALTER ROLE orders CONNECTION LIMIT 0", "GrantFailed", "ALTER ROLE orders CONNECTION LIMIT -1"),
            (
                "GRANT CREATE ON SCHEMA public TO PUBLIC",
                "PublicCanCreate",
                "REVOKE CREATE ON SCHEMA public FROM PUBLIC",
            ),
        ] {
            let _session = world.open_session(&reader, "orders", READ);
            // The obstacle blocks a new admission. Widening to ReadWrite must succeed anyway, and keep the session.
            let before = revocations();
            world.sql("orders", obstacle);
            set_grants(world, &[WRITER]);
            until_admitted(world, "reports");
            assert!(may_run(world, &reader, WRITE));
            assert_eq!((revocations(), &*world.session_count()), (before, "1"));

            set_grants(world, &[READER]);
            // Narrowing ends the access first, so the guest stays locked out until the repair.
            until_state(world, "reports", "Waiting", reason);
            assert_locked_out(world, &reader);
            world.sql("orders", repair);
            recheck(world);
            until_admitted(world, "reports");
            assert!(may_run(world, &reader, READ));
            assert!(!may_run(world, &reader, WRITE));
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_guests_own_setting_needs_no_superuser_to_survive_a_rotation() {
    on_each("grant-setting", |world| {
        let (_, reader) = owner_and_reader(world);
        world.sql_as(&reader, "ALTER ROLE CURRENT_USER IN DATABASE orders SET search_path = app");
        world.annotate(TENANT, "reports", "rotate", "1");
        let blocked = rotation(&world.until_rotation(
            "reports",
            "RotationBlocked",
            "Ask an administrator of the PostgreSQL server to run",
        ));
        world
            .sql_as(&world.administrator(), advice::sql(blocked["message"].as_str().unwrap(), "search_path"));
        recheck(world);
        assert_eq!(world.sql_as(&world.until_rotated("reports", "1"), "SHOW search_path"), "app");
    });
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_new_admin_role_is_told_who_can_revoke_a_membership() {
        // Before PostgreSQL 16, any administrator can.
        let world = &World::builder("grant-new-admin").major(18).start();
        let (_, reader) = owner_and_reader(world);
        set_grants(world, &[WRITER]);
        until_admitted(world, "reports");
        world.sql(
            "postgres",
            r#"CREATE ROLE successor LOGIN CREATEDB CREATEROLE PASSWORD 'secret';
               GRANT orders, reports, "orders-readers", "orders-writers" TO successor WITH ADMIN OPTION"#,
        );
        world.admin_secret(
            "main",
            &json!({"username": "successor", "password": "secret", "ca.crt": world.server.authority}),
        );
        recheck(world);
        let follow = |message: String| {
            assert!(message.contains(r#"As "administrator" or a superuser"#), "{message}");
            world.sql_as(&world.administrator(), advice::sql(&message, "REVOKE"));
            recheck(world);
        };

        set_grants(world, &[READER]);
        let message = until_state(world, "reports", "Waiting", "MembershipRemains");
        assert_locked_out(world, &reader);
        follow(message);
        until_admitted(world, "reports");
        assert!(may_run(world, &reader, READ));
        assert!(!may_run(world, &reader, WRITE));

        set_grants(world, &[]);
        until_ended(world, "reports", &reader);
        follow(world.until_message(TENANT, "orders", r#"REVOKE "orders-readers""#));
        assert_eq!(world.sql("postgres", "SELECT pg_has_role('reports', 'orders-readers', 'MEMBER')"), "f");
    }
}
