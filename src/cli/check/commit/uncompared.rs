//! Decides whether a maker such as a database cluster or an Ingress can add a key to its Secret.
//!
//! The whole spec of these kinds cannot be compared: their webhooks add defaults that no schema shows, and most of their
//! fields have nothing to do with the Secret.

use std::collections::BTreeMap;

use serde_json::Value;

use super::fields::Schemas;
use crate::cli::input::object::Object;
use crate::cli::server::Server;
use crate::rules::facts::Lookup;
use crate::scan::collect::definitions::changes_maker;
use crate::scan::makers::{Maker, Reach, plural, rows_of};

/// Whether the cluster's version of `manifest` is known to make the Secret of `maker` with the same keys.
pub(super) fn keeps_keys(server: &Server, manifest: &Object, maker: &Maker) -> bool {
    let reference = &maker.object;
    let namespace = if maker.reach == Reach::Cluster { None } else { Some(reference.namespace.as_str()) };
    let Lookup::Found(stored) =
        server.read(&reference.api_version, &plural(&reference.kind), namespace, &reference.name)
    else {
        return false;
    };

    let is_same = |old: &Maker| {
        old.secret == maker.secret
            && old.reach == maker.reach
            && old.keys == maker.keys
            && old.listed_keys == maker.listed_keys
    };
    if !Maker::of_object(&stored, reference).iter().any(is_same)
        || certificate_settings(&manifest.value) != certificate_settings(&stored)
    {
        return false;
    }

    maker.keys.is_some()
        || rows_of(&reference.kind).any(|row| row.has_fixed_keys)
        || !changes_maker(&manifest.value, &stored) && !Schemas::new(server).removes_field(manifest, &stored)
}

/// The annotations for cert-manager. They choose the issuer, and another issuer may add `ca.crt`.
fn certificate_settings(object: &Value) -> BTreeMap<&String, &Value> {
    let annotations = object.pointer("/metadata/annotations").and_then(Value::as_object);
    annotations.into_iter().flatten().filter(|(name, _)| name.starts_with("cert-manager.io/")).collect()
}
