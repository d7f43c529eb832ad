//! Delivery through Vault and the operator: added keys, imports, restores and failures.

use harness::installation::shipped;
use harness::lab::{DATABASE, TENANT, message, ready_reason};
use harness::world::new_database;
use harness::{Finished as _, eventually, operator, wait_until};
use serde_json::{Value, json};

use crate::openbao::{DELIVERED, Platform};

impl Platform {
    fn delete(&self, kind: &str, name: &str) {
        self.world.kubectl_in_namespace(&["delete", kind, name, "--wait=false"]);
    }
}

fn external_secret(name: &str, spec: &Value) -> String {
    json!({"apiVersion": "external-secrets.io/v1", "kind": "ExternalSecret", "metadata": {"name": name}, "spec": spec}).to_string()
}

#[test]
#[ignore = "slow"]
fn the_operator_delivers_added_keys_and_metadata_as_text() {
    let platform = Platform::new("bao-shape");
    let _operator = platform.operator();
    let mut spec = new_database();
    spec["delivery"] = json!({"keys": {"text": "{{ .password }}{${password}}"},
        "labels": {"team": "shop"}, "annotations": {"note": "{{ .password }}"}});
    let secret = platform.world.tenant("shop", &spec);
    assert_eq!(secret["text"], ["{{ .password }}{", secret["password"].as_str().unwrap(), "}"].concat());
    let metadata = &platform.object("secret", DELIVERED)["metadata"];
    assert_eq!([&metadata["labels"]["team"], &metadata["annotations"]["note"]], ["shop", "{{ .password }}"]);
}

#[test]
#[ignore = "slow"]
fn a_rotation_waits_while_the_operator_could_not_deliver_it() {
    let platform = Platform::new("bao-store");
    let (world, lab) = (&platform.world, &platform.world.lab);
    let _operator = platform.operator();
    let first = world.tenant("shop", &new_database());
    let database = world.database_of("shop");
    operator::break_store(lab);
    world.annotate(DATABASE, &database, "rotate", "1");
    platform.until_reason_with(
        DATABASE,
        &database,
        "CredentialStoreFailed",
        "ClusterSecretStore covenant is not Ready",
    );
    assert!(lab.follow(&message(&lab.get(DATABASE, &database)), "describe").contains("ClusterSecretStore"));
    assert!(world.logs_in(&first));
    assert_eq!(ready_reason(&lab.get(TENANT, "shop")), "Ready");

    operator::install(lab, &platform.vault);
    wait_until("the rotation is done", || world.secret("shop") != first);
    assert!(world.logs_in(&world.secret("shop")));
}

#[test]
#[ignore = "slow"]
fn a_team_cannot_use_the_store_and_nothing_is_delivered_without_the_policy() {
    let platform = Platform::new("bao-policy");
    let lab = &platform.world.lab;
    lab.create(TENANT, "shop", &new_database());
    lab.until_reason(TENANT, "shop", "DeliveryPending");
    let make_admin = ["create", "rolebinding", "team", "--clusterrole=cluster-admin", "--user=team"];
    platform.world.kubectl_in_namespace(&make_admin);
    let as_team = |arguments: &[&str], input: Option<&str>| {
        lab.cluster().kubectl_with_input(
            &[arguments, &["--as=team", "--dry-run=server", "-n", &lab.namespace]].concat(),
            input.unwrap_or_default(),
        )
    };
    let create = |object: &str| as_team(&["create", "-f", "-"], Some(object));
    let patch = |edit: Value| {
        as_team(&["patch", "externalsecret", DELIVERED, "--type=merge", "-p", &edit.to_string()], None)
    };

    let (ours, theirs) =
        (json!({"kind": "ClusterSecretStore", "name": "covenant"}), json!({"name": "covenant"}));
    let (entry, source) = (json!({"key": "secret/data/covenant/of-another-team"}), json!({"storeRef": ours}));
    let data = json!([{"secretKey": "password", "remoteRef": entry}]);
    let allowed = external_secret("own", &json!({"secretStoreRef": theirs, "data": data}));
    wait_until("the team may use a store of its own", || create(&allowed).is_success());
    patch(json!({"metadata": {"annotations": {"force-sync": "1"}, "labels": {"team": "shop"}}})).success();
    // The operator's versions 0.20 to 1.1.0 send the interval back as Go prints it, and do not have the verb either.
    patch(json!({"spec": {"refreshInterval": "1h0m0s"}})).success();
    let plain = external_secret("own", &json!({"secretStoreRef": ours, "data": data}));
    let by_item = json!({"secretStoreRef": theirs, "data": [{"secretKey": "a", "remoteRef": entry, "sourceRef": source}]});
    for output in [
        create(&plain),
        create(&plain.replace("/v1", "/v1beta1")),
        create(&external_secret("own", &by_item)),
        create(&external_secret("own", &json!({"dataFrom": [{"extract": entry, "sourceRef": source}]}))),
        patch(json!({"spec": {"data": data}})),
        patch(json!({"metadata": {"labels": null}})),
    ] {
        let refusal = output.failure();
        assert!(refusal.contains("needs the verb deliver"), "{refusal}");
    }

    // A team can point the ExternalSecret at its own SecretStore and add `dataFrom` entries. The controller must revert both
    // edits. If it reverted only the store, the added entries could read another team's password through Covenant's store.
    let delivered = platform.object("externalsecret", DELIVERED)["spec"].clone();
    let edit =
        json!({"metadata": {"labels": {"team": "shop"}}, "spec": {"secretStoreRef": {"kind": "SecretStore"},
        "dataFrom": [{"extract": entry}], "target": {"template": {"mergePolicy": "Merge"}}}})
        .to_string();
    let team_edit = ["patch", "externalsecret", DELIVERED, "--as=team", "--type=merge", "-p", &edit];
    platform.world.kubectl_in_namespace(&team_edit);
    platform.world.restart_with(platform.vault.flags(&[]));
    let restored = eventually("it is restored", || {
        Some(platform.object("externalsecret", DELIVERED))
            .filter(|found| found["spec"]["secretStoreRef"] == ours)
    });
    assert_eq!(restored["spec"], delivered);
    assert_eq!(restored["metadata"]["labels"]["team"], "shop");

    lab.cluster().kubectl(&["delete", "-f", &shipped("openbao/policy.yaml")]).success();
    wait_until("the policy is gone", || create(&plain).is_success());
    lab.create(TENANT, "late", &new_database());
    platform.until_reason_with(TENANT, "late", "DeliveryFailed", "covenant-deliver is not in force");
    assert!(platform.object("externalsecret", "main-late-postgresql").is_null());
}

#[test]
#[ignore = "slow"]
fn sealed_vault_keeps_logins_working_and_a_lost_entry_is_reported() {
    let platform = Platform::new("bao-sealed");
    let (world, lab, vault) = (&platform.world, &platform.world.lab, &platform.vault);
    let _operator = platform.operator();
    let first = world.tenant("shop", &new_database());
    world.tenant("leaving", &new_database());
    let database = world.database_of("shop");
    vault.seal();
    world.annotate(DATABASE, &database, "rotate", "1");
    platform.until_reason_with(DATABASE, &database, "CredentialStoreFailed", "sealed");
    lab.create(TENANT, "late", &new_database());
    platform.until_reason_with(TENANT, "late", "ProvisioningFailed", "sealed");
    world.lab.delete_and_wait(TENANT, "leaving");
    assert_eq!(ready_reason(&lab.get(TENANT, "shop")), "Ready");
    assert!(world.logs_in(&first));
    platform.delete("secret", DELIVERED);
    platform.until_reason_with(TENANT, "shop", "DeliveryFailed", "sealed");

    vault.unseal();
    lab.until_reason(TENANT, "late", "Ready");
    lab.until_reason(TENANT, "shop", "Ready");
    wait_until("the rotation is done", || world.secret("shop") != first);

    vault.call("DELETE", &format!("secret/data/covenant/{}", platform.database_uid("shop")), &json!({}));
    world.restart_with(vault.flags(&[]));
    platform.until_reason_with(DATABASE, &database, "CredentialLost", "undelete it");
    world.rotate_through_database("shop", "2");
    assert!(world.logs_in(&world.secret("shop")));
}

#[test]
#[ignore = "slow"]
fn foreign_objects_are_kept_and_deleted_ones_are_recreated() {
    let platform = Platform::new("bao-taken");
    let (world, lab) = (&platform.world, &platform.world.lab);
    let _operator = platform.operator();
    let theirs = external_secret(DELIVERED, &json!({"secretStoreRef": {"name": "theirs"}}));
    lab.cluster().kubectl_with_input(&["create", "-n", &lab.namespace, "-f", "-"], &theirs).success();
    world.kubectl_in_namespace(&["create", "secret", "generic", "login"]);

    lab.create(
        TENANT,
        "shop",
        &json!({"provision": {"instanceRef": {"name": "main"}}, "secretName": "login"}),
    );
    let objects = [("secret", "login"), ("externalsecret", DELIVERED)];
    for (kind, name) in objects {
        platform.until_reason_with(
            TENANT,
            "shop",
            "SecretNameTaken",
            &format!("kubectl delete {kind} {name}"),
        );
        assert!(platform.object(kind, name)["metadata"]["ownerReferences"].is_null());
        lab.follow(&message(&lab.get(TENANT, "shop")), name);
    }
    lab.until_reason(TENANT, "shop", "Ready");

    let uid_of = |kind, name| platform.object(kind, name)["metadata"]["uid"].as_str().map(str::to_owned);
    for (kind, name) in objects {
        let before = uid_of(kind, name);
        platform.delete(kind, name);
        eventually(name, || uid_of(kind, name).filter(|uid| Some(uid) != before.as_ref()));
        // Check only who owns the Secret in the end. External Secrets Operator may create a new Secret, or adopt the old one
        // before it is garbage-collected.
        eventually("the ExternalSecret owns the Secret", || {
            let owner = uid_of("externalsecret", DELIVERED)?;
            let secret = platform.object("secret", "login");
            let owners = secret["metadata"]["ownerReferences"].as_array()?;
            owners.iter().any(|found| found["uid"] == owner).then_some(())
        });
        assert!(world.logs_in(&world.secret("shop")));
    }
}

#[test]
#[ignore = "slow"]
fn an_import_is_read_from_any_mount_and_never_written() {
    let platform = Platform::new("bao-import");
    let (world, lab, vault) = (&platform.world, &platform.world.lab, &platform.vault);
    let _operator = platform.operator();
    let set_password = |password: &str| {
        world.sql("postgres", &format!("ALTER ROLE old PASSWORD '{password}'"));
        vault.post("teams/kv/data/shop/old", &json!({"data": {"username": "old", "password": password}}));
    };
    let import = |name: &str, mount: &str, path: &str| {
        let spec = json!({"instanceRef": {"name": "main"}, "database": name, "loginRole": name, "source": "Import",
            "credentialRef": {"mount": mount, "path": path}, "reclaimPolicy": "Delete"});
        lab.create(DATABASE, name, &spec);
    };
    world.sql("postgres", "CREATE ROLE old LOGIN");
    world.sql("postgres", "CREATE DATABASE old OWNER old");
    vault.mount("teams/kv");
    import("old", "teams/kv", "shop/old");
    platform.until_reason_with(
        DATABASE,
        "old",
        "ImportRefused",
        "that allows this on teams/kv/data/shop/old",
    );
    vault.policy("more", r#"path "teams/kv/*" { capabilities = ["read", "update", "delete"] }"#);
    platform.until_reason_with(DATABASE, "old", "ImportRefused", "does not exist");
    set_password("a b+c/@:~*\"é{{");
    let secret = world.tenant("shop", &json!({"databaseRef": {"name": "old"}}));
    assert!(world.logs_in(&secret));
    assert!(secret["uri"].as_str().unwrap().contains(":a%20b%2Bc%2F%40%3A~%2A%22%C3%A9%7B%7B@"));

    let uri = json!({"username": "postgresql://old:canary@db/old", "password": secret["password"]});
    vault.post("teams/kv/data/shop/old", &json!({"data": uri}));
    world.restart_with(vault.flags(&[]));
    platform.until_reason_with(DATABASE, "old", "ImportRefused", "swapped keys");
    lab.until_quiet();
    let shown =
        [lab.get(DATABASE, "old"), lab.get(TENANT, "shop"), platform.object("externalsecret", DELIVERED)];
    assert!(!json!(shown).to_string().contains("canary"));

    set_password("later");
    world.restart_with(vault.flags(&[]));
    wait_until("the Secret follows", || world.secret("shop")["password"] == "later");
    lab.delete(TENANT, "shop");
    lab.until_gone(DATABASE, "old");
    assert_eq!(vault.get("teams/kv/metadata/shop/old")["current_version"], 3);

    world.tenant("other", &new_database());
    import("twin", "secret", &format!("covenant/{}", platform.database_uid("other")));
    platform.until_reason_with(DATABASE, "twin", "ImportRefused", "is in use by PostgreSQLDatabase");
}

#[test]
#[ignore = "slow"]
fn a_restored_external_secret_is_taken_back() {
    let platform = Platform::new("bao-restored");
    let (world, lab) = (&platform.world, &platform.world.lab);
    let _operator = platform.operator();
    let before = world.tenant("shop", &new_database());
    let owner = |object: &Value| object["metadata"]["ownerReferences"][0]["uid"].as_str().map(str::to_owned);
    let tenant = owner(&platform.object("externalsecret", DELIVERED));

    // After a restore from an older backup, the object has no owner, and its label names a Tenant that is long gone.
    world.kill();
    let restored = json!({"metadata": {"ownerReferences": null, "labels": {covenant::api::names::TENANT_UID_LABEL: "gone"}}});
    let patch = ["patch", "externalsecret", DELIVERED, "--type=merge", "-p", &restored.to_string()];
    world.kubectl_in_namespace(&patch);
    world.start();

    wait_until("the Tenant owns it again", || owner(&platform.object("externalsecret", DELIVERED)) == tenant);
    lab.until_reason(TENANT, "shop", "Ready");
    assert!(world.secret("shop") == before, "the Secret has changed");
}
