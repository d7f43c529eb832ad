//! Describes each object once, however many roots have it.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::definitions::{fingerprint, identity};
use super::links::Links;
use super::previous::Previous;
use crate::api::Kind;
use crate::cli::check::classify::{Class, classify, kind_of};
use crate::cli::check::facts::Key;
use crate::cli::input::object::{Object, Place};
use crate::cli::input::yaml::{Node, RepeatedKey, Tree};
use crate::cli::repository::Root;
use crate::rules::hash_of;
use crate::scan::ObjectRef;
use crate::scan::makers::{Maker, Reach};

/// An object that gets a result or can affect one. It shares its content with the roots.
pub(super) struct Manifest {
    /// Equal for objects with the same content at the same place.
    pub(super) fingerprint: u64,
    /// Set for one of Covenant's kinds.
    pub(super) kind: Option<Kind>,
    pub(super) identity: Key,
    pub(super) is_fact: bool,
    /// Whether the object puts a Secret into other namespaces than its own.
    pub(super) is_copier: bool,
    /// For a Covenant object or a fact, a hash of its identity and one of its content.
    pub(super) definition: Option<(u64, u64)>,
    pub(super) links: Links,
    place: Place,
    node: Node,
    repeated: Vec<RepeatedKey>,
}

impl Manifest {
    /// Returns a new copy of the object.
    pub(super) fn object(&self) -> Object {
        let tree = Tree { node: self.node.clone(), repeated: self.repeated.clone() };
        Object { place: self.place.clone(), ..Object::new(tree) }
    }

    pub(super) fn namespace(&self) -> &str {
        &self.identity.2
    }

    /// Whether this is an Instance, a Database or a Tenant. Those affect each other across namespaces.
    pub(super) fn is_postgresql(&self) -> bool {
        self.kind.is_some_and(|kind| kind != Kind::SecretContract)
    }
}

/// What a root has.
#[derive(Default)]
pub(super) struct Contents {
    pub(super) manifests: Vec<Rc<Manifest>>,
    /// The number of other objects, such as Services.
    pub(super) skipped: usize,
    /// The namespaces of both.
    pub(super) namespaces: Vec<String>,
}

/// The objects that were described so far.
pub(super) struct Catalog<'a> {
    /// The default namespace.
    namespace: &'a str,
    previous: &'a Previous,
    /// By their fingerprints. `None` for an object that is skipped.
    known: HashMap<u64, Option<Rc<Manifest>>>,
}

impl<'a> Catalog<'a> {
    pub(super) fn new(namespace: &'a str, previous: &'a Previous) -> Self {
        Self { namespace, previous, known: HashMap::new() }
    }

    pub(super) fn contents(&mut self, root: &Root) -> Contents {
        let mut contents = Contents::default();
        let mut namespaces = BTreeSet::new();
        for (node, repeated) in root.nodes() {
            let written = node.text_at(&["metadata", "namespace"]);
            namespaces.insert(if written.is_empty() { self.namespace } else { written });

            let lines: Vec<_> = repeated.iter().map(|key| (key.line, key.is_harmless)).collect();
            let fingerprint = hash_of((fingerprint(node), lines));
            let manifest = self.known.get(&fingerprint).cloned().unwrap_or_else(|| {
                let object = Object::new(Tree { node: node.clone(), repeated: repeated.to_vec() });
                let manifest = self.describe(&object, fingerprint);
                self.known.insert(fingerprint, manifest.clone());
                manifest
            });

            contents.skipped += usize::from(manifest.is_none());
            contents.manifests.extend(manifest);
        }
        contents.namespaces = namespaces.into_iter().map(str::to_owned).collect();
        contents
    }

    /// Describes an object of a file that is in no root.
    pub(super) fn of_file(&self, object: &Object) -> Option<Rc<Manifest>> {
        self.describe(object, hash_of((fingerprint(&object.lines), &object.place)))
    }

    fn describe(&self, object: &Object, fingerprint: u64) -> Option<Rc<Manifest>> {
        let class = classify(object);
        let makers = Maker::of_object(&object.value, &ObjectRef::new(&object.value, self.namespace, 0));
        if matches!(class, Class::Other) && makers.is_empty() && object.repeated.is_empty() {
            return None;
        }

        let kind = kind_of(object);
        let is_fact = matches!(class, Class::Fact);
        let identity = identity(object, self.namespace);
        let mut links = Links::of(object, &identity.2, &makers);
        if let Some(kind) = kind {
            links.share(self.previous.uids(kind, &identity));
        }

        Some(Rc::new(Manifest {
            fingerprint,
            kind,
            definition: (kind.is_some() || is_fact).then(|| (hash_of(&identity), hash_of(&object.value))),
            identity,
            is_fact,
            is_copier: makers.iter().any(|it| matches!(it.reach, Reach::OtherNamespaces | Reach::Cluster)),
            links,
            place: object.place.clone(),
            node: object.lines.clone(),
            repeated: object.repeated.clone(),
        }))
    }
}
