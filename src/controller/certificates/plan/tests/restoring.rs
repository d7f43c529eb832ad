//! Tests that edits to the managed fields of the webhook entries are undone in one write and reported by field, and that
//! other customizations are preserved.

use super::*;

/// Applies `edit` to a correct configuration. Returns the entries that the planner writes back, and its description of the
/// repair.
fn restored(edit: impl FnOnce(&mut Vec<Entry>)) -> (Vec<Entry>, String) {
    let (entries, changes) = settled().with(|observed| edit(observed.entries())).applied();
    (entries, describe(&changes))
}

/// Sets `field` of the entry at index `at` to `value`.
fn changed(entries: &mut [Entry], at: usize, field: &str, value: Value) {
    let mut entry = json!(entries[at]);
    entry[field] = value;
    entries[at] = serde_json::from_value(entry).unwrap();
}

fn set_port(entry: &mut Entry) {
    entry.client_config.service.as_mut().unwrap().insert("port".to_owned(), json!(8443));
}

#[test]
fn configuration_round_trips_unknown_fields() {
    let webhooks = json!([
        {"name": "one", "failurePolicy": "Ignore", "new": [1],
            "clientConfig": {"caBundle": "aGVsbG8=", "new": 2, "service": {"port": 8443, "new": 3}}},
        {"name": "two", "failurePolicy": "Fail", "clientConfig": {"caBundle": "/w==", "url": "https://example.com"}},
    ]);
    let read =
        json!({"metadata": {"name": "covenant", "uid": "u", "resourceVersion": "7"}, "webhooks": webhooks});
    let found: Configuration = serde_json::from_value(read).unwrap();
    assert_eq!(found.bundles().collect::<Vec<_>>(), [&b"hello"[..], b"\xff"]);
    assert_eq!(json!(found), json!({"metadata": {"uid": "u", "resourceVersion": "7"}, "webhooks": webhooks}));
}

#[test]
fn defaulted_selectors_are_not_drift() {
    let observed = settled().with(|observed| {
        changed(observed.entries(), 0, "namespaceSelector", json!({}));
        changed(observed.entries(), 0, "objectSelector", json!({}));
    });
    assert_eq!(observed.step(), Step::Idle);
}

#[test]
fn each_drifted_field_is_restored_and_reported() {
    let cases = [
        (0, "rules", json!([])),
        (
            1,
            "rules",
            json!([{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"]}]),
        ),
        (1, "matchConditions", json!([])),
        (2, "matchConditions", json!([{"name": "never", "expression": "false"}])),
        (0, "matchPolicy", json!("Exact")),
        (0, "namespaceSelector", json!({"matchLabels": {"a": "b"}})),
        (1, "objectSelector", json!({"matchLabels": {"a": "b"}})),
        (1, "sideEffects", json!("NoneOnDryRun")),
        (2, "timeoutSeconds", json!(30)),
        (2, "admissionReviewVersions", json!(["v1beta1"])),
    ];

    for (at, field, value) in cases {
        let (entries, reported) = restored(|entries| changed(entries, at, field, value.clone()));
        assert_eq!(reported, format!("{field} of {:?}", names::WEBHOOK_ENTRIES[at]));
        assert_eq!(entries, configuration("a;", "Fail").entries, "{value}");
    }
}

#[test]
fn many_changes_are_one_write_with_bundle_and_policy() {
    let observed = settled().with(|observed| {
        changed(observed.entries(), 0, "timeoutSeconds", json!(1));
        changed(observed.entries(), 0, "matchPolicy", json!("Exact"));
        observed.entries()[0].failure_policy = "Ignore".to_owned();
        observed.entries()[1].set_bundle("");
        observed.entries()[2].failure_policy = "Fail".to_owned();
    });

    let (entries, changes) = observed.applied();
    let wanted: Vec<_> = entries.into_iter().map(|entry| (entry.pem(), entry.failure_policy)).collect();
    let one = |policy: &str| ("a;".to_owned(), policy.to_owned());
    assert_eq!(wanted, [one("Fail"), one("Fail"), one("Ignore")]);
    assert_eq!(
        describe(&changes),
        "matchPolicy, timeoutSeconds, failurePolicy of \"contract.secrets.codepop.tech\"; caBundle of \
         \"claim.database.ayatori.ddupan.top\"; failurePolicy of \"protect.database.ayatori.ddupan.top\""
    );
}

#[test]
fn service_is_restored_except_for_its_port() {
    let (entries, reported) = restored(|entries| {
        let service = json!({"name": "other", "namespace": "n", "path": "/", "port": 8443});
        changed(entries, 1, "clientConfig", json!({"caBundle": "YTs=", "service": service}));
    });
    let service = json!({"name": "covenant-webhook", "namespace": "covenant-system", "path": "/validate", "port": 8443});
    assert_eq!(json!(entries[1].client_config), json!({"caBundle": "YTs=", "service": service}));
    assert_eq!(reported, "service of \"claim.database.ayatori.ddupan.top\"");
}

#[test]
fn customizations_are_preserved() {
    let observed = settled().with(|observed| {
        for (at, path) in [(0, "validate"), (1, "validate"), (2, "protect")] {
            let url = format!("https://covenant.example.com/{path}");
            changed(observed.entries(), at, "clientConfig", json!({"caBundle": "YTs=", "url": url}));
        }
        changed(observed.entries(), 0, "somethingNew", json!("kept"));
        let mut foreign = observed.entries()[0].clone();
        foreign.name = "other.example.com".to_owned();
        foreign.other.insert("rules".to_owned(), json!([]));
        observed.entries().push(foreign);
    });

    assert_eq!(observed.step(), Step::Idle);

    // Customizations also survive the repair of another field.
    let observed = observed.with(|observed| changed(observed.entries(), 0, "timeoutSeconds", json!(1)));
    let (entries, _) = observed.applied();
    assert_eq!(json!(entries[0].client_config)["url"], "https://covenant.example.com/validate");
    assert_eq!(entries[0].other["somethingNew"], "kept");
    assert_eq!(entries[3].other["rules"], json!([]));
}

#[test]
fn custom_port_is_not_drift() {
    let observed = settled().with(|observed| {
        observed.entries().iter_mut().for_each(set_port);
    });
    assert_eq!(observed.step(), Step::Idle);
}

#[test]
fn removed_entry_is_recreated_from_a_sibling() {
    let observed = settled().with(|observed| {
        observed.entries().iter_mut().for_each(set_port);
        observed.entries().remove(1);
    });
    let (entries, changes) = observed.applied();
    let mut expected = configuration("a;", "Fail").entries.remove(1);
    set_port(&mut expected);
    assert_eq!(entries[1], expected);
    assert_eq!(entries[1].failure_policy, "Fail", "it has been verified");
    assert_eq!(describe(&changes), "\"claim.database.ayatori.ddupan.top\" itself");

    let unverified = observed.with(|observed| observed.memory = Memory::default());
    let (entries, _) = unverified.applied();
    assert_eq!(entries[1].failure_policy, "Ignore", "it is unknown whether it is answered");
}

#[test]
fn configuration_without_entries_is_reported_not_repaired() {
    let observed = settled().with(|observed| observed.entries().clear());
    let decision = plan(&observed);
    assert_eq!((decision.step.name(), decision.problem), (None, Some(Problem::NoEntries)));
}

#[test]
fn initial_bundle_and_switch_to_fail_are_not_reported_as_drift() {
    let observed = settled().with(|observed| {
        observed.configuration = Some(configuration("", "Ignore"));
        observed.memory.last_correct = None;
    });
    let (_, changes) = observed.applied();
    assert_eq!(changes, []);
    let edited = observed.with(|observed| observed.memory.last_correct = Some(configuration("a;", "Fail")));
    assert_eq!(
        describe(&edited.applied().1),
        "caBundle, failurePolicy of \"contract.secrets.codepop.tech\"; caBundle, failurePolicy of \
         \"claim.database.ayatori.ddupan.top\"; caBundle of \"protect.database.ayatori.ddupan.top\""
    );
}
