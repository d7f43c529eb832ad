//! Tests of setting and removing `spec.tenantRef`.

use serde_json::{Value, json};

use super::{DATABASE, bound_to, database, existing, found, instance, tenant, with};

#[test]
fn setting_tenant_ref_is_validated() {
    let free = database("legacy", "a", "a");
    let new = bound_to(free.clone(), "shop");
    let of = |old: &Value, objects: &[Value]| {
        let mut objects = objects.to_vec();
        objects.push(instance("postgres"));
        found(DATABASE, &bound_to(old.clone(), "shop"), Some(old), &objects)
    };

    let asks = existing("shop", "legacy");
    assert!(of(&free, std::slice::from_ref(&asks)).is_empty());

    let not_found = ["error spec.tenantRef.uid: Not found"];
    assert_eq!(of(&free, &[]), not_found);
    assert_eq!(of(&free, &[existing("shop", "other")]), not_found);
    assert_eq!(of(&free, &[with(asks.clone(), json!({"metadata": {"uid": "new"}}))]), not_found);

    let forbidden = ["error spec.tenantRef: Forbidden"];
    assert_eq!(
        of(&free, &[with(asks.clone(), json!({"metadata": {"deletionTimestamp": "set"}}))]),
        forbidden
    );

    let record = |uid: &str| {
        let record = json!({"namespace": "shop", "name": "shop", "uid": uid});
        with(free.clone(), json!({"status": {"phase": "Bound", "tenantRef": record}}))
    };
    assert!(of(&record("uid-shop"), &[]).is_empty(), "what was tampered with may be put back");
    assert_eq!(of(&record("uid-other"), std::slice::from_ref(&asks)), forbidden);

    let released = json!({"namespace": "shop", "name": "shop", "uid": "uid-shop"});
    let opened = with(record("uid-other"), json!({"status": {"release": {"tenantRef": released}}}));
    assert!(of(&opened, &[]).is_empty(), "and what was re-opened too early");
    let going = with(asks.clone(), json!({"metadata": {"deletionTimestamp": "set"}}));
    assert!(of(&opened, &[going]).is_empty());

    let other = bound_to(free, "other");
    let elsewhere = bound_to(opened.clone(), "other");
    assert_eq!(found(DATABASE, &elsewhere, Some(&opened), &[instance("postgres")]), not_found);
    assert_eq!(found(DATABASE, &other, Some(&new), &[instance("postgres"), asks]), forbidden);
}

#[test]
fn only_a_change_to_delete_on_a_bound_database_gets_a_warning() {
    let objects = [instance("postgres"), existing("shop", "legacy")];
    let free = database("legacy", "a", "a");
    let bound = bound_to(free.clone(), "shop");
    let warning = "warning spec.reclaimPolicy: with Delete, deleting the tenant \"shop/shop\" will drop the database \"a\" with \
                   all its data; if you did not mean that, set Retain again";

    for (object, from, to, expected) in [
        (&bound, "Retain", "Delete", &[warning][..]),
        (&bound, "Delete", "Delete", &[]),
        (&bound, "Delete", "Retain", &[]),
        (&free, "Retain", "Delete", &[]),
    ] {
        let [old, new] =
            [from, to].map(|policy| with(object.clone(), json!({"spec": {"reclaimPolicy": policy}})));
        assert_eq!(found(DATABASE, &new, Some(&old), &objects), expected, "{from} to {to}");
    }
}

#[test]
fn reopening_needs_a_release_and_no_other_change() {
    let released = json!({"status": {"phase": "Released", "release": {"tenantRef": {"uid": "uid-shop"}}}});
    let old = with(bound_to(database("legacy", "a", "a"), "shop"), released);
    let open = |old: &Value| {
        let mut new = old.clone();
        new["spec"].as_object_mut().unwrap().remove("tenantRef");
        new
    };
    let objects = [instance("postgres")];

    assert!(found(DATABASE, &open(&old), Some(&old), &objects).is_empty());

    let source = json!({"source": "Import", "credentialRef": {"mount": "kv", "path": "legacy"}});
    let imported = with(old.clone(), json!({"spec": source}));
    let kept_password = [
        "warning spec.tenantRef: the former tenant can still log in with the imported password, so no tenant can bind it \
         yet; change it on the server and where spec.credentialRef points, then use covenant reopen --access-checked",
    ];
    assert_eq!(found(DATABASE, &open(&imported), Some(&imported), &objects), kept_password);
    let handed_back = with(imported, json!({"status": {"handBackPending": true}}));
    assert!(found(DATABASE, &open(&handed_back), Some(&handed_back), &objects).is_empty());

    let names = json!({"provision": {"instanceRef": {"name": "main"}, "database": "a", "loginRole": "a"}});
    let waiting = [instance("postgres"), old.clone(), tenant("next", names)];
    assert!(found(DATABASE, &open(&old), Some(&old), &waiting).is_empty(), "it keeps the name that it had");

    let forbidden = ["error spec.tenantRef: Forbidden"];
    let unreleased = with(old.clone(), json!({"status": {"release": null}}));
    assert_eq!(found(DATABASE, &open(&unreleased), Some(&unreleased), &objects), forbidden);
    let deleting = with(old.clone(), json!({"metadata": {"deletionTimestamp": "set"}}));
    assert_eq!(found(DATABASE, &open(&deleting), Some(&deleting), &objects), forbidden);
    let tenant = with(existing("shop", "legacy"), json!({"metadata": {"deletionTimestamp": "set"}}));
    assert_eq!(found(DATABASE, &open(&old), Some(&old), &[instance("postgres"), tenant]), forbidden);
    let more = with(open(&old), json!({"spec": {"note": 1}}));
    assert_eq!(found(DATABASE, &more, Some(&old), &objects), forbidden);
}

#[test]
fn a_tenant_ref_that_bypassed_admission_can_be_removed() {
    let moved_from = |uid: &str| {
        let record = json!({"namespace": "shop", "name": "shop", "uid": uid});
        let status = json!({"status": {"phase": "Bound", "tenantRef": record}});
        with(bound_to(database("legacy", "a", "a"), "shop"), status)
    };
    let open = |old: &Value| {
        let mut new = old.clone();
        new["spec"].as_object_mut().unwrap().remove("tenantRef");
        new
    };
    let of = |old: &Value, tenants: &[Value]| {
        let objects = [&[instance("postgres")], tenants].concat();
        found(DATABASE, &open(old), Some(old), &objects)
    };
    let forbidden = ["error spec.tenantRef: Forbidden"];
    let has_it = |name: &str| {
        with(existing(name, "legacy"), json!({"status": {"databaseRef": {"uid": "uid-legacy"}}}))
    };

    let moved = moved_from("uid-other");
    assert!(of(&moved, &[]).is_empty());
    assert!(of(&moved, &[existing("shop", "legacy")]).is_empty(), "it lives, and has not the Database");
    assert_eq!(of(&moved, &[has_it("shop")]), forbidden, "two records agree");
    assert_eq!(of(&moved_from("uid-shop"), &[]), forbidden);

    let unrecorded = bound_to(database("legacy", "a", "a"), "shop");
    assert!(of(&unrecorded, &[existing("shop", "legacy"), has_it("other")]).is_empty(), "another one has it");
    assert_eq!(of(&unrecorded, &[has_it("shop"), has_it("other")]), forbidden);
    assert_eq!(of(&unrecorded, &[existing("shop", "legacy"), existing("other", "legacy")]), forbidden);

    let deleting = with(moved.clone(), json!({"metadata": {"deletionTimestamp": "set"}}));
    assert_eq!(of(&deleting, &[]), forbidden);
    let more = with(open(&moved), json!({"spec": {"note": 1}}));
    assert_eq!(found(DATABASE, &more, Some(&moved), &[instance("postgres")]), forbidden);

    // After the removal, `spec.tenantRef` may only be set to the Tenant that `status.tenantRef` records.
    let left = open(&moved);
    let put_back = |uid: &str| {
        let whole = json!({"namespace": "shop", "name": "shop", "uid": uid});
        with(left.clone(), json!({"spec": {"tenantRef": whole}}))
    };
    assert!(found(DATABASE, &put_back("uid-other"), Some(&left), &[instance("postgres")]).is_empty());
    assert_eq!(found(DATABASE, &put_back("uid-shop"), Some(&left), &[instance("postgres")]), forbidden);
}
