//! Tests that the `caBundle` of the MutatingWebhookConfiguration is kept up to date.

use super::*;

fn installed(bundle: &str) -> Configuration {
    let text = include_str!("../../../../../manifests/injection/mutating-webhook-configuration.yaml");
    let manifest: Value = serde_saphyr::from_str(text).unwrap();
    let mut entries: Vec<Entry> = serde_json::from_value(manifest["webhooks"].clone()).unwrap();
    entries[0].set_bundle(bundle);
    Configuration { version: version(7), entries }
}

#[test]
fn injection_gets_the_validating_bundle_in_every_mode() {
    for mode in [settled().mode, Mode::SelfManaged(None), Mode::External] {
        let with = |bundle| Observed {
            mode: mode.clone(),
            injection: Injection::Found(installed(bundle)),
            ..settled()
        };
        for wrong in ["", "other;"] {
            assert_eq!(with(wrong).step(), Step::ApplyInjectionBundle(installed("a;")), "{mode:?}");
            assert!(!plan(&with(wrong)).is_in_sync);
        }
        assert_eq!(with("a;").step(), Step::Idle);
    }
}

#[test]
fn injection_bundle_is_kept_if_the_validating_bundle_is_unknown() {
    for configuration in [None, Some(configuration("", "Fail"))] {
        let injection = Injection::Found(installed("a;"));
        assert_eq!(
            Observed { mode: Mode::External, configuration, injection, ..settled() }.step(),
            Step::Idle
        );
    }
}

#[test]
fn a_new_ca_signs_only_once_it_is_trusted_for_injection_too() {
    let announced = |injection| {
        Observed { injection, configuration: Some(configuration("a;b;", "Fail")), ..settled() }
            .with(|observed| observed.secrets().0.announced = Some(ca("b", noon())))
    };
    assert_eq!(announced(Injection::Absent).name(), Some("PromoteAuthority"));
    assert_eq!(announced(Injection::Unread).name(), None);
    assert_eq!(announced(Injection::Found(installed("a;"))).name(), Some("ApplyInjectionBundle"));
    let trusted = announced(Injection::Found(installed("a;b;")));
    assert_eq!(trusted.name(), Some("PromoteAuthority"));
    assert_eq!(trusted.with(|observed| observed.memory.restart_wait(days(1))).name(), None);
}
