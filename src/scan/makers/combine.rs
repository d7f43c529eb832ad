//! Predicts one Secret from all of its makers, for both `scan` and `check`.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Maker, Role};
use crate::api::postgresql_tenant::delivery::CONDITIONAL_KEYS;
use crate::rules::facts::Prediction;
use crate::scan::{ObjectRef, SecretName};

/// What `makers` write together. `is_acme` tells that of a cert-manager issuer, if it is known.
pub(crate) fn combine(makers: &[&Maker], is_acme: impl Fn(&SecretName) -> Option<bool>) -> Prediction {
    let mut keys = BTreeSet::new();
    let mut optional_keys = BTreeSet::new();
    let mut certain = BTreeSet::new();
    for maker in makers {
        let is_acme = maker.issuer.as_ref().and_then(&is_acme);
        for key in maker.known_keys() {
            if may_omit(maker, key, is_acme) {
                optional_keys.insert(key.clone());
            } else {
                certain.insert(key);
            }
            // An ACME issuer never returns a CA certificate.
            if key != "ca.crt" || is_acme != Some(true) {
                keys.insert(key.clone());
            }
        }
    }

    optional_keys.retain(|key| !certain.contains(key));
    let is_complete = makers.iter().all(|maker| maker.keys.is_some());
    let type_ = common_type(makers).map(str::to_owned);
    Prediction { keys, is_complete, optional_keys, type_, ..Prediction::default() }
}

/// The type of the Secret, if all of `makers` that create it state the same.
pub(crate) fn common_type<'a>(makers: &[&'a Maker]) -> Option<&'a str> {
    let mut stated = makers.iter().filter(|it| it.role != Role::Merges).map(|it| it.type_.as_deref());
    let type_ = stated.next()??;
    stated.all(|other| other == Some(type_)).then_some(type_)
}

/// If `object` is a cert-manager issuer, its name as in [`Maker::issuer`], and whether it uses ACME.
pub(crate) fn as_issuer(object: &Value, reference: &ObjectRef) -> Option<(SecretName, bool)> {
    let namespace = match (reference.group(), reference.kind.as_str()) {
        ("cert-manager.io", "Issuer") => &reference.namespace,
        ("cert-manager.io", "ClusterIssuer") => "",
        _ => return None,
    };
    Some((SecretName::new(namespace, &reference.name), object.pointer("/spec/acme").is_some()))
}

/// Whether `maker` may leave out `key`, although it lists it. That depends on the issuer or the Instance.
fn may_omit(maker: &Maker, key: &str, is_acme: Option<bool>) -> bool {
    if maker.object.is_tenant() {
        return CONDITIONAL_KEYS.contains(&key);
    }
    let needs_ca = key == "ca.crt" || key.starts_with("truststore.");
    needs_ca && maker.object.kind == "Certificate" && is_acme != Some(false)
}
