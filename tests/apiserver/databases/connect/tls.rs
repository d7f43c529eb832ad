//! The modes of TLS, and the file of CAs.

use std::fs;
use std::path::Path;

use covenant::pki::Authority;
use covenant::process::clock;
use harness::lab::{INSTANCE, TENANT};
use harness::wait_until;
use jiff::SignedDuration;
use serde_json::json;

use super::Team;

const IS_ENCRYPTED: &str = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
const LOG_IN: &str = "covenant connect pgt/orders -- psql -Atc 'TABLE items'";

/// A CA that has not signed the server's certificate.
fn other_ca() -> Authority {
    let now = clock::now();
    Authority::new("other", now, now + SignedDuration::from_hours(1)).unwrap()
}

pub fn the_ca_file_is_written_each_time(team: &Team<'_>) {
    // A file is no folder, so the second cache cannot be written, even by root.
    for (settings, folder) in [("", "cache/covenant"), ("XDG_CACHE_HOME=/dev/null", "tmp")] {
        let file = team.variables(settings)["PGSSLROOTCERT"].clone();
        let victim = team.home.join("victim");
        fs::write(&victim, "unchanged").unwrap();
        fs::remove_file(&file).unwrap();
        std::os::unix::fs::symlink(&victim, &file).unwrap();

        assert_eq!(team.output(&format!("{settings} {LOG_IN}")), "tea");

        assert_eq!(Path::new(&file).parent().unwrap(), team.home.join(folder));
        assert_eq!(fs::read_dir(team.home.join(folder)).unwrap().count(), 1);
        assert_eq!(fs::read_to_string(&victim).unwrap(), "unchanged");
    }

    let failed = team.shell(&format!("XDG_CACHE_HOME=/dev/null TMPDIR=/dev/null {LOG_IN}"));
    assert_eq!(failed.code, 2);
    assert!(failed.err.contains("set XDG_CACHE_HOME"), "{}", failed.err);
}

pub fn each_mode_of_the_instance_logs_in(team: &Team<'_>) {
    let world = team.world;
    world.server.write("pg_hba.conf", "host all all 127.0.0.1/32 scram-sha-256\n").unwrap();
    world.sql("postgres", "SELECT pg_reload_conf()");

    for (mode, is_encrypted) in [("verify-ca", "t"), ("require", "t"), ("disable", "f"), ("verify-full", "t")]
    {
        world.patch_spec(INSTANCE, "main", &json!({"endpoint": {"sslMode": mode}}));
        wait_until(mode, || world.secret("orders")["sslmode"] == mode);
        world.lab.until_reason(TENANT, "orders", "Ready");

        assert_eq!(team.variables("")["PGSSLMODE"], mode);
        assert_eq!(team.query("orders", IS_ENCRYPTED), is_encrypted, "{mode}");
    }
}

pub fn only_certificates_are_written(team: &Team<'_>) {
    let other = other_ca();
    let certificates = format!("{}{}", other.cert_pem(), team.world.server.authority);
    let bundle = format!("a remark\n{}{certificates}", other.key_pem().pem());

    team.with_keys(&json!({"ca.crt": bundle}), || {
        assert_eq!(fs::read_to_string(&team.variables("")["PGSSLROOTCERT"]).unwrap(), certificates);
    });
    for mode in ["verify-ca", "verify-full"] {
        team.with_keys(&json!({"ca.crt": other.cert_pem(), "sslmode": mode}), || {
            let refused = team.shell(LOG_IN);
            assert!(refused.err.contains("certificate verify failed"), "{mode}: {}", refused.err);
        });
    }
}

pub fn without_a_ca_the_users_cas_are_trusted(team: &Team<'_>) {
    fs::write(team.home.join("own.crt"), &team.world.server.authority).unwrap();

    for ca in [None, Some("\n")] {
        team.with_keys(&json!({"ca.crt": ca}), || {
            for settings in
                ["PGSSLROOTCERT=own.crt SSL_CERT_FILE=missing", "PGSSLROOTCERT= SSL_CERT_FILE=own.crt"]
            {
                assert_eq!(team.output(&format!("{settings} {LOG_IN}")), "tea");
            }

            // The system's CAs have not signed the server's certificate. A machine may also have none.
            let refused = team.shell(LOG_IN).err;
            let causes = ["certificate verify failed", "this system's CAs were not found"];
            assert!(causes.iter().any(|cause| refused.contains(cause)), "{refused}");
        });
    }
}

pub fn require_verifies_nothing(team: &Team<'_>) {
    let default_file = team.home.join(".postgresql/root.crt");

    team.with_keys(&json!({"sslmode": "require", "ca.crt": "no certificate"}), || {
        assert!(!team.variables("PGSSLROOTCERT=own.crt").contains_key("PGSSLROOTCERT"));

        fs::write(&default_file, other_ca().cert_pem()).unwrap();
        assert_eq!(team.output(LOG_IN), "tea");
        fs::remove_file(&default_file).unwrap();
    });
}
