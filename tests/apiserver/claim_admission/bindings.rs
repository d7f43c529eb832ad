//! Tests that admission validates a Database's `spec.tenantRef` even for a cluster administrator. Also tests that a Tenant
//! cannot change its database or Secret name once the controller has begun to bind it to a Database.

use harness::fault::Proxy;
use harness::health::metric;
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};

use super::{database, dynamic, existing, instance, invalid, refused, start, tenant_ref};

fn bind(tenant: &Value, uid: &str) -> Value {
    json!({"spec": {"tenantRef": tenant_ref(tenant, uid)}})
}

#[test]
fn tenant_ref_must_name_an_existing_tenant_that_requests_it() {
    let covenant = start();
    let shop = covenant.namespace("truth");
    covenant.create(&instance("main")).success();
    let legacy = database("truth-legacy", "main", "old", "owner");
    covenant.create(&legacy).success();
    let asks = existing(&shop, "asks", "truth-legacy");
    let uid = covenant.created(&asks);
    let other = existing(&shop, "other", "something-else");
    let other_uid = covenant.created(&other);
    let gone = "00000000-0000-4000-8000-000000000000";
    // A wrong UID, a Tenant that requests another Database, and a Tenant that does not exist.
    for (tenant, uid) in
        [(&asks, gone), (&other, other_uid.as_str()), (&existing(&shop, "nobody", "x"), uid.as_str())]
    {
        let printed = covenant.patch(&legacy, &bind(tenant, uid), &[]).failure();
        assert_eq!(printed, invalid(&legacy, &[&format!("spec.tenantRef.uid: Not found: \"{uid}\"")]));
    }
    // With `-v=8`, kubectl prints the raw response. Check the status code and cause type that an API client would see.
    let answer = covenant.patch(&legacy, &bind(&asks, gone), &["-v=8"]).failure();
    assert!(answer.contains("FieldValueNotFound"), "{answer}");
    assert!(answer.contains("422"), "{answer}");
    let waits = eventually("the reviews are logged", || {
        let updates =
            covenant.logged_reviews("truth-legacy").into_iter().filter(|line| line["operation"] == "update");
        let waits: Vec<f64> = updates.map(|line| line["seconds"].as_f64().unwrap()).collect();
        (waits.len() >= 4).then_some(waits)
    });
    assert_eq!(waits.len(), 4, "the Tenant was waited for: {waits:?}");
    assert!(waits.iter().all(|wait| *wait >= 1.0), "the Tenant was waited for: {waits:?}");

    covenant.patch(&legacy, &bind(&asks, &uid), &[]).success();
    let stays = "may be added or removed as a whole, but never changed";
    let printed = covenant.patch(&legacy, &bind(&other, &other_uid), &[]).failure();
    assert!(printed.contains("spec.tenantRef"), "{printed}");
    assert!(printed.contains(stays), "{printed}");
}

#[test]
#[ignore = "slow"]
fn reopening_requires_a_recorded_release_and_a_deleted_tenant() {
    let covenant = start();
    let shop = covenant.namespace("reopen");
    covenant.create(&instance("main")).success();
    let legacy = database("legacy", "main", "old", "owner");
    covenant.create(&legacy).success();
    let asks = existing(&shop, "asks", "legacy");
    let uid = covenant.created(&asks);
    covenant.patch(&legacy, &bind(&asks, &uid), &[]).success();

    let reopen = || covenant.patch(&legacy, &json!({"spec": {"tenantRef": null}}), &[]);
    let expected = |text: &str| invalid(&legacy, &[&format!("spec.tenantRef: Forbidden: {text}")]);
    assert_eq!(
        reopen().failure(),
        expected(
            "cannot be removed until the status shows that the database is released; set reclaimPolicy Retain to keep the data, \
             delete the tenant, and wait for phase Released"
        )
    );

    let release = json!({"policy": "Retain", "tenantRef": tenant_ref(&asks, &uid), "releasedAt": "2026-01-01T00:00:00Z"});
    covenant.set_status(&legacy, &json!({"phase": "Released", "release": release}));
    let live = expected("cannot be removed while the tenant still exists; wait until it is gone");
    assert_eq!(reopen().failure(), live);

    covenant.cluster.kubectl(&["-n", &shop, "delete", "postgresqltenant", "asks"]).success();
    let more = json!({"spec": {"tenantRef": null, "reclaimPolicy": "Delete"}});
    covenant.patch(&legacy, &more, &[]).failure();
    let reopened = eventually("the database is re-opened", || {
        Some(reopen()).filter(covenant::controlplane::Output::is_success)
    });
    assert!(!reopened.stderr.contains("password"), "{}", reopened.stderr);
}

/// Simulates a `spec.tenantRef` that was moved to another Tenant while the webhook was down. The webhook must allow the
/// edits that move it back.
#[test]
#[ignore = "slow"]
fn tenant_ref_set_without_admission_can_be_restored() {
    let covenant = start();
    let shop = covenant.namespace("moved");
    covenant.create(&instance("main")).success();
    let legacy = database("legacy", "main", "old", "owner");
    let made = covenant.created(&legacy);
    let (first, second) = (existing(&shop, "first", "legacy"), existing(&shop, "second", "legacy"));
    let (first_uid, second_uid) = (covenant.created(&first), covenant.created(&second));
    let remove = || covenant.patch(&legacy, &json!({"spec": {"tenantRef": null}}), &[]);
    let has_it = json!({"phase": "Bound", "databaseRef": {"name": "legacy", "uid": made}});

    covenant.patch(&legacy, &bind(&second, &second_uid), &[]).success();
    let unrecorded = remove().failure();
    assert!(unrecorded.contains("cannot be removed until the status shows"), "{unrecorded}");

    // Removing `spec.tenantRef` must be rejected while the Tenant that it names (`second`) is bound. This holds even if the
    // Database's status names another Tenant (`first`).
    covenant.set_status(&second, &has_it);
    covenant.set_status(&legacy, &json!({"phase": "Bound", "tenantRef": tenant_ref(&first, &first_uid)}));
    refused("the removal", || {
        covenant.patch(&legacy, &json!({"spec": {"tenantRef": null}}), &["--dry-run=server"])
    });

    covenant.set_status(&second, &json!({"phase": "Pending", "databaseRef": null}));
    wait_until("it is removed", || remove().is_success());
    let recorded_only = "may only be restored to the value recorded in status.tenantRef, because that binding has not been released yet";
    let printed = covenant.patch(&legacy, &bind(&second, &second_uid), &[]).failure();
    assert!(printed.contains(recorded_only), "{printed}");
    covenant.patch(&legacy, &bind(&first, &first_uid), &[]).success();

    // The same rule applies if the Database's status is empty. `spec.tenantRef` now names `first`, so the field can be
    // removed only while `first` is not bound. It does not matter whether `second` is bound.
    covenant.set_status(&first, &has_it);
    covenant.set_status(&legacy, &json!({"phase": null, "tenantRef": null}));
    let printed = remove().failure();
    assert!(printed.contains("cannot be removed until the status shows"), "{printed}");

    covenant.set_status(&second, &has_it);
    covenant.set_status(&first, &json!({"phase": "Pending", "databaseRef": null}));
    wait_until("it is removed", || remove().is_success());
    wait_until("it is put back", || covenant.patch(&legacy, &bind(&second, &second_uid), &[]).is_success());
}

#[test]
fn targets_are_frozen_from_phase_binding_on() {
    let covenant = start();
    let shop = covenant.namespace("frozen");
    covenant.create(&instance("main")).success();
    let orders = dynamic(&shop, "orders", "main");
    covenant.create(&orders).success();

    let edits = [
        (
            json!({"spec": {"provision": {"database": "other"}}}),
            "spec.provision: Forbidden: cannot be changed once binding has begun: a Tenant never moves to another database; \
             a new Tenant does not get the data, and deleting this one may drop it; see docs/databases/move.md",
        ),
        (
            json!({"spec": {"secretName": "other"}}),
            "spec.secretName: Forbidden: cannot be changed once binding has begun: workloads would lose the Secret; a new Tenant \
             does not get the data, and deleting this one may drop it. To keep the data, see \
             docs/databases/move.md#rename-its-secret",
        ),
    ];

    let edit = |patch: &Value| covenant.patch(&orders, patch, &["--dry-run=server"]);
    for phase in ["", "Pending"] {
        covenant.set_status(&orders, &json!({"phase": phase}));
        for (patch, _) in &edits {
            edit(patch).success();
        }
    }

    for phase in ["Binding", "Bound"] {
        covenant.set_status(&orders, &json!({"phase": phase}));
        for (patch, line) in &edits {
            let printed = edit(patch).failure();
            // The CRD's CEL rule rejects the edit before the webhook sees it. The rule has the same message as the webhook,
            // but without "Forbidden".
            let (field, words) = line.split_once(": Forbidden: ").unwrap();
            assert!(printed.contains(field), "{phase}: {printed}");
            assert!(printed.contains(words), "{phase}: {printed}");
        }
    }

    // A Tenant's database and Secret name become immutable as soon as a Database refers to the Tenant in `spec.tenantRef`.
    // The Tenant may have no status yet. In that case only the webhook can reject the edit, because CEL rules cannot see the
    // Database.
    let legacy = database("legacy", "main", "old", "owner");
    covenant.create(&legacy).success();
    let asks = existing(&shop, "asks", "legacy");
    let uid = covenant.created(&asks);
    covenant.patch(&legacy, &bind(&asks, &uid), &[]).success();

    let (rename_secret, refusal) = &edits[1];
    let printed = refused("the edit", || covenant.patch(&asks, rename_secret, &["--dry-run=server"]));
    assert_eq!(printed, invalid(&asks, &[*refusal]));
    covenant.cluster.kubectl(&["-n", &shop, "label", "postgresqltenant", "asks", "a=b"]).success();
}

/// A Database refers to a Tenant that exists, but is not yet in the webhook's cache.
#[test]
#[ignore = "slow"]
fn webhook_waits_for_an_uncached_tenant() {
    let covenant = start();
    let shop = covenant.namespace("behind");
    covenant.create(&instance("main")).success();
    let proxy = Proxy::start(covenant.cluster.as_static(), "covenant-webhook", "behind");
    covenant.restart_webhook_with(&proxy.kubeconfig);
    covenant.ready();

    let received = || metric(covenant.health_port, "covenant_webhook_body_bytes_count");
    // The webhook waits only one second for an unknown Tenant. A busy machine can miss that, so a round is repeated if
    // the webhook's log shows that the whole second has passed.
    let mut round = 0;
    eventually("the Tenant arrives while the webhook waits", || {
        round += 1;
        let name = format!("legacy{round}");
        let legacy = database(&name, "main", &name, &name);
        covenant.create(&legacy).success();

        proxy.pause_watch("postgresqltenants");
        let asks = existing(&shop, &format!("asks{round}"), &name);
        let uid = covenant.created(&asks);
        let printed = covenant.patch(&legacy, &bind(&asks, &uid), &[]).failure();
        assert_eq!(printed, invalid(&legacy, &[&format!("spec.tenantRef.uid: Not found: \"{uid}\"")]));

        let before = received();
        let bound = std::thread::scope(|scope| {
            let bound = scope.spawn(|| covenant.patch(&legacy, &bind(&asks, &uid), &[]));
            wait_until("the review arrives", || received() > before);
            // A webhook that does not wait has refused by then.
            std::thread::sleep(std::time::Duration::from_millis(200));
            proxy.resume_watch("postgresqltenants");
            bound.join().unwrap()
        });

        let logged = eventually("three reviews are logged", || {
            let logged = covenant.logged_reviews(&name);
            (logged.len() >= 3).then_some(logged)
        });
        for refusal in logged.iter().filter(|review| review["verdict"] == "refused") {
            assert!(refusal["seconds"].as_f64().unwrap() >= 1.0, "the webhook has not waited: {refusal}");
        }

        if !bound.is_success() {
            assert_eq!(bound.stderr, printed);
            return None;
        }
        let reviews = covenant.reviews("PostgreSQLDatabase", &name);
        assert_eq!(reviews, ["create allowed", "update refused", "update allowed"]);
        Some(())
    });
}
