//! Crash tests with Vault. Each write to Vault, to the in-cluster credential store or to the ExternalSecret is interrupted
//! in three ways: the controller is killed before it, is killed after it, or loses the reply. The final state must always be
//! the same.

use std::sync::Arc;

use harness::fault::{self, Request};
use harness::lab::{DATABASE, TENANT};
use harness::world::evidence::is_ready;
use harness::world::new_database;
use harness::world::wire::Fault;
use harness::world::wired::controller_killer;
use serde_json::{Value, json};

use crate::openbao::Platform;
use crate::openbao::proxy::VaultProxy;

/// Provisions a database, rotates its password, and drops the database. `places` lists the credential stores to use: the
/// first for provisioning, then one per rotation.
fn run_lifecycle(platform: &Platform, proxy: &VaultProxy, tenant: &str, places: &[&str]) {
    let (world, lab) = (&platform.world, &platform.world.lab);
    let mut secret = Value::Null;
    for (round, place) in places.iter().enumerate() {
        world.restart_with(platform.vault.flags(&[&proxy.flag, &format!("--credential-store={place}")]));
        if round == 0 {
            lab.create(TENANT, tenant, &new_database());
        } else {
            world.annotate(DATABASE, &world.database_of(tenant), "rotate", &round.to_string());
        }
        world.until_despite_crashes(tenant, || {
            let found = lab.get(TENANT, tenant);
            is_ready(&found)
                && found["status"]["credentialURL"].is_null() == (*place == "cluster")
                && world.secret(tenant) != secret
        });
        secret = world.secret(tenant);
        assert!(world.logs_in(&secret), "{tenant}");
        assert_eq!(platform.places(&platform.database_uid(tenant)), [*place], "{tenant}");
    }
    let (database, uid) = (world.database_of(tenant), platform.database_uid(tenant));
    world.lab.set_reclaim_policy(&database, "Delete");
    lab.delete(TENANT, tenant);
    world.until_despite_crashes(tenant, || lab.find(DATABASE, &database).is_none());
    assert_eq!((world.databases_and_roles(tenant), platform.places(&uid)), ((0, 0), vec![]), "{tenant}");
}

#[test]
#[ignore = "slow"]
fn lifecycle_survives_a_crash_at_any_vault_write() {
    let platform = Platform::new("bao-crashes");
    platform.world.lab.proxy.exempt_from_lag();
    let (_operator, proxy) = (platform.operator(), VaultProxy::start(&platform.vault));
    let kill = controller_killer(&Arc::downgrade(&platform.world));

    let neighbour = "secret/data/covenant/neighbour";
    platform.vault.post(neighbour, &json!({"data": {"password": "theirs"}}));
    let before = platform.vault.get(neighbour);
    let count = || proxy.count("POST /v1/secret/") + proxy.count("DELETE /v1/secret/");

    // Each case has a name, the credential stores to use in turn, and the expected number of writes to Vault.
    //
    // In "stays", the credential is always in Vault. The five writes store the password, record the server's identity, store
    // the next password, make that password current, and delete the credential.
    //
    // In "moves", one rotation moves the credential into Vault, and another moves it back to the cluster. The four writes
    // copy the credential in, confirm the copy, store the next password, and delete the credential.
    for (life, places, writes) in
        [("stays", &["openbao"; 2][..], 5), ("moves", &["cluster", "openbao", "cluster"], 4)]
    {
        let earlier = count();
        run_lifecycle(&platform, &proxy, life, places);
        assert_eq!(count() - earlier, writes, "{life}");

        for write in 0..writes {
            for (word, fault) in [
                ("before", Fault::KillBefore(kill.clone())),
                ("after", Fault::KillAfter(kill.clone())),
                ("lost", Fault::LoseReply),
            ] {
                proxy.fail_after(write, fault);
                run_lifecycle(&platform, &proxy, &format!("{life}{write}{word}"), places);
                assert!(proxy.has_failed(), "{life}: write {write} was never sent");
            }
        }
    }

    assert_eq!(platform.vault.get(neighbour), before);
}

#[test]
#[ignore = "slow"]
fn lifecycle_survives_a_crash_at_any_api_write() {
    let platform = Platform::new("bao-api-crashes");
    platform.world.lab.proxy.exempt_from_lag();
    let (_operator, proxy) = (platform.operator(), VaultProxy::start(&platform.vault));
    let (kill, api_proxy) = (controller_killer(&Arc::downgrade(&platform.world)), &platform.world.lab.proxy);

    for (word, fault) in [
        ("before", fault::Fault::KillBefore(kill.clone())),
        ("after", fault::Fault::KillAfter(kill)),
        ("lost", fault::Fault::LoseReply),
    ] {
        let (external, kept) = ("/externalsecrets", "/covenant-credentials/secrets");
        let writes =
            [("POST", external), ("PUT", external), ("POST", kept), ("DELETE", external), ("DELETE", kept)];
        let rules = writes.map(|(method, path)| {
            let is_it = move |write: &Request| {
                write.method == method && write.target.contains(path) && !write.target.contains("dryRun")
            };
            api_proxy.on_writes(1, fault.clone(), is_it)
        });

        run_lifecycle(&platform, &proxy, word, &["openbao", "openbao", "cluster", "openbao"]);
        assert_eq!(rules.map(|rule| api_proxy.hits(rule)), [1; 5], "{word}");
    }
}
