//! What is known of one manifest by itself: what it defines, which Secrets it makes, and what is wrong with it.

use std::cell::{Cell, OnceCell};

use serde_json::Value;

use super::classify::{Class, classify};
use super::placeholders::Filler;
use super::report::{CheckReason, Entry, Finding, Verdict};
use crate::api::{Kind, Message};
use crate::cli::input::object::{Object, Place};
use crate::cli::input::yaml::{Node, Tree, repeated_keys};
use crate::cli::repository::FluxValues;
use crate::cli::{ciphertext, secret};
use crate::rules::Installation;
use crate::rules::facts::SecretFacts;
use crate::rules::finding::Severity;
use crate::scan::makers::{Maker, as_issuer};
use crate::scan::unknown::is_unknown;
use crate::scan::{ObjectRef, SecretName};

/// Identifies an object in a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Identity {
    /// Followed by the API group, as in `Certificate.cert-manager.io`, unless it is Covenant's kind or that of a fact.
    pub(crate) kind: String,
    pub(crate) name: String,
    /// Empty for Covenant's cluster-scoped kinds.
    pub(crate) namespace: String,
}

impl Identity {
    pub(crate) fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self { kind: kind.to_owned(), name: name.to_owned(), namespace: namespace.to_owned() }
    }

    /// `namespace` is the default namespace.
    pub(crate) fn of(object: &Object, namespace: &str) -> Self {
        let is_namespaced = Kind::of(object.api_version(), object.kind()).is_none_or(Kind::namespaced);
        let namespace = if is_namespaced { object.namespace().unwrap_or(namespace) } else { "" };
        Self::new(object.kind(), namespace, object.name().unwrap_or_default())
    }
}

/// What holds for the whole input.
#[derive(Clone, Default)]
pub(crate) struct Settings {
    pub(crate) installation: Installation,
    /// The default for objects without `metadata.namespace`.
    pub(crate) namespace: String,
}

/// What `check` does with an object.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// It has one of Covenant's kinds, and is evaluated.
    Ours(Kind),
    /// Contracts can refer to it, as to a Secret or a workload.
    Fact,
    /// It is a part of a fact, such as a patch. That gets a note only if a contract refers to the fact.
    PartOfFact,
    /// It matters only for its faults, and for the Secrets that it makes.
    #[default]
    Other,
}

#[derive(Default)]
pub(crate) struct Manifest {
    pub(crate) identity: Identity,
    pub(crate) purpose: Purpose,
    /// The faults that need no other object. For one of Covenant's kinds, the findings with which its result begins.
    pub(crate) entries: Vec<Entry>,
    pub(crate) makers: Vec<Maker>,
    /// See [`as_issuer`].
    pub(crate) issuer: Option<(SecretName, bool)>,
    /// Whether the object counts as skipped, as a Service does.
    pub(crate) is_skipped: bool,
    /// True for a fact that is malformed, or is an ExternalSecret in an unsupported API version.
    pub(crate) is_unreadable: bool,
    /// Whether the object comes from a chart that nothing deploys. The values of such a Secret are meant to be replaced.
    pub(crate) is_sample: bool,
    pub(crate) filler: Option<Filler>,
    pub(crate) flux: FluxValues,
    /// For an Instance, a Database or a Tenant, the object as the others will find it in the cluster.
    pub(crate) stored: OnceCell<Value>,
    /// The content, which the roots share. As JSON it is many times as large, so that is kept only once it is looked up.
    pub(crate) node: Node,
    object: OnceCell<Box<Object>>,
    encryption: OnceCell<Encryption>,
    /// The parsed Secret, between the evaluations of its contracts.
    values: Cell<Option<Box<SecretFacts>>>,
}

/// What SOPS has done to a Secret. It takes all values to find out, and each of the Secret's contracts asks.
pub(crate) struct Encryption {
    pub(crate) is_encrypted: bool,
    /// Whether nothing can decrypt some value.
    pub(crate) is_undecryptable: bool,
    /// See [`secret::undecrypted_keys`].
    pub(crate) undecrypted_keys: Vec<String>,
}

impl Manifest {
    pub(crate) fn new(mut object: Object, is_sample: bool, flux: FluxValues, settings: &Settings) -> Self {
        let namespace = &settings.namespace;
        let class = classify(&object);
        let mut manifest = Self { is_sample, flux, ..Self::of_object(&object, namespace) };
        match repetition(&object, &class, namespace) {
            Some(entry) if entry.is_unreadable() => return Self { entries: vec![entry], ..manifest },
            warning => manifest.entries.extend(warning),
        }

        let entry = |finding| Entry::of_object(&object, namespace, vec![finding]);
        let reference = ObjectRef::new(&object.value, namespace, 0);
        match class {
            Class::Ours(kind) => manifest.purpose = Purpose::Ours(kind),
            Class::Fact => manifest.read_fact(&mut object, settings),
            Class::Misspelled(finding) => {
                manifest.entries.push(Entry { verdict: Some(Verdict::Invalid), ..entry(finding) });
            }
            Class::MisspelledFact(finding) => manifest.entries.push(entry(finding)),
            Class::ForeignGroup(finding) => {
                manifest.is_skipped = true;
                manifest.entries.push(entry(finding));
            }
            Class::Other => manifest.is_skipped = true,
        }

        if manifest.purpose == Purpose::Other {
            manifest.identity.kind = format!("{}.{}", reference.kind, reference.group());
        }
        if !manifest.is_unreadable && (manifest.purpose != Purpose::Other || manifest.is_skipped) {
            manifest.makers = Maker::of_object(&object.value, &reference);
            object.upkeep.apply(&mut manifest.makers);
            manifest.issuer = as_issuer(&object.value, &reference);
        }
        // The content alone does not give these objects back.
        if manifest.filler.is_some() || object.place != Place::of(&object.lines) {
            manifest.object = Box::new(object).into();
        }
        manifest
    }

    /// An object that is in no root.
    pub(crate) fn of_file(object: Object, settings: &Settings) -> Self {
        Self::new(object, false, FluxValues::default(), settings)
    }

    /// A kustomize patch or a sample, which is skipped with this `note`.
    pub(crate) fn of_part(object: &Object, note: &Message, namespace: &str) -> Self {
        let class = classify(object);
        let is_noted = matches!(class, Class::Ours(_) | Class::Misspelled(_) | Class::Fact);
        let entry =
            is_noted.then(|| Entry::of_object(object, namespace, vec![Finding::part_of_object(note)]));
        Self {
            purpose: if matches!(class, Class::Fact) { Purpose::PartOfFact } else { Purpose::Other },
            entries: entry.into_iter().collect(),
            is_skipped: true,
            ..Self::of_object(object, namespace)
        }
    }

    /// A document that is no object, and only gets this `entry`.
    pub(crate) fn of_entry(entry: Entry) -> Self {
        Self { entries: vec![entry], ..Self::default() }
    }

    fn of_object(object: &Object, namespace: &str) -> Self {
        Self { identity: Identity::of(object, namespace), node: object.lines.clone(), ..Self::default() }
    }

    fn read_fact(&mut self, object: &mut Object, settings: &Settings) {
        self.purpose = Purpose::Fact;
        self.filler = if self.flux.is_filled { Some(Filler::Flux) } else { Filler::of(object) };
        if self.filler.is_some() {
            secret::encode_placeholders(object);
        }

        let mut errors = secret::errors(object);
        // Only an error about a value has a key.
        errors.retain(|error| !self.is_sample || error.key.is_none());
        let versions = &settings.installation.external_secret_api_versions;
        let is_read =
            object.kind() != "ExternalSecret" || versions.iter().any(|it| it == object.api_version());
        self.is_unreadable = !is_read || !errors.is_empty();
        if !errors.is_empty() {
            self.entries.push(Entry::of_object(object, &settings.namespace, errors));
        }
    }

    /// The object's kind, if it is one of Covenant's.
    pub(crate) const fn kind(&self) -> Option<Kind> {
        if let Purpose::Ours(kind) = self.purpose { Some(kind) } else { None }
    }

    /// Whether the evaluation of another object may look this one up.
    pub(crate) fn is_indexed(&self) -> bool {
        matches!(self.purpose, Purpose::Ours(_) | Purpose::Fact)
            || !self.makers.is_empty()
            || self.issuer.is_some()
    }

    pub(crate) fn place(&self) -> Place {
        self.object.get().map_or_else(|| Place::of(&self.node), |object| object.place.clone())
    }

    /// The object, which then stays in memory.
    pub(crate) fn object(&self) -> &Object {
        self.object.get_or_init(|| Box::new(self.copy()))
    }

    /// A copy of the object, for one use.
    pub(crate) fn copy(&self) -> Object {
        let convert = || Object::new(Tree { node: self.node.clone(), repeated: Vec::new() });
        self.object.get().map_or_else(convert, |object| Object::clone(object))
    }

    pub(crate) fn encryption(&self) -> &Encryption {
        let object = self.object();
        self.encryption.get_or_init(|| Encryption {
            is_encrypted: secret::encrypted_keys(object).is_some(),
            is_undecryptable: secret::parse(object)
                .is_ok_and(|values| !ciphertext::undecryptable_keys(object, &values).is_empty()),
            undecrypted_keys: secret::undecrypted_keys(object),
        })
    }

    /// The Secret that [`Self::keep_values`] has got, or else a newly parsed one. `None` if a key holds a placeholder, which may
    /// stand for one that is required.
    pub(crate) fn take_values(&self) -> Option<SecretFacts> {
        let are_known = |secret: &SecretFacts| !secret.data.keys().any(|key| is_unknown(key));
        self.values
            .take()
            .map(|values| *values)
            .or_else(|| secret::parse(self.object()).ok().filter(are_known))
    }

    pub(crate) fn keep_values(&self, values: SecretFacts) {
        self.values.set(Some(Box::new(values)));
    }
}

/// The entry for a key that occurs twice in one map of `object`. `namespace` is the default namespace.
fn repetition(object: &Object, class: &Class, namespace: &str) -> Option<Entry> {
    let line = object.repeated.first()?.line;
    let problem = repeated_keys(&object.repeated);

    // A key with two different values is an error in a Secret or a Covenant object. In other objects the last value wins, as
    // in kubectl.
    let is_ours = matches!(class, Class::Ours(_) | Class::Misspelled(_));
    let is_secret = matches!(class, Class::Fact) && object.kind() == "Secret";
    if (is_ours || is_secret) && object.repeated.iter().any(|key| !key.is_harmless) {
        return Some(Entry::unreadable(&Place { line, ..object.place.clone() }, &problem));
    }

    // Equal values get the warning too: Flux builds even a plain folder with kustomize, which refuses them.
    let remedy =
        format!("{}; kubectl uses the last value, but kustomize and Flux refuse the file", problem.remedy);
    let warning =
        Finding::new(Severity::Warning, CheckReason::DuplicateKey.as_str(), &problem.summary, &remedy);
    let entry = Entry::of_object(object, namespace, vec![warning.at(line)]);
    (!object.kind().is_empty()).then(|| Entry { namespace: object.namespace().map(str::to_owned), ..entry })
}
