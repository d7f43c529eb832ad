//! Follows the usual way out of a problem, and checks that its advice goes when the problem does.

use harness::lab::{DATABASE, TENANT};
use harness::world::fixtures::until_event;
use harness::world::team::{rotating_database, rotation};
use harness::world::{World, guest_of, new_database};
use harness::{eventually, wait_until};
use serde_json::json;

#[test]
#[ignore = "slow"]
fn a_grant_names_the_fault_of_its_database_to_the_host_alone() {
    let world = World::new("host-fault");
    let lab = &world.lab;
    let grant = |access| {
        let grants = json!([{"tenantRef": {"name": "reports"}, "access": access}]);
        world.patch_spec(TENANT, "shop", &json!({"grants": grants}));
    };
    world.restrict_public_schema();
    let database = world.provision_database("shop");
    lab.create(TENANT, "reports", &guest_of("shop"));
    grant("ReadWrite");
    lab.until_reason(TENANT, "reports", "Ready");

    world.kubectl_on_credential("shop", "delete", &[]);
    world.restart_controllers();
    lab.until_reason(DATABASE, &database, "CredentialLost");
    grant("ReadOnly");
    let advice = eventually("the grant's message has the cause", || {
        let message = lab.get(TENANT, "shop")["status"]["grants"][0]["message"].as_str()?.to_owned();
        message.contains("has no current password").then_some(message)
    });
    let of_guest = world.until_message(TENANT, "reports", "Ask the team of the granting Tenant");
    assert!(!of_guest.contains("password"), "{of_guest}");
    assert!(!of_guest.contains(&database), "{of_guest}");

    lab.follow(&advice, "covenant rotate");
    lab.until_reason(TENANT, "reports", "Ready");
    assert!(world.logs_in(&world.secret("reports")));
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_team_with_a_fixed_user_name_is_led_back_from_the_twin() {
        let world = World::new("way-back");
        let blocked = |part| {
            let tenant = world.until_rotation("shop", "RotationBlocked", part);
            rotation(&tenant)["message"].as_str().unwrap().to_owned()
        };

        // A revocation would not help a Tenant that is still on its first role.
        world.tenant("shop", &rotating_database());
        world.create_pod("early", &["password"]);
        world.annotate(TENANT, "shop", "rotate", "1");
        assert!(!blocked("early").contains("covenant revoke"));
        world.delete_pod("early");
        assert_eq!(world.switch_login("shop", "2")["username"], "_shop");

        world.create_pod("fixed", &["password"]);
        world.patch_spec(TENANT, "shop", &json!({"rotation": null}));
        let message = blocked("ends all sessions");
        assert_eq!(world.secret("shop")["username"], "_shop");

        world.lab.follow(&message, "covenant revoke");
        let secret = world.secret("shop");
        assert_eq!(secret["username"], "shop");
        assert!(world.logs_in(&secret));
        world.lab.until(TENANT, "shop", "back on one login", |tenant| rotation(tenant).is_null());
    }

    #[test]
    #[ignore = "slow"]
    fn advice_goes_with_its_reason_and_a_taken_role_has_a_way_out() {
        const SECRET: &str = "main-shop-postgresql";
        let world = World::new("stale");
        let lab = &world.lab;
        let reports = || {
            [&["status", "-n", &lab.namespace][..], &["status", "-n", &lab.namespace, "pgt/shop"]]
                .map(|arguments| world.run_covenant(arguments).out)
        };

        world.kubectl_in_namespace(&["create", "secret", "generic", SECRET, "--from-literal=a=b"]);
        let mut spec = new_database();
        spec["extensions"] = json!(["pageinspect"]);
        lab.create(TENANT, "shop", &spec);
        wait_until("the Warning", || lab.events().iter().any(|event| event["reason"] == "SecretNameTaken"));
        assert!(reports().iter().all(|report| report.contains("delete secret")));

        lab.follow(&world.until_message(TENANT, "shop", "delete secret"), "delete secret");
        lab.until_reason(TENANT, "shop", "ExtensionNotAvailable");
        for report in reports() {
            assert!(report.contains("Warning SecretNameTaken, "), "{report}");
            assert!(!report.contains("delete secret"), "{report}");
            assert!(!report.contains("(resolved)"), "{report}");
        }

        world.sql("postgres", "CREATE ROLE taken");
        lab.create(TENANT, "taken", &new_database());
        world.until_message(TENANT, "taken", "other names for database and loginRole");
        let unused = world.database_of("taken");
        lab.delete(TENANT, "taken");
        until_event(&world, &unused, "kubectl delete pgdb");
        let mut spec = new_database();
        spec["provision"]["database"] = json!("free");
        spec["provision"]["loginRole"] = json!("free");
        lab.until_gone(TENANT, "taken");
        assert!(world.logs_in(&world.tenant("taken", &spec)));

        lab.follow(&world.until_message(DATABASE, &unused, "delete pgdb"), "delete pgdb");
        lab.until_gone(DATABASE, &unused);
        assert_eq!(world.databases_and_roles("taken"), (0, 1));
    }
}
