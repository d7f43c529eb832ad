//! Recognizes annotations that ask an operator to create a Secret, copy it, or add keys to it.

use std::collections::BTreeSet;

use serde_json::Value;

use super::predict::listing;
use super::{Audience, Maker, Reach, Role, named};
use crate::scan::pointer::value_at;
use crate::scan::word;

/// The keys that the Secret of an issued certificate always has.
pub(super) const TLS_KEYS: [&str; 2] = ["tls.crt", "tls.key"];

/// Annotations whose value names a Secret for an operator to create. Each is paired with the known keys of that Secret.
const NAMING: [(&str, &[&str]); 3] = [
    ("service.beta.openshift.io/serving-cert-secret-name", &TLS_KEYS),
    ("service.alpha.openshift.io/serving-cert-secret-name", &TLS_KEYS),
    ("operator.1password.io/item-name", &[]),
];

/// Annotations that ask cert-manager to issue the certificates of an Ingress or a Gateway.
const ISSUERS: [&str; 2] = ["cert-manager.io/issuer", "cert-manager.io/cluster-issuer"];

/// A boolean annotation that asks cert-manager for a certificate from its default issuer.
const DEFAULT_ISSUER: &str = "kubernetes.io/tls-acme";

/// An annotation with the comma-separated names of the listeners for which cert-manager issues no certificate.
const IGNORED_LISTENERS: &str = "cert-manager.io/ignore-tls-listeners";

/// How the annotations of Reflector and of kubernetes-replicator begin.
const REFLECTOR: &str = "reflector.v1.k8s.emberstack.com/reflection-";
const REPLICATOR: &str = "replicator.v1.mittwald.de/replicate-";

/// Annotations that let an operator add keys to a Secret beyond those in its manifest.
const FILLED_IN: [&str; 4] = [
    "reflector.v1.k8s.emberstack.com/reflects",
    "replicator.v1.mittwald.de/replicate-from",
    "secret-generator.v1.mittwald.de/autogenerate",
    "sealedsecrets.bitnami.com/patch",
];

/// The annotation that chooses what mittwald's generator adds. For these values, it needs no list of keys.
const GENERATED_TYPE: (&str, [&str; 2]) =
    ("secret-generator.v1.mittwald.de/type", ["basic-auth", "ssh-keypair"]);

/// The annotation that lets a SealedSecret take over a Secret that exists. It still replaces all keys.
const TAKES_OVER: &str = "sealedsecrets.bitnami.com/managed";

pub(super) fn asks_cert_manager(annotations: &Value) -> bool {
    let is_false = |value: &Value| {
        *value == false || matches!(value.as_str(), Some("" | "0" | "f" | "F" | "false" | "False" | "FALSE"))
    };
    ISSUERS.iter().any(|name| annotations.get(name).is_some())
        || annotations.get(DEFAULT_ISSUER).is_some_and(|value| !is_false(value))
}

/// The names of the listeners of a Gateway or a ListenerSet that cert-manager skips.
pub(super) fn ignored_listeners(object: &Value) -> BTreeSet<&str> {
    let names = word(value_at(object, "/metadata/annotations"), IGNORED_LISTENERS);
    names.into_iter().flat_map(|names| names.split(',')).map(str::trim).collect()
}

/// The Secrets that `annotations` ask an operator to create. `tls` is the TLS section that belongs to these annotations,
/// such as `ingress.tls` for `ingress.annotations` in Helm values.
pub(in crate::scan) fn of_annotations(annotations: &Value, tls: Option<&Value>) -> Vec<Maker> {
    let maker = |name: &str, keys: &[&str]| listing(keys, named(name));
    let mut makers: Vec<_> =
        NAMING.iter().filter_map(|(name, keys)| Some(maker(word(Some(annotations), name)?, keys))).collect();
    if let Some(tls) = tls
        && asks_cert_manager(annotations)
    {
        let blocks = tls.as_array().map_or(std::slice::from_ref(tls), Vec::as_slice);
        makers.extend(blocks.iter().filter_map(|it| Some(maker(word(Some(it), "secretName")?, &TLS_KEYS))));
    }
    makers
}

/// Updates the predicted Secrets in `makers` according to their annotations. An annotation can ask an operator to copy a
/// Secret to other namespaces, or to add keys to it. `pointers` are the JSON pointers to those annotations in `object`.
pub(super) fn apply(object: &Value, pointers: &[&str], mut makers: Vec<Maker>) -> Vec<Maker> {
    let own = object.pointer("/metadata/annotations");
    let template = word(own, "cert-manager.io/secret-template");
    let template: Option<Value> = template.and_then(|text| serde_json::from_str(text).ok());
    let maps = pointers.iter().filter_map(|pointer| object.pointer(pointer));
    let maps: Vec<_> =
        maps.chain(template.as_ref().and_then(|template| template.get("annotations"))).collect();
    let has_any = |names: &[&str]| {
        maps.iter()
            .flat_map(|map| names.iter().filter_map(|name| map.get(name)))
            .any(|value| value != "false")
    };

    let (name, types) = GENERATED_TYPE;
    let is_generated =
        |pointer: &&str| word(object.pointer(pointer), name).is_some_and(|it| types.contains(&it));
    let is_filled_in = has_any(&FILLED_IN) || pointers.iter().any(is_generated);

    // On a plain Secret, the annotation announces a SealedSecret with other keys.
    let is_taken_over = has_any(&[TAKES_OVER]) && word(Some(object), "kind") == Some("Secret");
    if is_filled_in || is_taken_over {
        for maker in &mut makers {
            maker.listed_keys.extend(maker.keys.take().into_iter().flatten());
            maker.is_filled_in = true;
        }
    }
    if is_filled_in || has_any(&[TAKES_OVER]) {
        for maker in makers.iter_mut().filter(|maker| maker.role == Role::Owns) {
            maker.role = Role::Creates;
        }
    }

    if let Some(audience) = audience_of_copies(&maps) {
        let copy = |maker: &Maker| Maker {
            reach: Reach::OtherNamespaces,
            namespace: maker.namespace.clone(),
            audience: audience.clone(),
            type_: maker.type_.clone(),
            issuer: maker.issuer.clone(),
            listed_keys: maker.known_keys().clone(),
            ..named(&maker.secret)
        };
        makers.extend(makers.iter().map(copy).collect::<Vec<_>>());
    }
    makers
}

/// The namespaces to which Reflector, kubernetes-replicator or kubed copies a Secret with the annotations in `maps`.
fn audience_of_copies(maps: &[&Value]) -> Option<Audience> {
    let get = |name: &str| {
        let value = maps.iter().find_map(|map| map.get(name)).filter(|value| *value != "false");
        value.map(|value| value.as_str().unwrap_or_default())
    };
    let of_reflector = |step: &str| {
        let listed = get(&format!("{REFLECTOR}{step}-namespaces")).filter(|list| !list.is_empty());
        let selected = get(&format!("{REFLECTOR}{step}-namespaces-selector")).map(|_| Audience::selected());
        listed.map(Audience::of_list).into_iter().chain(selected).reduce(Audience::or).unwrap_or_default()
    };
    let of_selector = |selector: &str| if selector.is_empty() { Audience::All } else { Audience::selected() };

    let audiences = [
        get(&format!("{REFLECTOR}auto-enabled")).map(|_| of_reflector("allowed").and(of_reflector("auto"))),
        get(&format!("{REPLICATOR}to")).map(Audience::of_list),
        get(&format!("{REPLICATOR}to-matching")).map(of_selector),
        get("kubed.appscode.com/sync").map(of_selector),
    ];
    audiences.into_iter().flatten().reduce(Audience::or)
}
