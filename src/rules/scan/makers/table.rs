//! The kinds that make Secrets. A new maker is one row.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Maker, Reach};
use crate::api::postgresql_tenant::effective::EffectiveTenant;
use crate::api::{names, raw};
use crate::rules::facts::{ExternalSecretFacts, SecretFacts, produced_keys};
use crate::rules::scan::{ObjectRef, items_at, keys_at, word, word_at};

/// Gives the Secrets that an object of this name makes.
type Read = fn(&Value, &str) -> Vec<Maker>;

/// API group, kind, and how an object of that kind is read.
const TABLE: &[(&str, &str, Read)] = &[
    ("", "Secret", secret),
    ("bitnami.com", "SealedSecret", sealed_secret),
    ("external-secrets.io", "ExternalSecret", external_secret),
    ("external-secrets.io", "ClusterExternalSecret", cluster_external_secret),
    ("cert-manager.io", "Certificate", certificate),
    (names::DATABASE_GROUP, "PostgreSQLTenant", tenant),
    ("networking.k8s.io", "Ingress", annotated_for_cert_manager),
    ("gateway.networking.k8s.io", "Gateway", annotated_for_cert_manager),
    ("", "Service", annotated_for_openshift),
    ("postgresql.cnpg.io", "Cluster", cloud_native_pg),
    ("onepassword.com", "OnePasswordItem", |_, name| vec![named(name)]),
    ("secrets.hashicorp.com", "VaultStaticSecret", vault_secret),
    ("secrets.hashicorp.com", "VaultDynamicSecret", vault_secret),
    ("secrets.hashicorp.com", "VaultPKISecret", vault_secret),
    ("secrets-store.csi.x-k8s.io", "SecretProviderClass", secret_provider_class),
];

/// Annotations that ask Reflector, kubernetes-replicator or kubed to copy a Secret to other namespaces.
const COPIED: [&str; 4] = [
    "reflector.v1.k8s.emberstack.com/reflection-auto-enabled",
    "replicator.v1.mittwald.de/replicate-to",
    "replicator.v1.mittwald.de/replicate-to-matching",
    "kubed.appscode.com/sync",
];

/// Annotations with which a Secret gets keys that its manifest does not list.
const FILLED_IN: [&str; 4] = [
    "reflector.v1.k8s.emberstack.com/reflects",
    "replicator.v1.mittwald.de/replicate-from",
    "secret-generator.v1.mittwald.de/autogenerate",
    "sealedsecrets.bitnami.com/patch",
];

/// Where the makers have the annotations of their Secret.
const ANNOTATIONS: [&str; 4] = [
    "/metadata/annotations",
    "/spec/template/metadata/annotations",
    "/spec/target/template/metadata/annotations",
    "/spec/secretTemplate/annotations",
];

/// The Secrets that an object makes, and their copies.
pub(super) fn read(object: &Value, reference: &ObjectRef) -> Vec<Maker> {
    let row = TABLE.iter().find(|(group, kind, _)| *kind == reference.kind && *group == reference.group());
    let Some((_, _, read)) = row else { return Vec::new() };
    let mut makers = read(object, &reference.name);
    let has_any = |annotations: &[&str]| {
        let maps = ANNOTATIONS.iter().filter_map(|pointer| object.pointer(pointer));
        let mut values = maps.flat_map(|map| annotations.iter().filter_map(|name| map.get(name)));
        values.any(|value| value != "false")
    };
    if has_any(&FILLED_IN) {
        for maker in &mut makers {
            maker.keys = None;
        }
    }
    if has_any(&COPIED) {
        let copy = |maker: &Maker| Maker { reach: Reach::OtherNamespaces, ..named(&maker.secret) };
        makers.extend(makers.iter().map(copy).collect::<Vec<_>>());
    }
    makers
}

/// A Secret of which only the name is known.
fn named(secret: &str) -> Maker {
    Maker { secret: secret.to_owned(), ..Maker::default() }
}

fn byproduct(secret: &str) -> Maker {
    Maker { is_byproduct: true, ..named(secret) }
}

fn type_at(object: &Value, pointer: &str) -> String {
    word_at(object, pointer).unwrap_or(SecretFacts::DEFAULT_TYPE).to_owned()
}

/// SOPS leaves the keys in the clear. An empty Secret is a placeholder, which a controller fills.
fn secret(object: &Value, name: &str) -> Vec<Maker> {
    let keys: BTreeSet<_> = keys_at(object, "/data").chain(keys_at(object, "/stringData")).cloned().collect();
    let type_ = type_at(object, "/type");
    let is_filled_later = keys.is_empty() || type_ == "kubernetes.io/service-account-token";
    // SOPS may have encrypted the type too.
    let type_ = Some(type_).filter(|type_| !type_.starts_with("ENC["));
    vec![Maker { keys: (!is_filled_later).then_some(keys), type_, ..named(name) }]
}

fn sealed_secret(object: &Value, name: &str) -> Vec<Maker> {
    let keys = sealed_keys(object);
    let type_ = keys.as_ref().map(|_| type_at(object, "/spec/template/type"));
    vec![Maker { keys, type_, ..named(name) }]
}

/// The keys that a SealedSecret will give its Secret; none for the old form, which seals the Secret whole.
pub fn sealed_keys(object: &Value) -> Option<BTreeSet<String>> {
    let is_whole = raw::field(Some(raw::object(Some(object), "spec")?), "data").is_some();
    let keys = keys_at(object, "/spec/encryptedData").chain(keys_at(object, "/spec/template/data"));
    (!is_whole).then(|| keys.cloned().collect())
}

fn external_secret(object: &Value, name: &str) -> Vec<Maker> {
    let facts = ExternalSecretFacts::of_object(object);
    let policy = facts.creation_policy.as_deref();
    if facts.target_manifest || policy == Some("None") {
        return Vec::new();
    }
    let secret = facts.target_name.as_deref().unwrap_or(name);
    let creates = matches!(policy, None | Some("Owner" | "Orphan"));
    let type_ = creates.then(|| type_at(object, "/spec/target/template/type"));
    vec![Maker { keys: produced_keys(object, secret), type_, ..named(secret) }]
}

fn cluster_external_secret(object: &Value, name: &str) -> Vec<Maker> {
    let names = ["/spec/externalSecretSpec/target/name", "/spec/externalSecretName"];
    let secret = names.iter().find_map(|pointer| word_at(object, pointer)).unwrap_or(name);
    vec![Maker { reach: Reach::Cluster, ..named(secret) }]
}

fn certificate(object: &Value, _: &str) -> Vec<Maker> {
    // Not every issuer gives a ca.crt.
    let mut keys = BTreeSet::from(["tls.crt", "tls.key", "ca.crt"].map(str::to_owned));
    for (store, ending) in [("jks", "jks"), ("pkcs12", "p12")] {
        if object.pointer(&format!("/spec/keystores/{store}/create")) == Some(&Value::Bool(true)) {
            keys.extend([format!("keystore.{ending}"), format!("truststore.{ending}")]);
        }
    }
    for format in items_at(object, "/spec/additionalOutputFormats") {
        keys.extend(match word(Some(format), "type") {
            Some("DER") => Some("key.der".to_owned()),
            Some("CombinedPEM") => Some("tls-combined.pem".to_owned()),
            _ => None,
        });
    }
    let secret = word_at(object, "/spec/secretName").unwrap_or_default();
    vec![Maker { keys: Some(keys), type_: Some("kubernetes.io/tls".to_owned()), ..named(secret) }]
}

fn tenant(object: &Value, _: &str) -> Vec<Maker> {
    let tenant = EffectiveTenant::of_object(object);
    // A Tenant that asks for an existing Database learns its Instance from there.
    let is_named = tenant.declared_secret_name.is_some() || tenant.instance().is_some();
    let secret = tenant.secret_name(tenant.instance().unwrap_or("*")).unwrap_or_default();
    let reach = if is_named { Reach::Namespace } else { Reach::Pattern };
    vec![Maker { reach, keys: Some(tenant.secret_keys().map(str::to_owned).collect()), ..named(&secret) }]
}

fn annotated_for_cert_manager(object: &Value, _: &str) -> Vec<Maker> {
    let issuers = ["cert-manager.io/issuer", "cert-manager.io/cluster-issuer", "kubernetes.io/tls-acme"];
    if !keys_at(object, "/metadata/annotations").any(|key| issuers.contains(&key.as_str())) {
        return Vec::new();
    }
    let own = word_at(object, "/metadata/namespace");
    let local = tls_secrets(object).filter(|(namespace, _)| namespace.is_none() || *namespace == own);
    let names: BTreeSet<&str> = local.map(|(_, name)| name).collect();
    names.into_iter().map(named).collect()
}

/// The TLS Secrets of an Ingress or a Gateway, each with its namespace if that is written.
pub fn tls_secrets(object: &Value) -> impl Iterator<Item = (Option<&str>, &str)> {
    // Contour and others take `namespace/name`.
    let of_ingress = items_at(object, "/spec/tls").filter_map(|tls| word(Some(tls), "secretName"));
    let of_ingress = of_ingress
        .map(|name| name.split_once('/').map_or((None, name), |(namespace, name)| (Some(namespace), name)));
    let references = items_at(object, "/spec/listeners").flat_map(|it| items_at(it, "/tls/certificateRefs"));
    let of_gateway = references.map(Some).filter_map(|reference| {
        let is_secret = word(reference, "kind").is_none_or(|kind| kind == "Secret");
        Some((word(reference, "namespace"), word(reference, "name").filter(|_| is_secret)?))
    });
    of_ingress.chain(of_gateway)
}

fn annotated_for_openshift(object: &Value, _: &str) -> Vec<Maker> {
    let annotations = object.pointer("/metadata/annotations");
    let name = |stage| word(annotations, &format!("service.{stage}.openshift.io/serving-cert-secret-name"));
    name("beta").or_else(|| name("alpha")).map(named).into_iter().collect()
}

fn cloud_native_pg(_: &Value, name: &str) -> Vec<Maker> {
    let suffixes = ["app", "superuser", "ca", "server", "replication"];
    suffixes.iter().map(|suffix| byproduct(&format!("{name}-{suffix}"))).collect()
}

fn vault_secret(object: &Value, _: &str) -> Vec<Maker> {
    word_at(object, "/spec/destination/name").map(named).into_iter().collect()
}

fn secret_provider_class(object: &Value, _: &str) -> Vec<Maker> {
    items_at(object, "/spec/secretObjects").filter_map(|it| word(Some(it), "secretName")).map(named).collect()
}
