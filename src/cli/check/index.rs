//! Indexes the manifests of all roots by the keys under which an evaluation looks them up.

use std::cell::OnceCell;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::rc::Rc;

use serde_json::Value;

use super::claims::{applied_to_database, as_stored};
use super::manifest::{Identity, Manifest, Purpose, Settings};
use super::names::Names;
use super::previous::Previous;
use super::source::Source;
use crate::api::Kind;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::input::yaml::Node;
use crate::rules::world::{self, Objects, World as _};
use crate::scan::makers::{Maker, Reach, Role};
use crate::scan::topology::{ByRoot, Cluster, InRoot, RootId, Topology};
use crate::scan::{SecretName, without_hash};

/// A manifest in a root.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ObjectId {
    pub(crate) root: RootId,
    position: usize,
}

impl InRoot for ObjectId {
    fn root(&self) -> RootId {
        self.root
    }
}

/// What an evaluation can ask for.
#[derive(PartialEq, Eq, Hash)]
pub(crate) enum Key {
    /// The definitions of an object.
    Object(Identity),
    /// The facts of a kind that have a name, in any namespace.
    Namesakes(String, String),
    /// The Secrets that have this name with kustomize's hash suffix.
    Generated(SecretName),
    /// The makers of a Secret. The namespace is empty for those that write into several, and the name may be a pattern.
    Makers(SecretName),
    /// The definitions of a cert-manager issuer.
    Issuer(SecretName),
    /// The contracts of a Secret.
    Contracts(SecretName),
    /// The contracts that list a workload, by that and the name of their Secret.
    Listing(Identity, String),
    /// What a rule of admission asks its `World` for.
    Claim(Kind, world::Key),
}

/// The objects that have one key.
#[derive(Default)]
struct Holders {
    /// Sorted.
    ids: Vec<ObjectId>,
    /// See [`Index::are_versions`].
    are_versions: OnceCell<bool>,
}

#[derive(Default)]
pub(crate) struct Index {
    pub(crate) settings: Settings,
    /// The first has the files that are in no root.
    pub(crate) sources: ByRoot<Source>,
    pub(crate) topology: Topology,
    pub(crate) previous: Previous,
    /// With `--server`, the Instances, Databases and Tenants of the cluster. The whole input is then for that cluster.
    pub(crate) stored: Option<Objects>,
    holders: HashMap<Key, Holders>,
    /// The names of the facts, by kind and namespace.
    pub(crate) names: HashMap<String, HashMap<String, Names>>,
    /// What any contract [refers to](referred).
    pub(crate) references: HashSet<Identity>,
    /// The namespaces that have a contract.
    pub(crate) namespaces: HashSet<String>,
    /// The Tenants in no root that state no namespace, and have the name and the spec of a deployed one. Such a copy would
    /// conflict with its original, so it only makes its Secret.
    pub(crate) copies: Vec<ObjectId>,
}

impl Index {
    /// The root of the files that are in no other.
    pub(crate) const FILES: RootId = RootId::FIRST;

    pub(crate) fn new(
        settings: Settings,
        sources: ByRoot<Source>,
        topology: Topology,
        previous: Previous,
        stored: Option<Objects>,
    ) -> Self {
        let mut index = Self { settings, sources, topology, previous, stored, ..Self::default() };
        if index.stored.is_none() {
            index.copies = index.undeployed_copies();
        }
        for id in index.objects().collect::<Vec<_>>() {
            index.insert(id);
        }
        index
    }

    /// Adds a contract of the cluster.
    pub(crate) fn add_stored_contract(&mut self, manifest: Manifest) -> ObjectId {
        let manifests = &mut self.sources[Self::FILES].manifests;
        let id = ObjectId { root: Self::FILES, position: manifests.len() };
        manifests.push(Rc::new(manifest));
        self.insert(id);
        id
    }

    fn insert(&mut self, id: ObjectId) {
        let manifest = Rc::clone(self.manifest(id));
        if !manifest.is_indexed() {
            return;
        }

        let mut keys = maker_keys(&manifest);
        keys.extend(manifest.issuer.iter().map(|(name, _)| Key::Issuer(name.clone())));
        if self.copies.binary_search(&id).is_err() {
            keys.extend((!manifest.identity.name.is_empty()).then(|| Key::Object(manifest.identity.clone())));
            keys.extend(match manifest.purpose {
                Purpose::Fact => self.add_fact(&manifest.identity),
                Purpose::Ours(Kind::SecretContract) => self.add_contract(&manifest),
                Purpose::Ours(kind) => {
                    let stored = manifest.stored.get_or_init(|| self.claim(id, kind));
                    world::Key::all(kind, stored).into_iter().map(|key| Key::Claim(kind, key)).collect()
                }
                Purpose::PartOfFact | Purpose::Other => Vec::new(),
            });
        }

        for key in keys {
            let holders = self.holders.entry(key).or_default();
            if let Err(position) = holders.ids.binary_search(&id) {
                holders.ids.insert(position, id);
                holders.are_versions.take();
            }
        }
    }

    fn add_fact(&mut self, Identity { kind, name, namespace }: &Identity) -> Vec<Key> {
        if name.is_empty() {
            return Vec::new();
        }
        self.names.entry(kind.clone()).or_default().entry(namespace.clone()).or_default().insert(name);

        let generated = without_hash(name).filter(|_| kind == "Secret");
        let generated = generated.map(|name| Key::Generated(SecretName::new(namespace, name)));
        generated.into_iter().chain([Key::Namesakes(kind.clone(), name.clone())]).collect()
    }

    fn add_contract(&mut self, manifest: &Manifest) -> Vec<Key> {
        let object = manifest.copy();
        let contract = EffectiveContract::of_object(&object.value);
        let namespace = &manifest.identity.namespace;
        self.references.extend(referred(&contract, namespace));
        self.namespaces.insert(namespace.clone());

        let Some(secret) = contract.secret_name else { return Vec::new() };
        let listed =
            workloads(&contract, namespace).map(|workload| Key::Listing(workload, secret.to_owned()));
        listed.chain([Key::Contracts(SecretName::new(namespace, secret))]).collect()
    }

    /// An Instance, a Database or a Tenant as the other objects will see it.
    fn claim(&self, id: ObjectId, kind: Kind) -> Value {
        let manifest = self.manifest(id);
        let Identity { name, namespace, .. } = &manifest.identity;
        let object = manifest.copy().value;
        match self.stored.as_ref().and_then(|stored| stored.find(kind, namespace, name)) {
            Some(stored) if kind == Kind::PostgreSQLDatabase => applied_to_database(&object, stored),
            _ => as_stored(kind, &object, self.previous(id).as_ref(), namespace),
        }
    }

    fn undeployed_copies(&self) -> Vec<ObjectId> {
        let name_and_spec = |id: ObjectId| {
            let tenant = self.manifest(id);
            (&tenant.identity.name, tenant.node.get("spec").map(Node::to_value))
        };
        let tenants =
            || self.objects().filter(|id| self.manifest(*id).kind() == Some(Kind::PostgreSQLTenant));
        let deployed = tenants().filter(|id| !self.sources[id.root].root.deployers.is_empty());
        let deployed: HashSet<_> = deployed.map(name_and_spec).collect();

        let lacks_namespace =
            |id: &ObjectId| self.manifest(*id).node.text_at(&["metadata", "namespace"]).is_empty();
        let loose = tenants().filter(|id| id.root == Self::FILES).filter(lacks_namespace);
        loose.filter(|id| deployed.contains(&name_and_spec(*id))).collect()
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = ObjectId> {
        self.sources.ids().flat_map(|root| self.objects_of(root))
    }

    pub(crate) fn objects_of(&self, root: RootId) -> impl Iterator<Item = ObjectId> + use<> {
        (0..self.sources[root].manifests.len()).map(move |position| ObjectId { root, position })
    }

    #[expect(clippy::indexing_slicing, reason = "only the index makes an id")]
    pub(crate) fn manifest(&self, id: ObjectId) -> &Rc<Manifest> {
        &self.sources[id.root].manifests[id.position]
    }

    /// The objects of all roots that have `key`, with the index's own copy of that.
    pub(crate) fn holders(&self, key: &Key) -> Option<(&Key, &[ObjectId])> {
        self.holders.get_key_value(key).map(|(key, holders)| (key, holders.ids.as_slice()))
    }

    /// Whether the holders of `key` are all definitions of one object, and all in overlays.
    pub(crate) fn are_versions(&self, key: &Key) -> bool {
        self.holders.get(key).is_some_and(|Holders { ids, are_versions }| {
            *are_versions.get_or_init(|| {
                let identity = |id: &ObjectId| &self.manifest(*id).identity;
                ids.iter().all(|id| {
                    self.sources[id.root].is_overlay && ids.first().map(identity) == Some(identity(id))
                })
            })
        })
    }

    /// Each key with its holders, in any order.
    pub(crate) fn keys(&self) -> impl Iterator<Item = (&Key, &[ObjectId])> {
        self.holders.iter().map(|(key, holders)| (key, holders.ids.as_slice()))
    }

    /// The definitions of the same object in all roots, including `id`.
    pub(crate) fn definitions(&self, id: ObjectId) -> &[ObjectId] {
        let key = Key::Object(self.manifest(id).identity.clone());
        self.holders(&key).map_or_default(|(_, holders)| holders)
    }

    /// The objects of all roots that create `secret` in their own namespace, and do not only merge keys into it.
    pub(crate) fn creators(&self, secret: &SecretName) -> Vec<ObjectId> {
        let creates =
            |it: &Maker| it.reach == Reach::Namespace && it.role != Role::Merges && it.target() == *secret;
        let Some((_, writers)) = self.holders(&Key::Makers(secret.clone())) else { return Vec::new() };
        writers.iter().copied().filter(|id| self.manifest(*id).makers.iter().any(creates)).collect()
    }

    /// The last definition of each object that is in no overlay. That is what the cluster of `--server` gets.
    pub(crate) fn applied(&self) -> BTreeMap<&Identity, &Manifest> {
        let shared =
            self.objects().filter(|id| !self.sources[id.root].is_overlay).map(|id| &**self.manifest(id));
        shared.filter(|it| it.is_indexed()).map(|it| (&it.identity, it)).collect()
    }

    /// The clusters in which the objects of `root` are evaluated. `None` if nothing says where the root goes.
    pub(crate) fn clusters(&self, root: RootId) -> Vec<Option<&Cluster>> {
        let placement = self.topology.placement(root);
        if placement.is_placed() && self.stored.is_none() {
            placement.clusters.iter().map(Some).collect()
        } else {
            vec![None]
        }
    }

    /// The version of a Covenant object that `--old` supplies.
    pub(crate) fn previous(&self, id: ObjectId) -> Option<Value> {
        self.previous.version(&self.manifest(id).identity, &self.sources[id.root].key)
    }
}

fn maker_keys(manifest: &Manifest) -> Vec<Key> {
    let slots = manifest.makers.iter().map(|maker| match maker.reach {
        Reach::Namespace | Reach::Pattern => maker.target(),
        Reach::OtherNamespaces | Reach::Cluster => SecretName::new("", &maker.secret),
    });
    slots.map(Key::Makers).collect()
}

/// The objects that a contract refers to: its Secret, SealedSecret, ExternalSecret and workloads.
pub(crate) fn referred(contract: &EffectiveContract<'_>, namespace: &str) -> Vec<Identity> {
    // If the contract has no `externalSecretRef`, look for an ExternalSecret with the same name as the Secret.
    let external = contract.external_secret.and_then(|reference| reference.name).or(contract.secret_name);
    let named = [
        ("Secret", contract.secret_name),
        ("SealedSecret", contract.secret_name),
        ("ExternalSecret", external),
    ];
    let named = named.into_iter().filter_map(|(kind, name)| Some(Identity::new(kind, namespace, name?)));
    named.chain(workloads(contract, namespace)).collect()
}

fn workloads(contract: &EffectiveContract<'_>, namespace: &str) -> impl Iterator<Item = Identity> {
    contract.workloads.iter().filter_map(|it| Some(Identity::new(it.kind?.as_str(), namespace, it.name?)))
}
