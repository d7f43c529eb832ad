//! A grant ends on a server whose synchronous standby is away.

use harness::world::on_each;
use harness::world::synchronous::{require_standby, until_unconfirmed};

use super::{READ, owner_and_reader, set_grants, until_ended};

#[test]
#[ignore = "slow"]
fn a_grant_ends_on_the_primary_and_warns() {
    on_each("grant-unconfirmed", |world| {
        let (_, reader) = owner_and_reader(world);
        let _session = world.open_session(&reader, "orders", READ);
        require_standby(&world.server, "gone");

        set_grants(world, &[]);

        until_ended(world, "reports", &reader);
        assert_eq!(world.sql("postgres", "SELECT pg_has_role('reports', 'orders-readers', 'MEMBER')"), "f");
        until_unconfirmed(world, "orders", r#"the end of the grant to "reports""#);
    });
}
