//! A Tenant's lifecycle with Vault.

use harness::lab::{DATABASE, TENANT, message, uid};
use harness::world::evidence::has_reason;
use harness::world::new_database;
use serde_json::json;

use super::{DELIVERED, Platform};

impl Platform {
    #[track_caller]
    pub(super) fn until_reason_with(&self, kind: &str, name: &str, reason: &str, part: &str) {
        self.world
            .lab
            .until(kind, name, part, |object| has_reason(object, reason) && message(object).contains(part));
    }
}

#[test]
fn a_tenant_is_ready_when_the_operator_has_delivered_and_a_rotation_moves_its_password() {
    let platform = Platform::new("bao-life");
    let (world, lab, vault) = (&platform.world, &platform.world.lab, &platform.vault);
    lab.create(TENANT, "shop", &new_database());
    platform.until_reason_with(TENANT, "shop", "DeliveryPending", DELIVERED);
    let _operator = platform.operator();
    lab.until_reason(TENANT, "shop", "Ready");
    let (database, id) = (world.database_of("shop"), platform.database_uid("shop"));
    let secret = uid(&platform.object("secret", DELIVERED));
    let assert_delivered_from = |place: &str| {
        let url = (place == "openbao").then(|| format!("{}/v1/secret/data/covenant/{id}", vault.address));
        for (kind, name) in [(TENANT, "shop"), (DATABASE, &database)] {
            lab.until(kind, name, place, |object| object["status"]["credentialURL"] == json!(url));
        }
        assert_eq!(platform.places(&id), [place]);
        assert_eq!(platform.object("externalsecret", DELIVERED).is_null(), url.is_none());
        assert_eq!(uid(&platform.object("secret", DELIVERED)), secret, "the Secret was never missing");
        assert!(world.logs_in(&world.secret("shop")));
    };
    assert_delivered_from("openbao");
    let first = world.secret("shop");
    world.rotate_through_database("shop", "1");
    assert_delivered_from("openbao");
    assert!(!world.logs_in(&first));
    let rotated = world.secret("shop");
    for write in lab.proxy.requests() {
        assert!(!write.target.contains("/secrets"), "{}", write.target);
        for login in [&first, &rotated] {
            let password = login["password"].as_str().unwrap();
            assert!(!write.body.to_string().contains(password), "a password was sent to {}", write.target);
        }
    }

    for (from, to, extensions) in
        [("openbao", "cluster", &["citext"][..]), ("cluster", "openbao", &["citext", "hstore"])]
    {
        world.restart_with(vault.flags(&[&format!("--credential-store={to}")]));
        // Check that the restarted controller can still read the password and log in to PostgreSQL. To do so, request an
        // extension and wait until it is installed.
        world.patch_spec(TENANT, "shop", &json!({"extensions": extensions}));
        lab.until(TENANT, "shop", "extended", |tenant| {
            tenant["status"]["installedExtensions"] == json!(extensions)
        });
        assert_delivered_from(from);
        world.rotate_through_database("shop", to);
        assert_delivered_from(to);
    }
    lab.until_quiet();

    world.lab.set_reclaim_policy(&database, "Delete");
    lab.delete(TENANT, "shop");
    lab.until_gone(DATABASE, &database);
    assert!(platform.places(&id).is_empty());
    assert!(platform.object("externalsecret", DELIVERED).is_null());
}
