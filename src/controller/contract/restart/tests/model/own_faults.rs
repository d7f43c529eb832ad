//! Tests which violations of a contract block its own restarts.

use serde_json::{Value, json};

use super::super::at;
use super::faults::{LOGIN, OTHER, shop};
use super::world::{DELAY, Way, World};
use crate::api::secret_contract::SecretContractStatus;
use crate::pki::{Authority, LeafRequest};
use crate::rules::limits::VALUE_BYTES;

const EXPIRED: i64 = 1;
const TEN_DAYS: i64 = 10 * 24 * 3600;

fn authority(end: i64) -> Authority {
    Authority::new("CA", at(0), at(end)).unwrap()
}

fn ca(end: i64) -> String {
    authority(end).cert_pem()
}

fn leaf(end: i64) -> String {
    authority(TEN_DAYS).issue(LeafRequest::serving("web", at(0), at(end))).unwrap().cert_pem
}

/// A server's certificate as `openssl req -x509 -CA` makes it.
fn leaf_marked_as_ca(end: i64) -> String {
    let key = || rcgen::KeyPair::generate().unwrap();
    let issuer = rcgen::Issuer::from_ca_cert_pem(&ca(TEN_DAYS), key()).unwrap();
    let mut params = rcgen::CertificateParams::default();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    params.not_after = std::time::SystemTime::from(at(end)).into();
    params.signed_by(&key(), &issuer).unwrap().pem()
}

fn two_weeks() -> Value {
    json!({"name": "token", "minValidity": "336h"})
}

fn long_token() -> Value {
    json!({"name": "token", "minLength": 20})
}

/// The contract `OTHER` has these rules, and restarts the Deployment. The value of `token` is `first`.
pub(super) fn restarting(rules: &[Value]) -> World {
    let mut world = shop(rules);
    world.secrets[OTHER].contract.restarts = true;
    world
}

impl World {
    fn revoke_for(&mut self, password: &str) {
        self.secrets[OTHER].revoked_at = Some(self.now);
        self.write("password", Some(password));
    }

    pub(super) fn own_restart_is_due(&mut self) -> bool {
        self.now += DELAY;
        self.reconcile(LOGIN, false);
        self.reconcile(OTHER, false).is_some()
    }
}

#[test]
fn min_validity_blocks_any_contract_only_for_what_is_unusable_now() {
    let unreadable = "-----BEGIN CERTIFICATE-----\naGVsbG8=\n-----END CERTIFICATE-----\n";
    for (value, is_usable, case) in [
        (ca(TEN_DAYS), true, "an ageing CA"),
        (leaf(3600) + &ca(TEN_DAYS), true, "a chain near its end"),
        (ca(EXPIRED) + &ca(TEN_DAYS), true, "a bundle with an expired CA"),
        (ca(EXPIRED) + &ca(EXPIRED), false, "a bundle that has wholly expired"),
        (leaf(EXPIRED), false, "an expired leaf"),
        (leaf(EXPIRED) + &ca(TEN_DAYS), false, "an expired leaf before its CA"),
        (ca(TEN_DAYS) + &leaf(EXPIRED), false, "an expired leaf after its CA"),
        (leaf_marked_as_ca(EXPIRED) + &ca(TEN_DAYS), false, "an expired leaf that is marked as a CA"),
        (leaf(TEN_DAYS) + &ca(EXPIRED), false, "an expired issuer"),
        (ca(TEN_DAYS) + unreadable, false, "an unreadable certificate"),
        ("text".to_owned(), false, "no certificate"),
    ] {
        let mut world = restarting(&[two_weeks()]);
        world.write("token", Some(&value));
        assert_eq!(world.secrets[OTHER].contract.status.violation_count, 1, "{case}");
        assert_eq!(world.own_restart_is_due(), is_usable, "{case}");
        assert_eq!(world.password_arrives(), is_usable, "{case}");
    }
}

#[test]
fn tls_crt_is_never_taken_for_a_bundle() {
    let mut world = restarting(&[json!({"name": "tls.crt", "minValidity": "336h"})]);
    world.write("tls.crt", Some(&(leaf_marked_as_ca(EXPIRED) + &ca(TEN_DAYS) + &ca(TEN_DAYS))));
    assert!(!world.own_restart_is_due());
    world.write("tls.crt", Some(&(leaf_marked_as_ca(3600) + &ca(TEN_DAYS) + &ca(TEN_DAYS))));
    assert!(world.own_restart_is_due());
}

#[test]
fn a_certificate_that_expires_while_its_restart_waits_blocks_it() {
    let mut world = restarting(&[two_weeks()]);
    world.write("token", Some(&leaf(3600)));
    assert!(world.own_restart_is_due());
    world.now = 3600;
    assert!(!world.own_restart_is_due());
}

#[test]
fn an_ageing_certificate_excuses_no_other_rule_of_its_key() {
    let mut world = restarting(&[json!({"name": "token", "minValidity": "336h", "maxLength": 20})]);
    world.write("token", Some(&ca(TEN_DAYS)));
    assert!(!world.own_restart_is_due());
}

#[test]
fn an_ageing_certificate_hides_no_rule_that_could_not_be_evaluated() {
    let mut world = restarting(&[two_weeks(), json!({"name": "settings", "format": "JSON"})]);
    // As a variable, the large value would break a rule.
    world.workloads[0].takes.insert(OTHER, Way::Keys);
    world.write("token", Some(&ca(TEN_DAYS)));
    world.write("settings", Some(&"x".repeat(VALUE_BYTES + 1)));
    assert!(!world.own_restart_is_due());
    world.write("settings", Some("{}"));
    assert!(world.own_restart_is_due());
}

#[test]
fn only_a_revocation_passes_an_old_violation() {
    for rule in [long_token(), two_weeks(), json!({"name": "forgotten"})] {
        let mut world = restarting(std::slice::from_ref(&rule));
        world.write("password", Some("second"));
        assert!(!world.own_restart_is_due(), "{rule}");
        world.revoke_for("third");
        assert!(world.own_restart_is_due(), "{rule}");

        world.release();
        world.write("password", Some("fourth"));
        assert!(!world.own_restart_is_due(), "no Pod has the revoked password any more: {rule}");
    }
}

#[test]
fn a_secret_that_broke_before_its_contract_does_not_reach_healthy_pods() {
    let mut world = restarting(&[json!({"name": "token", "minLength": 5})]);
    world.write_unseen("token", Some("x"));
    world.secrets[OTHER].contract.status = SecretContractStatus::default();
    world.observe();
    world.write("password", Some("second"));
    assert!(!world.own_restart_is_due());
}

#[test]
fn a_violation_blocks_a_revocation_only_for_pods_from_before_its_key_changed() {
    for is_released in [false, true] {
        let mut world = restarting(&[long_token()]);
        world.write("token", Some("second"));
        if is_released {
            world.release();
        }
        world.revoke_for("second");
        assert_eq!(world.own_restart_is_due(), is_released);
    }
}

#[test]
fn an_invalid_password_blocks_its_revocation_beside_an_old_violation() {
    let mut world = restarting(&[long_token()]);
    world.revoke_for("x");
    assert!(!world.own_restart_is_due());
    world.write("password", Some("corrected"));
    assert!(world.own_restart_is_due());
}

#[test]
fn an_old_violation_that_keeps_pods_from_starting_blocks_a_revocation() {
    for value in [None, Some("zero\0byte")] {
        let mut world = restarting(&[long_token()]);
        world.workloads[0].takes.insert(OTHER, Way::Keys);
        world.write_unseen("token", value);
        world.secrets[OTHER].contract.status = SecretContractStatus::default();
        world.observe();
        world.revoke_for("second");
        assert!(!world.own_restart_is_due(), "{value:?}");
    }
}
