//! The heuristics that recognize a Secret reference in an object of any kind, by the field's name and the shape of its
//! value.
//!
//! Field names are compared in lower case, with `-` and `_` removed. In a pattern, `*` matches any text. A pattern also
//! matches the plural of a name.

use serde_json::{Map, Value};

use crate::api::names::{DATABASE_GROUP, NAMESPACE, SECRETS_GROUP};
use crate::scan::makers::{matches, rows_of};

/// The structure of a field's value. If the value is a list, this describes each item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// A string.
    Text,
    /// A map with `name`.
    Named,
    /// A map with `name` and `kind: Secret`.
    OfKind,
    /// A map with `name` and `type: Secret`.
    OfType,
    /// A map with `name` and `key`. The only other fields allowed are `namespace` and `optional`.
    Selector,
    /// A map with `name`. The only other field allowed is `namespace`.
    NameOnly,
    /// A map of any form.
    Map,
}

/// How to interpret the name in a field that matches a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    /// The object writes this Secret.
    Output,
    /// The object reads this Secret.
    Sure,
    /// The value may be the name of a Secret, but it may also be something else, such as a password.
    Weak,
    /// The value names either a Secret or a ConfigMap.
    SecretOrConfigMap,
}

/// A rule for recognizing fields that name a Secret: (what the field means, the shape of its value, patterns for its name).
/// A field must have the shape and match one of the patterns. The pattern `a>b` matches a field `b` inside a field `a`.
type Rule = (Meaning, Shape, &'static [&'static str]);

/// The first rule that matches applies.
#[rustfmt::skip]
const RULES: &[Rule] = &[
    (Meaning::Output, Shape::Map, &[
        "write*secret*", "managed*secret*", "destination*secret*", "target*secret*", "output*secret*", "*secrettarget",
        "externalsecrets", "output>secret", "acme>privatekeysecretref", "operatorspec>secrets",
    ]),
    (Meaning::Output, Shape::Text, &[
        "write*secret", "managed*secret", "destination*secret", "target*secret", "output*secret", "*secrettarget",
        "write*secretname", "managed*secretname", "destination*secretname", "target*secretname", "output*secretname",
        "connectionstringsecretname", "output>secret",
    ]),
    (Meaning::Sure, Shape::Named, &[
        "*secret", "*secretref", "*secretsref", "*secretreference", "*secretselector",
        "*secretkey", "*secretkeyref", "*secretkeyreference", "*secretkeyselector",
        "certificaterefs", "credentialrefs", "admincredentialref", "secrettargetref",
    ]),
    (Meaning::Sure, Shape::OfKind, &["*from", "*ref"]),
    (Meaning::Sure, Shape::OfType, &["*"]),
    (Meaning::Sure, Shape::Selector, &[
        "*password", "*token", "*credential", "*username", "*key", "*keyid",
        "*passwordref", "*tokenref", "*credentialref", "*credentialsref", "*usernameref", "*keyref", "*keyidref",
    ]),
    (Meaning::SecretOrConfigMap, Shape::Selector, &["*"]),
    (Meaning::Weak, Shape::NameOnly, &[
        "*password", "*token", "*credential", "*username", "*key", "*keyid", "*certificate",
        "*passwordref", "*tokenref", "*credentialref", "*credentialsref", "*usernameref", "*keyref", "*keyidref",
    ]),
    (Meaning::Sure, Shape::Text, &[
        "*secretname", "*secretref", "*pullsecret", "existing*secret", "env*secret", "extraenv*secret",
        "*credentialname", "*credentialsname",
        // In VolSync, `repository` is the name of a Secret.
        "restic>repository", "kopia>repository",
    ]),
    (Meaning::Weak, Shape::Text, &["*secret", "existingsecret*"]),
];

/// The string fields that [`RULES`] would misread: (API group, patterns for the field, what it means). `None` says that the
/// field does not name a Secret.
#[rustfmt::skip]
const EXCEPTIONS: &[(&str, &[&str], Option<Meaning>)] = &[
    // These name an ExternalSecret and a PushSecret.
    ("external-secrets.io", &["spec>externalsecretname", "spec>pushsecretname"], None),
    // This is only the prefix of a name.
    ("mongodbcommunity.mongodb.com", &["users>scramcredentialssecretname"], None),
    // These name an entry in Infisical.
    ("secrets.infisical.com", &["secretsscope>secretname", "dynamicsecret>secretname"], None),
    (
        "k8s.mariadb.com",
        &["connection>secretname", "primaryconnection>secretname", "secondaryconnection>secretname"],
        Some(Meaning::Output),
    ),
    ("pgv2.percona.com", &["users>secretname"], Some(Meaning::Output)),
    ("grafana.integreatly.org", &["tokens>secretname"], Some(Meaning::Output)),
];

/// Fields that are not searched for references, because they describe other objects or hold plain data.
#[rustfmt::skip]
const SKIPPED_FIELDS: &[&str] = &[
    "metadata", "status", "sops", "remoteref", "patches", "ignoredifferences", "*labels", "*annotations",
    "stringdata", "encrypteddata", "template>data", "ephemeralcontainers",
];

/// Inside these fields, a "secret" is an entry in a cloud provider's secret store, not a Kubernetes Secret.
pub(super) const OTHER_STORES: &[&str] = &["*keyvault*", "*secretmanager*", "*secretsmanager*"];

/// Fields that name a key of the Secret when they appear next to the Secret's name.
pub(super) const KEY_FIELDS: &[&str] =
    &["key", "keyname", "valueskey", "userkey", "usernamekey", "passwordkey"];

/// The groups and kinds that are not searched for references, because they hold data, schemas or templates for other
/// objects. The table of makers names further ones.
const SKIPPED_KINDS: &[(&str, &str)] = &[
    ("", "ConfigMap"),
    ("*", "CustomResourceDefinition"),
    ("*", "ResourceGraphDefinition"),
    ("*", "Template"),
    ("*", "ApplicationSet"),
    ("*", "*Report"),
    ("apiextensions.crossplane.io", "Composit*"),
    ("kustomize.config.k8s.io", "*"),
    // The next three kinds copy other objects' Secret references into namespaces where those Secrets do not exist.
    ("acme.cert-manager.io", "*"),
    ("operators.coreos.com", "ClusterServiceVersion"),
    ("packages.operators.coreos.com", "*"),
    ("*kyverno.io", "*"),
    ("*gatekeeper.sh", "*"),
    ("policy.open-cluster-management.io", "*"),
    (SECRETS_GROUP, "*"),
];

/// The (group, kind) patterns of objects whose Secrets may be in any namespace. For example, the Secret may be in the
/// operator's namespace, which the manifest does not show.
const ANY_NAMESPACE: &[(&str, &str)] = &[
    ("*", "Cluster*"),
    ("*", "*Class"),
    ("config.openshift.io", "*"),
    ("networking.istio.io", "*"),
    ("cilium.io", "*"),
    (DATABASE_GROUP, "PostgreSQLInstance"),
];

/// Where an operator reads Secrets by default.
pub(in crate::scan) struct UsualNamespace {
    pub(in crate::scan) pattern: &'static str,
    /// Whether it reads one namespace for all objects, and many installations choose another.
    pub(in crate::scan) is_often_changed: bool,
}

/// API groups whose objects read Secrets from their own namespace. The kinds in `ANY_NAMESPACE` are exceptions.
///
/// For other groups, `metadata.namespace` proves nothing: kustomize also adds it to cluster-scoped custom resources.
const OWN_NAMESPACE: &[&str] = &[
    "",
    "*.fluxcd.io",
    "cert-manager.io",
    "external-secrets.io",
    "monitoring.coreos.com",
    "postgresql.cnpg.io",
];

/// Where a kind holds the values of a Helm chart.
pub(super) struct HelmValues {
    pub(super) kind: &'static str,
    /// Patterns that match the field that holds the Helm values.
    pub(super) fields: &'static [&'static str],
    /// JSON pointer to the namespace that the Helm chart is installed in.
    pub(super) namespace: &'static str,
}

pub(super) const HELM_VALUES: &[HelmValues] = &[
    HelmValues { kind: "HelmRelease", fields: &["spec>values"], namespace: "/spec/targetNamespace" },
    HelmValues {
        kind: "Application",
        fields: &["helm>values", "helm>valuesobject"],
        namespace: "/spec/destination/namespace",
    },
    HelmValues { kind: "HelmChartInflationGenerator", fields: &["valuesinline"], namespace: "/namespace" },
    HelmValues { kind: "HelmValues", fields: &["values"], namespace: "/metadata/namespace" },
];

/// The normalized names of a field and of its parent.
#[derive(Clone, Copy)]
pub(super) struct Field<'a> {
    pub(super) parent: &'a str,
    pub(super) name: &'a str,
}

impl Field<'_> {
    pub(super) fn is_any(self, patterns: &[&str]) -> bool {
        let is_like = |pattern: &str, name: &str| {
            // Compare the last letter first. That rules out most patterns cheaply, and this runs for every field of every
            // object.
            let last = pattern.as_bytes().last();
            (last == Some(&b'*') || last == name.as_bytes().last())
                && match pattern.split_once('>') {
                    Some((parent, pattern)) => parent == self.parent && pattern == name,
                    None => matches(pattern, name),
                }
        };
        let singular = self.name.strip_suffix('s');
        patterns.iter().any(|it| is_like(it, self.name) || singular.is_some_and(|name| is_like(it, name)))
    }

    pub(super) fn is_skipped(self) -> bool {
        self.is_any(SKIPPED_FIELDS)
    }

    /// Finds the first rule that matches both this field's name and, according to `has_shape`, its value.
    pub(super) fn rule(self, has_shape: impl Fn(Shape) -> bool) -> Option<(Meaning, Shape)> {
        let applies = |shape| has_shape(shape) && !(shape == Shape::Selector && self.name.contains("config"));
        let rule = RULES.iter().find(|(_, shape, fields)| applies(*shape) && self.is_any(fields));
        rule.map(|(meaning, shape, _)| (*meaning, *shape))
    }

    /// What this field means if it is a string in an object of `group`. `None` if it does not name a Secret.
    pub(super) fn meaning_of_text(self, group: &str) -> Option<Meaning> {
        let (usual, _) = self.rule(|shape| shape == Shape::Text)?;
        let exception = EXCEPTIONS.iter().find(|(of, fields, _)| *of == group && self.is_any(fields));
        exception.map_or(Some(usual), |(.., meaning)| *meaning)
    }
}

impl Shape {
    /// Whether a map has this shape.
    pub(super) fn fits(self, map: &Map<String, Value>) -> bool {
        let text = |field| map.get(field).and_then(Value::as_str);
        let says_secret = |field| text(field).is_some_and(|it| it.eq_ignore_ascii_case("secret"));
        let has_only = |fields: &[&str]| map.keys().all(|field| fields.contains(&field.as_str()));
        // If the map also has `secretName`, then `name` names something else, such as a volume.
        let is_named = || {
            text("name").is_some()
                && (text("kind").is_none() || says_secret("kind"))
                && !["value", "external", "secretName"].iter().any(|field| map.contains_key(*field))
        };

        match self {
            Self::Text => false,
            Self::Map => true,
            Self::Named => is_named(),
            Self::OfKind => says_secret("kind") && is_named(),
            Self::OfType => says_secret("type") && is_named(),
            Self::Selector => {
                has_only(&["name", "key", "namespace", "optional"]) && text("key").is_some() && is_named()
            }
            Self::NameOnly => has_only(&["name", "namespace"]) && is_named(),
        }
    }
}

/// Normalizes a field name for matching: lower case, with `-` and `_` removed.
pub(super) fn normalize(name: &str) -> String {
    let mut name = name.to_ascii_lowercase();
    name.retain(|letter| letter != '-' && letter != '_');
    name
}

/// Whether objects of this kind are not searched for references.
pub(crate) fn is_skipped_kind(group: &str, kind: &str) -> bool {
    is_listed(SKIPPED_KINDS, group, kind)
        || rows_of(kind).filter_map(|row| row.skipped_in).any(|groups| matches(groups, group))
}

/// Whether this kind may read its Secrets from any namespace. The kind `Cluster` itself is excluded from the `Cluster*`
/// pattern, because it is usually a namespaced database cluster.
pub(super) fn reads_any_namespace(group: &str, kind: &str) -> bool {
    kind != "Cluster" && is_listed(ANY_NAMESPACE, group, kind)
}

/// The usual namespace for some of the API groups in `ANY_NAMESPACE`.
pub(in crate::scan) fn usual_namespace(group: &str) -> Option<UsualNamespace> {
    let (pattern, is_often_changed) = match group {
        "cert-manager.io" => ("cert-manager", true),
        "config.openshift.io" => ("openshift-config", false),
        "networking.istio.io" => ("istio-*", false),
        DATABASE_GROUP => (NAMESPACE, false),
        _ => return None,
    };
    Some(UsualNamespace { pattern, is_often_changed })
}

/// Whether objects in this API group are known to look for a Secret in their own namespace by default.
pub(super) fn reads_own_namespace(group: &str) -> bool {
    OWN_NAMESPACE.iter().any(|groups| matches(groups, group))
}

fn is_listed(kinds: &[(&str, &str)], group: &str, kind: &str) -> bool {
    kinds.iter().any(|(groups, kinds)| matches(kinds, kind) && matches(groups, group))
}
