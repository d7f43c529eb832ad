//! Transactions that lock the privileges of the shared database while a grant ends. Any role that may connect can open one, from
//! any database.

use harness::wait_until;
use harness::world::{World, majors};

use super::{
    READER, create_guest, create_owner, owner_and_reader, recheck, set_grants, until_admitted, until_ended,
    until_entry,
};

const LOCK: &str = "GRANT CONNECT ON DATABASE orders TO reports";

#[test]
#[ignore = "slow"]
fn a_leaving_guest_loses_only_the_session_that_holds_the_lock() {
    for major in majors() {
        let world = &World::builder(&format!("grant-lock-{major}")).major(major).start();
        create_owner(world);
        create_guest(world, "reports");
        create_guest(world, "worker");

        let released = format!("BEGIN; SAVEPOINT a; {LOCK}; RELEASE a");
        // `reports` is ended first, so the lock of `worker` is in its way too.
        for (holder, statements) in [("reports", format!("BEGIN; {LOCK}")), ("worker", released)] {
            set_grants(world, &[READER, ("worker", "ReadOnly")]);
            let secrets = ["reports", "worker"].map(|name| (name, until_admitted(world, name)));
            let secret = world.secret(holder);
            let _lock = world.open_session(&secret, holder, &statements);
            let _other = world.open_session(&secret, holder, "BEGIN; CREATE TEMPORARY TABLE scratch ()");

            set_grants(world, &[]);
            for (name, secret) in &secrets {
                until_ended(world, name, secret);
            }

            let left = format!(
                "SELECT count(*) FROM pg_stat_activity WHERE usename = '{holder}' AND backend_xid IS NOT NULL"
            );
            assert_eq!(world.sql("postgres", &left), "1", "the guest's other transaction must survive");
        }
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn any_other_transaction_in_the_way_is_named_and_left_alone() {
        let world = &World::builder("grant-lock-other")
            .settings("max_prepared_transactions = 1")
            .without_instance()
            .start();
        world.instance("main", &world.server);
        let (owner, reader) = owner_and_reader(world);
        let until_named = |holder: &str| {
            until_entry(world, "reports", holder, |entry| {
                entry["state"] == "Ending"
                    && entry["message"].as_str().is_some_and(|text| text.contains(holder))
            });
        };
        let _older = world.open_session(&reader, "reports", "BEGIN; CREATE TEMPORARY TABLE scratch ()");
        let lock = world.open_session(&owner, "orders", &format!("BEGIN; {LOCK}"));
        let pid = "SELECT pid FROM pg_stat_activity WHERE usename = 'orders' AND backend_xid IS NOT NULL";
        let pid = world.sql("postgres", pid);
        set_grants(world, &[]);
        until_named(&format!(r#"(PID {pid} of role "orders")"#));
        assert_eq!(world.session_count(), "2");

        world.kill();
        // A REVOKE that waits for the lock outlives its client. It would succeed without the lock, and keep the reader out.
        let own = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'covenant'";
        wait_until("the controller's sessions have ended", || world.sql("postgres", own) == "0");
        drop(lock);
        world.sql_as(&reader, &format!("BEGIN; {LOCK}; PREPARE TRANSACTION 'held'"));
        world.start();
        let id = world.sql("postgres", "SELECT transaction FROM pg_prepared_xacts");
        until_named(&format!(r#"(prepared transaction {id} of role "reports")"#));
        world.sql("orders", "ROLLBACK PREPARED 'held'");
        recheck(world);
        until_ended(world, "reports", &reader);
        assert_eq!(world.session_count(), "1");
    }
}
