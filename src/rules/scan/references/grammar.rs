//! The field names and shapes by which any object refers to a Secret.
//!
//! Names are compared in lower case, without `-` and `_`. In a pattern, `*` is any text, and a plural matches too.

use serde_json::{Map, Value};

use crate::api::names::{DATABASE_GROUP, SECRETS_GROUP};
use crate::rules::scan::makers::matches;

/// What the value of a field, or an item of its list, looks like.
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
    /// A map with `name` and `key`, and at most `namespace` and `optional` besides.
    Selector,
    /// A map with `name`, and at most `namespace` besides.
    NameOnly,
    /// A map of any form.
    Map,
}

/// What a match says about the name in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    /// The object writes this Secret.
    Output,
    /// The object reads this Secret.
    Sure,
    /// The name of a Secret, or something else, such as a password.
    Weak,
    /// The name of a Secret or of a ConfigMap.
    SecretOrConfigMap,
}

/// Meaning, shape, and patterns for the field. A pattern `parent>field` also needs that parent.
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
        // VolSync.
        "restic>repository", "kopia>repository",
    ]),
    (Meaning::Weak, Shape::Text, &["*secret", "existingsecret*"]),
];

/// Fields below which nothing is a reference: they describe other objects, or hold values.
#[rustfmt::skip]
const SKIPPED_FIELDS: &[&str] = &[
    "metadata", "status", "sops", "remoteref", "patches", "ignoredifferences", "*labels", "*annotations",
    "stringdata", "encrypteddata", "template>data", "ephemeralcontainers",
];

/// Fields below which a "secret" is an entry of a cloud's store.
pub(super) const OTHER_STORES: &[&str] = &["*keyvault*", "*secretmanager*", "*secretsmanager*"];

/// Fields beside a Secret's name that hold one of its keys.
pub(super) const KEY_FIELDS: &[&str] =
    &["key", "keyname", "valueskey", "userkey", "usernamekey", "passwordkey"];

/// Group and kind of objects that hold values, schemas, or patterns for other objects.
const SKIPPED_KINDS: &[(&str, &str)] = &[
    ("", "Secret"),
    ("", "ConfigMap"),
    ("*", "CustomResourceDefinition"),
    ("*", "ResourceGraphDefinition"),
    ("*", "Template"),
    ("*", "ApplicationSet"),
    ("*", "SecretProviderClass"),
    ("*", "SopsSecret"),
    ("*", "*Report"),
    ("apiextensions.crossplane.io", "Composit*"),
    ("kustomize.config.k8s.io", "*"),
    // These are copies of references, in namespaces that do not have the Secrets.
    ("acme.cert-manager.io", "*"),
    ("operators.coreos.com", "ClusterServiceVersion"),
    ("packages.operators.coreos.com", "*"),
    ("*kyverno.io", "*"),
    ("*gatekeeper.sh", "*"),
    ("policy.open-cluster-management.io", "*"),
    (SECRETS_GROUP, "*"),
    (DATABASE_GROUP, "PostgreSQLTenant"),
];

/// Group and kind of objects whose Secrets are in the namespace of an operator or a gateway, which the object does not name.
const ANY_NAMESPACE: &[(&str, &str)] = &[
    ("*", "Cluster*"),
    ("*", "*Class"),
    ("config.openshift.io", "*"),
    ("networking.istio.io", "*"),
    ("cilium.io", "*"),
    (DATABASE_GROUP, "PostgreSQLInstance"),
];

/// Groups whose other kinds are known to read Secrets from their own namespace. An unknown kind may have no namespace at all,
/// although kustomize has given it one.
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
    /// Patterns for the field with the values.
    pub(super) fields: &'static [&'static str],
    /// JSON pointer to the namespace of the release.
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
            // Most comparisons end at the last letter, which keeps the walk cheap.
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

    /// The first rule for this field whose shape the value has.
    pub(super) fn rule(self, has_shape: impl Fn(Shape) -> bool) -> Option<(Meaning, Shape)> {
        let applies = |shape| match shape {
            Shape::Selector => has_shape(shape) && !self.name.contains("config"),
            _ => has_shape(shape),
        };
        let rule = RULES.iter().find(|(_, shape, fields)| applies(*shape) && self.is_any(fields));
        rule.map(|(meaning, shape, _)| (*meaning, *shape))
    }
}

impl Shape {
    /// Whether a map has this shape.
    pub(super) fn fits(self, map: &Map<String, Value>) -> bool {
        let text = |field| map.get(field).and_then(Value::as_str);
        let says_secret = |field| text(field).is_some_and(|it| it.eq_ignore_ascii_case("secret"));
        let has_only = |fields: &[&str]| map.keys().all(|field| fields.contains(&field.as_str()));
        // Beside `secretName`, `name` is that of a volume or the like.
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

/// A field's name as the patterns spell it.
pub(super) fn normalize(name: &str) -> String {
    let mut name = name.to_ascii_lowercase();
    name.retain(|letter| letter != '-' && letter != '_');
    name
}

/// Whether objects of this kind are not searched for references.
pub(crate) fn is_skipped_kind(group: &str, kind: &str) -> bool {
    is_listed(SKIPPED_KINDS, group, kind)
}

/// Whether the Secrets of this kind may be in any namespace. A kind that is called just `Cluster` is a database or the like.
pub(super) fn reads_any_namespace(group: &str, kind: &str) -> bool {
    kind != "Cluster" && is_listed(ANY_NAMESPACE, group, kind)
}

/// Whether it is known that a reference without a namespace means that of its object.
pub(super) fn reads_own_namespace(group: &str) -> bool {
    OWN_NAMESPACE.iter().any(|groups| matches(groups, group))
}

fn is_listed(kinds: &[(&str, &str)], group: &str, kind: &str) -> bool {
    kinds.iter().any(|(groups, kinds)| matches(kinds, kind) && matches(groups, group))
}
