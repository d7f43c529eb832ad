//! Checks for false positives: 10,000 random but realistic passwords, tokens, scripts and certificates must not be reported
//! as implausible.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use covenant::api::conditions::{ConditionStatus, ContractCondition};
use covenant::api::secret_contract::EffectiveContract;
use covenant::rules::facts::{ContractFacts, Lookup, SecretBytes, SecretFacts};
use covenant::rules::secret_contract::state::{Report, Settings};
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use serde_json::json;

/// The number of samples for each of passwords, tokens, scripts and certificates.
const EACH: usize = 2_500;

/// Evaluates a contract with `policy.requirePlausibleValues`.
fn evaluate(type_: &str, data: &[(&str, impl AsRef<[u8]>)]) -> Report {
    let bytes =
        data.iter().map(|(key, value)| ((*key).to_owned(), SecretBytes::new(value.as_ref().to_vec())));
    let secret = SecretFacts {
        name: "web".into(),
        uid: String::new(),
        resource_version: String::new(),
        type_: type_.into(),
        annotations: BTreeMap::new(),
        terminating: false,
        immutable: false,
        owner_references: Vec::new(),
        data: bytes.collect(),
    };
    let spec = json!({"secretRef": {"name": "web"}, "policy": {"requirePlausibleValues": true}});
    let (contract, facts) =
        (EffectiveContract::of_spec(Some(&spec)), ContractFacts::of_secret(Lookup::Found(secret)));
    Report::judge(&contract, &facts, &Settings::default(), "2026-10-10T08:30:00Z".parse().unwrap())
}

/// Asserts that the contract is Ready, and has no note.
pub fn assert_no_note(type_: &str, data: &[(&str, impl AsRef<[u8]>)], case: &str) {
    let report = evaluate(type_, data);
    let ready = report.verdict(ContractCondition::Ready).unwrap();
    assert_eq!(ready.status, ConditionStatus::True, "{case}: {:?}", report.violations);
    assert_eq!(report.notes, [], "{case}");
}

#[test]
#[ignore = "slow"]
fn passwords_that_resemble_a_mistake_get_no_error() {
    let passwords = prop_oneof![
        "[ \"'][ -~]{8,40}[ \"']",
        "\"[A-Za-z0-9]{8,40}\"",
        "[!-~]{4,20}%!([a-z]?\\()?[!-~]{4,20}",
        "[!-~]{4,20}%![!-~]\\([!-~]{4,20}",
        "postgres://app:[A-Za-z0-9]{1,9}(<nil>|%3Cnil%3E)[A-Za-z0-9]{0,9}@db/app",
    ];
    let mut runner = TestRunner::deterministic();
    for _ in 0..EACH {
        let password = passwords.new_tree(&mut runner).unwrap().current();
        assert_eq!(evaluate("Opaque", &[("value", &password)]).violations, [], "{password}");
    }
}

#[test]
#[ignore = "slow"]
fn passwords_tokens_and_scripts_get_no_note() {
    let bytes = || prop::collection::vec(any::<u8>(), 12..96);
    let passwords = prop_oneof!["[!-~]{8,40}", "[A-Za-z0-9]{8,64}", "([a-z]{3,9}[ -]){3,5}[a-z]{3,9}"];
    let tokens = prop_oneof![
        bytes().prop_map(|bytes| STANDARD.encode(bytes)),
        bytes().prop_map(|bytes| format!("eyJhbGciOiJIUzI1NiJ9.{}", URL_SAFE_NO_PAD.encode(bytes))),
        "[0-9a-f]{32,64}",
        "(ghp_|glpat-|xoxb-|hvs\\.)[A-Za-z0-9]{24,40}",
        "\\$2y\\$10\\$[./A-Za-z0-9]{53}",
    ];

    let line = prop_oneof![
        "export [A-Z]{3,9}=\"\\$\\{[A-Z_]{3,12}(:-changeme)?\\}\"",
        "\\$\\{[A-Z]{3,9}\\}",
        "\\$\\([a-z]{3,9}\\)",
        "sed -i s/CHANGE_ME/\\$[A-Z]{3,9}/ /etc/[a-z]{3,9}",
        "echo '<no value>' '\\{\\{ \\.[A-Z][a-z]{2,9} \\}\\}'",
    ];
    let scripts =
        prop::collection::vec(line, 1..8).prop_map(|lines| format!("#!/bin/sh\n{}\n", lines.join("\n")));

    let mut runner = TestRunner::deterministic();
    for kind in [passwords.boxed(), tokens.boxed(), scripts.boxed()] {
        for _ in 0..EACH {
            let value = kind.new_tree(&mut runner).unwrap().current();
            assert_no_note("Opaque", &[("value", &value)], &value);
        }
    }
}

#[test]
#[ignore = "slow"]
fn certificates_with_their_own_keys_get_no_note() {
    let quick = [&rcgen::PKCS_ECDSA_P256_SHA256, &rcgen::PKCS_ECDSA_P384_SHA384, &rcgen::PKCS_ED25519];
    // Test only ten RSA keys, because they are much slower to generate.
    let algorithms = [&rcgen::PKCS_RSA_SHA256; 10].into_iter().chain(quick.into_iter().cycle());
    for algorithm in algorithms.take(EACH) {
        let key = rcgen::KeyPair::generate_for(algorithm).unwrap();
        let certificate = rcgen::CertificateParams::default().self_signed(&key).unwrap();
        let data = [("tls.crt", certificate.pem()), ("tls.key", key.serialize_pem())];
        assert_no_note("kubernetes.io/tls", &data, &format!("{data:?}"));
    }
}
