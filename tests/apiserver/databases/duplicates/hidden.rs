//! A duplicate was accepted while the Instance of the original was away, and that Instance is back.

use harness::lab::{DATABASE, TENANT, message, ready_reason};
use harness::wait_until;
use harness::world::restores::claim;
use serde_json::json;

use super::{assert_has_row, create_original, duplicate_and, import, store_credential, world_with_alias};

#[test]
#[ignore = "slow"]
fn a_hidden_duplicate_is_refused_without_a_tenant_and_reported_with_one() {
    let world = &world_with_alias("duplicate-hidden");
    let lab = &world.lab;
    let (shop, shop_login) = create_original(world, "shop", "Retain");
    let (blog, blog_login) = create_original(world, "blog", "Retain");
    duplicate_and(world, "free", &shop_login, || {
        import(world, "used", "alias", &blog_login);
        world.tenant("reader", &claim("used"));
    });

    // An edit stands in for the check of each minute.
    for name in ["free", "used"] {
        lab.set_reclaim_policy(name, "Retain");
    }

    for (name, original, phase) in [("free", &shop, "Pending"), ("used", &blog, "Bound")] {
        let found = lab.until_reason(DATABASE, name, "Conflict");
        assert_eq!(found["status"]["duplicateOf"], **original);
        assert_eq!(found["status"]["phase"], phase);
        assert_eq!(ready_reason(&lab.get(DATABASE, original)), "Bound");
    }
    lab.create(TENANT, "late", &claim("free"));
    lab.until_idle();
    assert!(lab.get(DATABASE, "free")["spec"]["tenantRef"].is_null());

    // The Tenant of the duplicate still gets a new password, and does not learn the original's name.
    let revoked = world.revoke("blog", "1");
    store_credential(world, "used", &revoked);
    lab.patch(DATABASE, "used", &json!({"spec": {"reclaimPolicy": "Delete"}})).unwrap();
    wait_until("the password is delivered", || world.secret("reader")["password"] == revoked["password"]);
    assert_has_row(world, &world.until_usable("reader"));
    assert!(!message(&lab.get(TENANT, "reader")).contains(&blog));

    world.release("blog");
    lab.delete_and_wait(DATABASE, &blog);
    lab.set_reclaim_policy("used", "Retain");
    assert!(lab.until_reason(DATABASE, "used", "Bound")["status"]["duplicateOf"].is_null());
}
