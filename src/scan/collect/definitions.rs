//! Remembers enough of each manifest to compare it with another definition of the same object, in the input or the cluster.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::Value;

use crate::rules::facts::ExternalSecretFacts;
use crate::rules::plausibility::is_sops_ciphertext;
use crate::scan::makers::{Maker, Makers, has_row};
use crate::scan::pointer::value_at;
use crate::scan::{Identity, ObjectRef, SecretName, is_true, items_at, template, word_at};

#[derive(Debug, Default)]
pub(crate) struct Definitions {
    /// The objects in the scanned manifests. They take precedence over their versions in the cluster.
    objects: BTreeSet<Identity>,
    /// For each maker, the [`fingerprints`] of its spec.
    specs: HashMap<Identity, HashSet<u64>>,
    /// For each ExternalSecret, those of its spec without `data`, and those of each entry there.
    spec_parts: HashMap<Identity, (HashSet<u64>, Vec<HashSet<u64>>)>,
    /// For each maker, a hash of the fields that determine its Secret.
    pub(crate) digests: HashMap<Identity, u64>,
    pub(crate) redefinitions: Vec<Redefinition>,
    /// The keys without a value, for the Secret manifests that have any. Indexed by `ObjectRef::id`.
    pub(crate) null_keys: HashMap<usize, Vec<String>>,
    /// The keys that each ExternalSecret fetches but does not write to its Secret, because its template omits them. Indexed
    /// by `ObjectRef::id`.
    pub(crate) replaced_keys: HashMap<usize, BTreeSet<String>>,
    /// The ExternalSecrets that keep generating new passwords, by `ObjectRef::id`.
    pub(crate) password_generators: HashMap<usize, Regeneration>,
    /// The ExternalSecrets that write their Secret only once, by `ObjectRef::id`.
    pub(crate) single_syncs: HashSet<usize>,
}

/// When an ExternalSecret takes a new password from its generator.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Regeneration {
    AtRefresh,
    /// Any edit of the ExternalSecret counts, even that of a label or an annotation.
    AtEdit,
}

/// A maker's manifest that replaces an earlier one with other content.
#[derive(Debug)]
pub(crate) struct Redefinition {
    pub(crate) earlier: ObjectRef,
    pub(crate) later: ObjectRef,
    /// The Secret of the earlier definition.
    pub(crate) secret: SecretName,
    /// Whether that leaves the Secret without a maker.
    pub(crate) loses_secret: bool,
}

impl Definitions {
    /// Records a manifest. `makers` already has its Secrets, in place of `replaced`.
    pub(super) fn add(
        &mut self,
        object: &Value,
        reference: &ObjectRef,
        makers: &Makers,
        replaced: Option<&Maker>,
    ) {
        self.objects.insert(reference.identity());
        if !has_row(reference.group(), &reference.kind) || makers.of_object(reference).is_empty() {
            return;
        }

        let null_keys = null_keys(object);
        if !null_keys.is_empty() {
            self.null_keys.insert(reference.id, null_keys);
        }
        if reference.is_external_secret() {
            let single_sync = ExternalSecretFacts::of_object(object).single_sync_setting();
            self.single_syncs.extend(single_sync.map(|_| reference.id));

            let mut rest = object.get("spec").cloned().unwrap_or_default();
            rest.as_object_mut().and_then(|rest| rest.remove("data"));
            let entries = items_at(object, "/spec/data").map(|entry| fingerprints(Some(entry))).collect();
            self.spec_parts.insert(reference.identity(), (fingerprints(Some(&rest)), entries));
        }
        self.specs.insert(reference.identity(), fingerprints(object.get("spec")));

        let mut hasher = DefaultHasher::new();
        ["spec", "data", "stringData", "type"].map(|field| object.get(field)).hash(&mut hasher);
        let before = self.digests.insert(reference.identity(), hasher.finish());
        if let Some(earlier) = replaced
            && before != Some(hasher.finish())
        {
            let secret = earlier.target();
            self.redefinitions.push(Redefinition {
                earlier: earlier.object.clone(),
                later: reference.clone(),
                loses_secret: makers.of_secret(&secret.namespace, &secret.name).is_empty(),
                secret,
            });
        }
    }

    /// Records whether an ExternalSecret keeps generating new passwords, and the keys that its template omits.
    pub(super) fn add_external_secret(&mut self, object: &Value, reference: &ObjectRef, makers: &Makers) {
        self.password_generators.extend(regeneration(object).map(|when| (reference.id, when)));
        if template::has_template(object)
            && let Some(maker) = makers.of_object(reference).first()
        {
            let replaced = template::replaced_keys(object, &maker.secret);
            if !replaced.is_empty() {
                self.replaced_keys.insert(reference.id, replaced);
            }
        }
    }

    /// Whether a maker has the same spec in the cluster as in the input. The cluster's copy may have extra fields, because the
    /// API server adds defaults.
    pub(super) fn has_same_spec(&self, stored: &Value, reference: &ObjectRef) -> bool {
        self.specs
            .get(&reference.identity())
            .is_some_and(|spec| spec.is_subset(&fingerprints(stored.get("spec"))))
    }

    /// Whether the input only adds entries to the `data` of an ExternalSecret. That can repair nothing but a template.
    pub(super) fn only_adds_entries(&self, stored: &Value, reference: &ObjectRef) -> bool {
        let Some((rest, entries)) = self.spec_parts.get(&reference.identity()) else { return false };
        let mut old_entries = items_at(stored, "/spec/data").map(|entry| fingerprints(Some(entry)));
        // A field that the input removes looks like a default of the API server.
        ["/spec/target/template/data", "/spec/dataFrom"].iter().all(|field| value_at(stored, field).is_none())
            && rest.is_subset(&fingerprints(stored.get("spec")))
            && old_entries.all(|old| entries.iter().any(|entry| entry.is_subset(&old)))
    }

    /// Whether the scanned manifests also define the cluster object `stored`. For a cluster-scoped object, the manifest's
    /// namespace is ignored, because tools such as kustomize may have added one.
    pub(super) fn contains(&self, stored: &ObjectRef) -> bool {
        let identity = stored.identity();
        if !stored.namespace.is_empty() {
            return self.objects.contains(&identity);
        }
        let of_kind = self.objects.range(identity..).take_while(|[_, kind, ..]| *kind == stored.kind);
        of_kind.map(|[.., name]| name).any(|name| *name == stored.name)
    }
}

/// Whether applying the manifest of a maker changes `stored`, its version in the cluster.
#[cfg(feature = "cli")]
pub(crate) fn changes_maker(manifest: &Value, stored: &Value) -> bool {
    // A removed field looks like a default of the API server, so compare the resulting keys too.
    let keys = |object: &Value| {
        let makers = Maker::of_object(object, &ObjectRef::new(object, "", 0));
        makers.into_iter().map(|maker| (maker.secret, maker.keys)).collect::<Vec<_>>()
    };
    !fingerprints(manifest.get("spec")).is_subset(&fingerprints(stored.get("spec")))
        || keys(manifest) != keys(stored)
}

/// When an ExternalSecret replaces its password. `None` if it has no `Password` generator, or writes its Secret only once.
fn regeneration(object: &Value) -> Option<Regeneration> {
    let is_generator = |source| word_at(source, "/sourceRef/generatorRef/kind") == Some("Password");
    if is_true(object, "/spec/target/immutable") || !items_at(object, "/spec/dataFrom").any(is_generator) {
        return None;
    }

    let facts = ExternalSecretFacts::of_object(object);
    if facts.refresh_policy.as_deref() == Some("OnChange") {
        return Some(Regeneration::AtEdit);
    }
    facts.single_sync_setting().is_none().then_some(Regeneration::AtRefresh)
}

/// The keys of a Secret's manifest that have no value. An encrypted manifest has none: its text is what SOPS wrote, and not
/// what is applied.
fn null_keys(object: &Value) -> Vec<String> {
    let maps = || ["data", "stringData"].into_iter().filter_map(|map| object.get(map)?.as_object());
    let is_null = |key: &&String| maps().filter_map(|map| map.get(*key)).all(Value::is_null);
    let keys: Vec<_> = maps().flatten().map(|(key, _)| key).filter(is_null).cloned().collect();
    let is_encrypted = || maps().flatten().filter_map(|(_, value)| value.as_str()).any(is_sops_ciphertext);
    if keys.is_empty() || is_encrypted() { Vec::new() } else { keys }
}

/// Hashes each scalar and each list length in a `spec`, together with its field path. The resulting sets are used
/// to test whether one spec is contained in another.
fn fingerprints(spec: Option<&Value>) -> HashSet<u64> {
    let mut fingerprints = HashSet::new();
    let mut pending = Vec::from_iter(spec.map(|spec| (DefaultHasher::new(), spec)));
    while let Some((mut path, value)) = pending.pop() {
        let below = |step: &str| {
            let mut path = path.clone();
            step.hash(&mut path);
            path
        };
        match value {
            Value::Null => continue,
            Value::Object(fields) => {
                // The interval does not change the Secret, and some operators store `1h` as `1h0m0s`.
                let fields = fields.iter().filter(|(name, _)| *name != "refreshInterval");
                pending.extend(fields.map(|(name, value)| (below(name), value)));
                continue;
            }
            Value::Array(items) => {
                pending.extend(items.iter().enumerate().map(|(at, item)| (below(&at.to_string()), item)));
                items.len().hash(&mut path);
            }
            scalar => scalar.hash(&mut path),
        }
        fingerprints.insert(path.finish());
    }
    fingerprints
}
