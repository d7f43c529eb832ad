//! The table of kinds that are known to create Secrets. To support another kind, add a row.

use std::collections::BTreeSet;

use serde_json::Value;

use self::Purpose::{Other, Secret, Service};
use super::{Maker, annotations, predict};
use crate::api::names::DATABASE_GROUP;
use crate::scan::{ObjectRef, word_at};

type Predict = fn(&Value, &str) -> Vec<Maker>;
type Texts = &'static [&'static str];

/// What is known about one kind that creates Secrets.
#[derive(Clone, Copy)]
pub(crate) struct MakerKind {
    pub(crate) group: &'static str,
    /// A chart often makes a Secret only if the cluster has one of these API versions.
    pub(crate) versions: Texts,
    pub(crate) kind: &'static str,
    /// Returns the Secrets that an object creates, given the object and its name.
    predict: Predict,
    /// JSON pointers to the annotations that the Secrets get.
    annotations: Texts,
    pub(crate) purpose: Purpose,
    /// The paths at which an object lists its keys: in a map, or in the `secretKey` of each item of a list.
    pub(crate) key_lists: &'static [Texts],
    /// Whether a Secret gains a key only if its listed keys change. Otherwise any edit may add one, such as of a vault's path.
    pub(crate) has_fixed_keys: bool,
    /// A pattern for the API groups in which this kind is not searched for references, because it holds data or templates.
    pub(crate) skipped_in: Option<&'static str>,
    /// `covenant status` looks for the maker of a contract's Secret only among the kinds that have advice.
    pub(crate) advice: Option<Advice>,
}

/// What to do about a Secret that does not exist, or whose keys break a contract.
#[derive(Clone, Copy)]
pub(crate) struct Advice {
    pub(crate) missing: &'static str,
    pub(crate) invalid: &'static str,
}

/// What the objects of a kind exist for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Only to write a Secret, so that a failure in the status is about that Secret.
    Secret,
    /// To provide something that comes with Secrets. A database cluster, for example, also fails for other causes.
    Service,
    /// For something else. Most such objects make no Secret.
    Other,
}

#[rustfmt::skip]
const fn row(group: &'static str, versions: Texts, kind: &'static str, predict: Predict, purpose: Purpose) -> MakerKind {
    MakerKind { group, versions, kind, predict, purpose,
        annotations: &[], key_lists: &[], has_fixed_keys: false, skipped_in: None, advice: None }
}

/// The JSON pointer to an object's own annotations, for kinds that pass them on to their Secret.
const OWN: Texts = &["/metadata/annotations"];
const TEMPLATE: Texts = &["/spec/template/metadata/annotations"];
const STRIMZI: Texts = &["/spec/template/secret/metadata/annotations"];
const VAULT: MakerKind = MakerKind {
    annotations: &["/spec/destination/annotations"],
    ..row("secrets.hashicorp.com", &["v1beta1"], "VaultStaticSecret", predict::vault_destination, Secret)
};
const GATEWAY: MakerKind = MakerKind {
    has_fixed_keys: true,
    ..row("gateway.networking.k8s.io", &["v1"], "Gateway", predict::annotated_for_cert_manager, Other)
};

#[rustfmt::skip]
pub(crate) const TABLE: &[MakerKind] = &[
    MakerKind { annotations: OWN, key_lists: &[&["stringData"], &["data"]], skipped_in: Some(""),
        ..row("", &[], "Secret", predict::secret, Secret) },
    MakerKind { annotations: TEMPLATE, key_lists: &[&["spec", "encryptedData"]],
        advice: Some(Advice { missing: "a SealedSecret should create this Secret; check its status to see why it has not",
            invalid: "a SealedSecret makes this Secret; seal it again, or correct the contract's rules" }),
        ..row("bitnami.com", &["v1alpha1"], "SealedSecret", predict::sealed_secret, Secret) },
    MakerKind { annotations: &["/spec/target/template/metadata/annotations"],
        key_lists: &[&["spec", "target", "template", "data"], &["spec", "data"]],
        advice: Some(Advice { missing: "an ExternalSecret should create this Secret; check its status to see why it has not",
            invalid: "an ExternalSecret makes this Secret; correct the ExternalSecret, its source, or the contract's rules" }),
        ..row("external-secrets.io", &["v1", "v1beta1"], "ExternalSecret", predict::external_secret, Secret) },
    row("external-secrets.io", &["v1", "v1beta1"], "ClusterExternalSecret", predict::cluster_external_secret, Secret),
    MakerKind { annotations: TEMPLATE, ..row("kubernetes-client.io", &["v1"], "ExternalSecret", predict::own_name, Secret) },
    MakerKind { annotations: &["/spec/secretTemplate/annotations"],
        advice: Some(Advice { missing: "a Certificate should create this Secret; check its status to see why it has not",
            invalid: "a Certificate makes this Secret; correct the Certificate, its issuer, or the contract's rules" }),
        ..row("cert-manager.io", &["v1"], "Certificate", predict::certificate, Secret) },
    MakerKind { annotations: &["/spec/delivery/annotations"], skipped_in: Some(DATABASE_GROUP),
        ..row(DATABASE_GROUP, &["v1alpha1"], "PostgreSQLTenant", predict::tenant, Service) },
    MakerKind { group: "networking.k8s.io", kind: "Ingress", ..GATEWAY },
    GATEWAY,
    MakerKind { kind: "ListenerSet", ..GATEWAY },
    MakerKind { annotations: &["/spec/inheritedMetadata/annotations"], has_fixed_keys: true,
        ..row("postgresql.cnpg.io", &["v1"], "Cluster", predict::cloud_native_pg, Service) },
    row("postgresql.cnpg.io", &["v1"], "DatabaseRole", predict::database_role, Service),
    MakerKind { annotations: &["/spec/metadata/annotations"],
        ..row("postgres-operator.crunchydata.com", &["v1", "v1beta1"], "PostgresCluster", predict::crunchy, Service) },
    MakerKind { annotations: OWN, has_fixed_keys: true, ..row("acid.zalan.do", &["v1"], "postgresql", predict::zalando, Service) },
    MakerKind { annotations: OWN, ..row("onepassword.com", &["v1"], "OnePasswordItem", predict::one_password_item, Secret) },
    row("secrets.infisical.com", &["v1beta1"], "InfisicalStaticSecret", predict::infisical_targets, Secret),
    VAULT,
    MakerKind { kind: "VaultDynamicSecret", ..VAULT },
    MakerKind { kind: "VaultPKISecret", ..VAULT },
    MakerKind { kind: "HCPVaultSecretsApp", ..VAULT },
    MakerKind { annotations: OWN, ..row("ricoberger.de", &["v1alpha1"], "VaultSecret", predict::vault_secret, Secret) },
    MakerKind { has_fixed_keys: true, skipped_in: Some("*"),
        ..row("secrets-store.csi.x-k8s.io", &["v1"], "SecretProviderClass", predict::secret_provider_class, Service) },
    MakerKind { skipped_in: Some("*"), ..row("isindir.github.com", &["v1alpha3"], "SopsSecret", predict::sops_secret, Secret) },
    MakerKind { annotations: STRIMZI, ..row("access.strimzi.io", &["v1alpha1"], "KafkaAccess", predict::kafka_access, Service) },
    MakerKind { annotations: STRIMZI, ..row("kafka.strimzi.io", &["v1", "v1beta2"], "KafkaUser", predict::own_byproduct, Service) },
    MakerKind { annotations: &["/spec/kafka/template/clusterCaCert/metadata/annotations"],
        ..row("kafka.strimzi.io", &["v1", "v1beta2"], "Kafka", predict::kafka, Service) },
    row("talos.dev", &["v1alpha1"], "ServiceAccount", predict::own_name, Other),
    row("objectbucket.io", &["v1alpha1"], "ObjectBucketClaim", predict::own_byproduct, Service),
];

/// Lists the APIs of the kinds in the table, both as `GROUP/VERSION` and as `GROUP/VERSION/KIND`.
pub(crate) fn api_versions() -> Vec<String> {
    let mut all = BTreeSet::new();
    for MakerKind { group, versions, kind, .. } in TABLE {
        all.extend(versions.iter().flat_map(|it| [format!("{group}/{it}"), format!("{group}/{it}/{kind}")]));
    }
    all.into_iter().collect()
}

/// The rows of a kind, whatever their API group.
pub(crate) fn rows_of(kind: &str) -> impl Iterator<Item = &'static MakerKind> {
    TABLE.iter().filter(move |row| row.kind == kind)
}

/// Whether this kind is in the table of kinds that create Secrets.
pub(crate) fn has_row(group: &str, kind: &str) -> bool {
    rows_of(kind).any(|row| row.group == group)
}

/// Whether objects of this kind exist to create a Secret, whatever their API group.
pub(crate) fn is_maker_kind(kind: &str) -> bool {
    rows_of(kind).any(|row| row.purpose != Other)
}

/// The resource name of a kind in the table.
pub(crate) fn plural(kind: &str) -> String {
    let ending = if kind.ends_with('s') { "es" } else { "s" };
    kind.to_lowercase() + ending
}

/// The Secrets that an object creates, including copies in other namespaces. Empty if its kind is not in the table.
pub(super) fn read(object: &Value, reference: &ObjectRef) -> Vec<Maker> {
    let row = rows_of(&reference.kind).find(|row| row.group == reference.group());
    let Some(row) = row else { return Vec::new() };
    let mut makers = (row.predict)(object, &reference.name);
    for issuer in makers.iter_mut().filter_map(|maker| maker.issuer.as_mut()) {
        if word_at(object, "/spec/issuerRef/kind") != Some("ClusterIssuer") {
            issuer.namespace.clone_from(&reference.namespace);
        }
    }
    // An ExternalSecret passes on its own annotations, but only if it has no template.
    let passes_own = (reference.group(), reference.kind.as_str())
        == ("external-secrets.io", "ExternalSecret")
        && object.pointer("/spec/target/template").is_none_or(Value::is_null);
    annotations::apply(object, if passes_own { OWN } else { row.annotations }, makers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_group_has_its_versions() {
        for row in TABLE.iter().filter(|row| !row.group.is_empty()) {
            assert!(!row.versions.is_empty(), "{}", row.group);
        }
    }
}
