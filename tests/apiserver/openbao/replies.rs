//! How the credential store handles each response of a real Vault.

use std::fmt::Debug;
use std::time::Duration;

use covenant::api::postgresql_database::ServerIdentity;
use covenant::api::postgresql_tenant::rotation::Requests;
use covenant::controller::database::credentials::{
    Credential, CredentialStore, Owner, Password, RevokedLogin, StoreError,
};
use covenant::controller::database::rotation::Rotation;
use harness::vault::{IN_MEMORY, Vault};
use harness::world::fixtures::credential;
use harness::world::store;
use harness::{Finished as _, admin_client, cluster, eventually};
use serde_json::json;
use tokio::runtime::Runtime;

use super::proxy::VaultProxy;

const OWNER: Owner<'static> = Owner { name: "orders", uid: "in-vault" };
const DATA: &str = "secret/data/covenant/in-vault";

struct Bench {
    vault: Vault,
    runtime: Runtime,
}

impl Bench {
    fn new(storage: &str) -> Self {
        Self { vault: Vault::start(cluster(), storage), runtime: Runtime::new().unwrap() }
    }

    fn store(&self, flags: &[&str]) -> CredentialStore {
        store(&self.runtime.block_on(admin_client(cluster())), &self.vault.flags(flags))
    }

    fn read(&self, store: &CredentialStore) -> Result<Option<Credential>, StoreError> {
        Ok(self.runtime.block_on(store.read(OWNER.uid))?.map(|stored| stored.credential))
    }

    fn create(&self, store: &CredentialStore) -> Result<(), StoreError> {
        self.runtime.block_on(store.create(&OWNER, &credential("canary"))).map(drop)
    }
}

#[track_caller]
fn refused(result: Result<impl Debug, StoreError>, part: &str) {
    let is_refused =
        matches!(&result, Err(StoreError::Refused(text)) if text.contains(part) && !text.contains("canary"));
    assert!(is_refused, "{result:?}");
}

#[track_caller]
fn unavailable(result: Result<impl Debug, StoreError>, part: &str) {
    assert!(matches!(&result, Err(StoreError::Unavailable(text)) if text.contains(part)), "{result:?}");
}

#[test]
#[ignore = "slow"]
fn stale_writes_conflict_and_foreign_entries_are_protected() {
    let bench = Bench::new(IN_MEMORY);
    let (vault, store) = (&bench.vault, bench.store(&[]));
    // With `delete_version_after`, Vault gives each version a `deletion_time` in the future. That must not be read as
    // "deleted".
    vault.post("secret/config", &json!({"cas_required": true, "delete_version_after": "24h"}));
    assert_eq!(bench.read(&store), Ok(None));
    let first = bench.runtime.block_on(store.create(&OWNER, &credential("first"))).unwrap();
    assert_eq!(bench.create(&store), Err(StoreError::Conflict));
    let whole = Credential {
        next: Some(Password::new("second".into())),
        revoked: [("_shop", "leaked"), ("shop", "earlier"), ("shop", "earliest")]
            .map(|(role, password)| RevokedLogin {
                username: role.into(),
                password: Password::new(password.into()),
            })
            .into(),
        rotation: Rotation {
            database: Requests { rotate: Some("1".into()), revoke: None },
            is_reset: true,
            ..Rotation::default()
        },
        evidence: Some(ServerIdentity {
            system_identifier: String::new(),
            database_oid: 16_400,
            role_oid: 16_399,
        }),
        ..credential("first")
    };
    let replace = |credential| bench.runtime.block_on(store.replace(&OWNER, &first, credential)).map(drop);
    assert_eq!(replace(&whole), Ok(()));
    assert_eq!(replace(&first.credential), Err(StoreError::Conflict));
    assert_eq!(bench.read(&store), Ok(Some(whole.clone())));

    for (how, version) in [("delete", 2), ("destroy", 3)] {
        vault.post(&format!("secret/{how}/covenant/in-vault"), &json!({"versions": [version]}));
        assert_eq!(bench.read(&store), Ok(None), "{how}");
        assert_eq!(bench.create(&store), Ok(()), "{how}");
    }
    let remove = || bench.runtime.block_on(store.remove(OWNER.uid));
    vault.policy("more", &format!(r#"path "{DATA}" {{ capabilities = ["create", "update"] }}"#));
    refused(remove(), "cannot read");
    refused(bench.create(&store), "cannot read");
    vault.policy("more", r#"path "unused" { capabilities = ["read"] }"#);

    let copy = json!({"options": {"cas": 0}, "data": vault.get(DATA)["data"]});
    vault.post("secret/data/covenant/another-uid", &copy);
    refused(bench.runtime.block_on(store.remove("another-uid")), "was not written by Covenant");

    assert_eq!([remove(), remove()], [Ok(()), Ok(())]);
    assert!(vault.get("secret/metadata/covenant/in-vault").is_null());

    let foreign = json!({"username": "other", "password": "canary"});
    vault.post(DATA, &json!({"options": {"cas": 0}, "data": foreign}));
    refused(bench.create(&store), "was not written by Covenant");
    refused(remove(), "was not written by Covenant");
    assert_eq!(vault.get(DATA)["data"], foreign);
    vault.post(DATA, &json!({"options": {"cas": 1}, "data": {"username": "other", "password": 1234}}));
    refused(
        bench.runtime.block_on(store.imported("secret", "covenant/in-vault")),
        "key password that is not a string",
    );
}

#[test]
#[ignore = "slow"]
fn an_error_that_quotes_the_request_shows_no_token_or_password() {
    let bench = Bench::new(IN_MEMORY);
    let proxy = VaultProxy::start(&bench.vault);
    proxy.quote_writes();
    let store = bench.store(&[&proxy.flag]);
    let result = bench.runtime.block_on(store.create(&OWNER, &credential("canary-0123456789")));
    refused(result, "[redacted] may not store [redacted]");
}

#[test]
#[ignore = "slow"]
fn errors_are_not_mistaken_for_a_missing_entry_or_success() {
    let bench = Bench::new(IN_MEMORY);
    let vault = &bench.vault;
    let read_with = |flag: &str| bench.read(&bench.store(&[flag]));
    refused(read_with("--openbao-prefix=other"), "a policy that allows this on secret/data/other/in-vault");
    refused(read_with("--openbao-role=unknown"), "login failed (400 invalid role name");
    refused(read_with("--openbao-role=covenant-reader"), "login failed (403");
    let other = vault.file("other");
    refused(read_with(&format!("--openbao-token-file={other}")), "cannot read its --openbao-token-file");
    std::fs::write(
        &other,
        cluster().kubectl(&["create", "token", "covenant-controller", "-n", "covenant-system"]).success(),
    )
    .unwrap();
    refused(read_with(&format!("--openbao-token-file={other}")), "login failed (403 invalid audience");
    std::fs::write(&other, cluster().authority_pem()).unwrap();
    unavailable(read_with(&format!("--openbao-ca-file={other}")), "UnknownIssuer");

    vault.policy("more", r#"path "+/data/*" { capabilities = ["create", "read", "update"] }"#);
    refused(read_with("--openbao-mount=nowhere"), "404 no handler for route");
    vault.post("sys/mounts/old", &json!({"type": "kv", "options": {"version": "1"}}));
    let old = bench.store(&["--openbao-mount=old"]);
    refused(bench.create(&old), "(204): the mount must be a KV secrets engine of version 2");
    refused(bench.read(&old), "(200): the mount must be a KV secrets engine of version 2");

    let store = bench.store(&[]);
    bench.create(&store).unwrap();
    vault.seal();
    unavailable(bench.runtime.block_on(store.remove(OWNER.uid)), "cannot read");
    unavailable(bench.read(&store), "503 Vault is sealed");
    unavailable(bench.read(&bench.store(&[])), "login failed (503 Vault is sealed");
    vault.unseal();
    eventually("the entry is back", || bench.read(&store).ok()).unwrap();

    vault.post("sys/quotas/rate-limit/few", &json!({"path": "secret/", "rate": 1, "interval": "1h"}));
    unavailable(
        eventually("the quota is used up", || Some(bench.read(&store)).filter(Result::is_err)),
        "(429 ",
    );
}

#[test]
#[ignore = "slow"]
fn a_token_is_renewed_and_replaced_when_it_has_expired_or_was_revoked() {
    let bench = Bench::new(IN_MEMORY);
    let (vault, proxy) = (&bench.vault, VaultProxy::start(&bench.vault));
    let revoked = bench.store(&[&proxy.flag]);
    bench.create(&revoked).unwrap();
    assert_eq!(proxy.count("/login"), 1);
    vault.post("sys/leases/revoke-prefix/auth/kubernetes", &json!({"sync": true}));

    vault.post("auth/kubernetes/role/covenant-controller", &json!({"token_ttl": "5s"}));
    let expiring = bench.store(&[&proxy.flag]);
    let stored = eventually("a renewal saves a login", || {
        let (logins, renewals) = (proxy.count("/login"), proxy.count("/renew-self"));
        let stored = bench.runtime.block_on(expiring.read(OWNER.uid)).ok()?;
        stored.filter(|_| proxy.count("/renew-self") > renewals && proxy.count("/login") == logins)
    });

    // Force the write below to log in again, by waiting until the five-second token has expired. First raise the token
    // lifetime to an hour, so that the next token does not expire during the test.
    vault.post("auth/kubernetes/role/covenant-controller", &json!({"token_ttl": "1h"}));
    std::thread::sleep(Duration::from_secs(6));
    let logins = proxy.count("/login");
    bench.runtime.block_on(expiring.replace(&OWNER, &stored, &credential("next"))).unwrap();
    assert_eq!(bench.read(&revoked), Ok(Some(credential("next"))));
    assert_eq!(proxy.count("/login"), logins + 2);
}

#[test]
#[ignore = "slow"]
fn entries_stored_by_an_earlier_build_are_still_read() {
    let released: serde_json::Value = serde_json::from_str(include_str!("3bbf7ba.json")).unwrap();
    let bench = Bench::new(IN_MEMORY);
    let store = bench.store(&[]);

    for entry in ["entry", "entryDuringRotation"] {
        let data = &released[entry]["data"];
        let text = |key: &str| data[key].as_str().map(str::to_owned);
        bench.vault.post(released["path"].as_str().unwrap(), &json!({"data": data}));
        let stored = bench.runtime.block_on(store.read(&text("database-uid").unwrap()));
        let credential = stored.unwrap().unwrap().credential;

        assert_eq!(Some(credential.password), text("password").map(Password::new));
        assert_eq!(credential.next, text("next-password").map(Password::new));
        assert_eq!(credential.rotation.database.rotate, text("rotation-request"));
        let system_identifier = text("system-identifier").unwrap();
        let identity = ServerIdentity { system_identifier, database_oid: 16_540, role_oid: 16_539 };
        assert_eq!(credential.evidence, Some(identity));
    }
}

mod nightly {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn standby_forwards_requests_or_the_error_says_it_does_not() {
        let raft = r#"storage "raft" { path = "FOLDER" }"#;
        let (bench, standby) = (Bench::new(raft), Vault::launch(raft));
        let proxy = VaultProxy::start(&standby);
        let store = bench.store(&[&proxy.flag]);
        unavailable(bench.read(&store), "(503");

        let leader = format!("http://127.0.0.1:{}", bench.vault.plain_port);
        standby.post("sys/storage/raft/join", &json!({"leader_api_addr": leader}));
        standby.post("sys/unseal", &json!({"key": bench.vault.unseal_key}));
        standby.until("sys/health", 429);
        assert_eq!(eventually("the standby forwards", || bench.read(&store).ok()), None);
        bench.create(&store).unwrap();
        assert_eq!(bench.vault.get(DATA)["data"]["password"], "canary");

        proxy.forbid_forwarding();
        let remedy = "this standby does not forward requests";
        let other = Owner { name: "goods", uid: "not-forwarded" };
        unavailable(bench.runtime.block_on(store.create(&other, &credential("canary"))).map(drop), remedy);
        assert!(bench.vault.get("secret/data/covenant/not-forwarded").is_null());

        // Vault's standbys refuse a read too. OpenBao's answer it from their own copy, which may lag.
        match eventually("the standby answers", || bench.read(&store).transpose()) {
            Ok(found) => assert_eq!(found, credential("canary")),
            error => unavailable(error, remedy),
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_self_signed_certificate_works_unless_it_is_marked_as_a_ca() {
        const REMEDY: &str = "basicConstraints=CA:FALSE";
        let bench = Bench::new(IN_MEMORY);
        let read =
            || bench.read(&bench.store(&[&format!("--openbao-ca-file={}", bench.vault.file("tls.crt"))]));
        bench.vault.self_sign("basicConstraints=CA:TRUE");
        eventually("the remedy is named", || read().err().filter(|error| error.to_string().contains(REMEDY)));
        bench.vault.self_sign(REMEDY);
        eventually("it is accepted", || read().ok());
    }
}
