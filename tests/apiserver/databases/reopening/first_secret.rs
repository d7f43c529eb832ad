//! Whichever way a Database reaches a Tenant of another name, that Tenant gets no Secret while the former team has access.

use harness::advice::extract::shell;
use harness::lab::{DATABASE, TENANT, message, uid};
use harness::world::backup::back_up;
use harness::world::fixtures::{import, tenant_with_row};
use harness::world::restores::{Statuses, bind_by_hand, claim, replace_cluster, store_record};
use harness::world::{World, guest_of, new_database};
use serde_json::{Value, json};

use super::{
    HELD, ask_for_shop, asking_for_shop, assert_gets_no_secret, assert_turned_away, check_again, held,
    let_friend_in, prune,
};

#[test]
#[ignore = "slow"]
fn a_take_over_by_another_team_ends_the_former_teams_access_first() {
    let world = &World::new("take-over-other");
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let (former, friend) = (world.secret("shop"), let_friend_in(world, "shop"));
    let _session = world.open_session(&former, "shop", "TABLE rows");
    prune(world, "shop");
    let (database, offer) = ask_for_shop(world, "next");
    let former_name = format!("{}/shop", lab.namespace);
    assert!(offer.contains(&former_name), "{offer}");

    lab.follow(&offer, "former-uid");

    let advice = assert_gets_no_secret(world, "next");
    assert!(!world.logs_in(&former));
    assert_eq!(world.session_count(), "0");
    assert!(advice.contains("\"shop_friend\""), "{advice}");
    let seen = lab.get(TENANT, "next").to_string();
    assert!(!seen.contains(&former_name), "{seen}");
    assert!(!seen.contains("friend"), "{seen}");
    let told = message(&lab.get(TENANT, "next"));
    let arguments: Vec<&str> = shell(&told, "covenant status").split(' ').skip(1).collect();
    let report = world.run_covenant(&arguments).out;
    assert!(report.contains("--access-checked"), "{report}");

    // Only a confirmation for this Tenant ends the hold.
    let (target, other) = (format!("pgdb/{database}"), format!("{}/other", lab.namespace));
    world.run_covenant(&["reopen", &target, "--yes"]).assert_code(1).assert_stderr_has("--access-checked");
    let for_another = ["reopen", &target, "--access-checked", "--for", &other, "--yes"];
    world.run_covenant(&for_another).assert_code(1).assert_stderr_has("Correct --for");
    lab.follow(&advice, "covenant reopen");
    lab.until_reason(TENANT, "next", "Ready");
    assert_eq!(world.sql_as(&world.secret("next"), "TABLE rows"), "shop");
    assert!(world.logs_in(&friend));
}

#[test]
#[ignore = "slow"]
fn a_binding_by_hand_keeps_the_hold_which_blocks_no_revocation_or_deletion() {
    let world = &World::new("by-hand");
    let lab = &world.lab;
    world.restrict_public_schema();
    let [shop, blog] = ["shop", "blog"].map(|name| held(world, name));
    // The second Database was held by a release that stored no record.
    world.kill();
    store_record(world, &blog, &Value::Null);

    bind_by_hand(world, &shop, "next");
    bind_by_hand(world, &blog, "leaving");
    world.start();

    assert_gets_no_secret(world, "leaving");
    assert_gets_no_secret(world, "next");

    // A guest could write the rows that the former team reads.
    world.patch_spec(
        TENANT,
        "next",
        &json!({"grants": [{"tenantRef": {"name": "guest"}, "access": "ReadWrite"}]}),
    );
    lab.create(TENANT, "guest", &guest_of("shop"));
    lab.until_reason(TENANT, "guest", "DatabaseNotAccessible");
    lab.until_idle();
    assert_eq!(world.sql("postgres", "SELECT has_database_privilege('guest', 'shop', 'CONNECT')"), "f");

    let revoked = lab.run_command(&format!("covenant revoke pgdb/{blog}"));
    assert!(revoked.contains(HELD), "{revoked}");
    let on_tenant = ["revoke", "pgt/leaving", "--namespace", &lab.namespace, "--yes"];
    world.run_covenant(&on_tenant).assert_code(1).assert_stderr_has("it is held");
    lab.set_reclaim_policy(&blog, "Delete");
    lab.delete_and_wait(TENANT, "leaving");
    lab.until_gone(DATABASE, &blog);
    assert_eq!(world.databases_and_roles("blog"), (0, 0));

    world.sql("postgres", "REVOKE CONNECT ON DATABASE shop FROM shop_friend");
    check_again(world, &shop);
    lab.until_reason(TENANT, "next", "Ready");
    lab.until_reason(TENANT, "guest", "Ready");
}

#[test]
#[ignore = "slow"]
fn the_hold_of_an_import_outlasts_a_restore_without_status_and_a_binding_by_hand() {
    let world = &World::new("import-restored");
    let lab = &world.lab;
    import(world);
    lab.set_reclaim_policy("old", "Retain");
    world.tenant("first", &claim("old"));
    world.release("first");
    lab.start_command("covenant reopen pgdb/old");
    lab.until_reason(DATABASE, "old", HELD);

    replace_cluster(world, &back_up(world), Statuses::Lost);

    lab.create(TENANT, "rival", &claim("old"));
    lab.until_reason(DATABASE, "old", HELD);
    assert_turned_away(world, "rival");

    bind_by_hand(world, "old", "next");
    let advice = assert_gets_no_secret(world, "next");

    lab.follow(&advice, "covenant reopen");
    let next = lab.until_reason(TENANT, "next", "Ready");
    let annotations = &lab.get(DATABASE, "old")["metadata"]["annotations"];
    let expected = format!("{}/next/{}", lab.namespace, uid(&next));
    assert_eq!(annotations["database.ayatori.ddupan.top/last-tenant"], expected);
}

#[test]
#[ignore = "slow"]
fn without_a_stored_password_a_take_over_waits_for_a_request_and_trusts_no_comment() {
    let world = &World::new("take-over-forged");
    let lab = &world.lab;
    tenant_with_row(world, "shop", &new_database(), "Retain");
    let former = world.secret("shop");
    let_friend_in(world, "shop");
    world.kill();
    world.kubectl_on_credential("shop", "delete", &[]);
    world.start();
    prune(world, "shop");
    world.sql_as(&former, &format!("COMMENT ON DATABASE shop IS 'covenant-tenant:{}/next'", lab.namespace));
    let _session = world.open_session(&former, "shop", "TABLE rows");
    let (database, offer) = ask_for_shop(world, "next");

    lab.follow(&offer, "former-uid");

    let lost = message(&lab.until_reason(DATABASE, &database, "CredentialLost"));
    lab.until_idle();
    assert!(world.logs_in(&former), "nobody has asked for a new password");

    // Nor does a hand-back make that password the new team's.
    world.release("next");
    lab.create(TENANT, "next", &asking_for_shop());
    world.until_message(DATABASE, &database, "covenant hand-back");
    lab.start_command(&format!("covenant hand-back pgdb/{database}"));
    lab.until_reason(DATABASE, &database, "CredentialLost");

    lab.follow(&lost, "covenant rotate");
    assert_gets_no_secret(world, "next");
    assert!(!world.logs_in(&former));
    assert_eq!(world.session_count(), "0");
}
