//! Finds the contracts whose Secret another root makes, but is not known to make in each of their clusters.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use super::index::{Index, Key, ObjectId};
use super::input_secret::{InputSecret, Writer};
use crate::api::Message;
use crate::rules::text::first_of;
use crate::scan::collect::order::Schedule;
use crate::scan::makers::{Maker, REMOVE_MANIFEST, blocked_sealed_secret};
use crate::scan::topology::{Arrival, Cause, Cluster, Demand, Overlap, Presence, RootId};
use crate::scan::unknown::Unknown;
use crate::scan::{Declarations, SecretName};

/// The maximum number of roots that a message names.
const MAX_NAMED: usize = 3;

/// Why a contract is not known to get its Secret.
#[derive(Clone)]
pub(crate) struct Gap {
    pub(crate) message: Message,
    /// The root that makes the Secret for the contract's cluster, if a name and a server are the same.
    pub(crate) guessed: Option<RootId>,
    /// Whether the contract's Secret is surely not the one that is meant for it.
    pub(crate) is_conflict: bool,
    /// Whether this holds only in a cluster that gets no maker of the Secret.
    only_explains_absence: bool,
}

impl From<Message> for Gap {
    fn from(message: Message) -> Self {
        Self { message, guessed: None, is_conflict: false, only_explains_absence: false }
    }
}

pub(crate) struct Doubts<'a> {
    index: &'a Index,
    /// The folder of each file that no kustomization lists and nothing deploys.
    folders: HashMap<Arc<str>, RootId>,
    /// By the root of the contract, and its Secret.
    all: HashMap<(RootId, &'a SecretName), Gap>,
}

impl<'a> Doubts<'a> {
    /// `declarations` are the Secrets that something outside the repository applies.
    pub(crate) fn new(index: &'a Index, declarations: &Declarations) -> Self {
        let loose = index.sources.iter().filter(|(_, source)| source.root.is_loose());
        let folders =
            loose.flat_map(|(id, it)| it.root.files_of_objects().into_iter().map(move |file| (file, id)));
        let mut doubts = Self { index, folders: folders.collect(), all: HashMap::new() };

        for (key, contracts) in index.keys().filter(|_| index.stored.is_none()) {
            if let Key::Contracts(secret) = key {
                doubts.add(secret, contracts, !declarations.covering(secret).is_empty());
            }
        }
        doubts
    }

    /// The doubt of the `contract` about its `secret`, as one cluster has it.
    pub(crate) fn get(&self, contract: ObjectId, secret: &InputSecret<'_>) -> Option<Gap> {
        let doubt = self.all.get(&(self.home(contract), &secret.name));
        let doubt = doubt.filter(|it| !it.only_explains_absence || secret.writers.is_empty());
        self.conflict(secret).or_else(|| doubt.cloned()).or_else(|| self.may_be_dropped(contract, secret))
    }

    /// The doubt about a manifest of the Secret that its deployer may not apply with the contract.
    fn may_be_dropped(&self, contract: ObjectId, secret: &InputSecret<'_>) -> Option<Gap> {
        let writer = secret.writers.iter().find(|it| it.maker.is_plain())?;
        let [user, maker] = [contract.root, writer.root].map(|root| &self.index.sources[root].root);
        let may_part = maker.unknowns.has(&[Unknown::Selection, Unknown::Namespaces])
            || user.unknowns.has(&[Unknown::Namespaces]);

        let (cause, remedy) = if self.is_skipped_hook(writer) {
            ("is a hook that an installation skips", "remove the hook, or make the Secret in another way")
        } else if maker.unknowns.may_fail() || user.unknowns.may_fail() {
            ("or its contract is in a folder that Flux may fail to apply", "see the note on that folder")
        } else if may_part && writer.root != contract.root {
            ("may be dropped or moved by a step that was skipped", "check the rendered manifests instead")
        } else {
            return None;
        };
        Some(Message { summary: format!("{} {cause}", secret.name).into(), remedy: remedy.into() }.into())
    }

    /// The doubt about a Secret that a SealedSecret is to make, although a manifest defines it. The first to be applied wins.
    fn conflict(&self, secret: &InputSecret<'_>) -> Option<Gap> {
        let (sealed, plain) = blocked_sealed_secret(secret.makers())?;
        let writer = |maker: &Maker| secret.writers.iter().find(|it| it.maker.object == maker.object);
        let [sealed, plain] = [writer(sealed)?, writer(plain)?];
        let [own, other] = [sealed, plain].map(|it| it.manifest.place());
        // A loose manifest is kubeseal's input, and has the values that were sealed.
        if self.folders.contains_key(&own.file) || self.folders.contains_key(&other.file) {
            return None;
        }

        let topology = &self.index.topology;
        let [of_sealed, of_plain] = [sealed, plain].map(|it| &self.index.sources[it.root]);
        let is_conflict = if self.is_skipped_hook(plain) {
            false
        } else if sealed.root == plain.root {
            sealed.root != Index::FILES || own.file == other.file
        } else {
            let clusters = &topology.placement(plain.root).clusters;
            of_plain.shares_branch_with(of_sealed)
                && clusters.iter().any(|cluster| topology.arrival(sealed.root, cluster) == Arrival::Surely)
        };
        let summary = format!(
            "{} has no effect in a cluster that also gets the Secret at {}",
            sealed.maker.object,
            other.file_and_line()
        );
        Some(Gap {
            is_conflict,
            ..Message { summary: summary.into(), remedy: REMOVE_MANIFEST.into() }.into()
        })
    }

    /// Whether the manifest of `writer` is a hook that the installer of its root does not apply.
    fn is_skipped_hook(&self, writer: &Writer<'_>) -> bool {
        let installer = self.index.sources[writer.root].root.installer;
        Schedule::of_object(&writer.manifest.object().value).is_some_and(|it| !it.is_installed_by(installer))
    }

    /// The root as which the scan knows an object. The files of most loose folders are checked as one set.
    fn home(&self, id: ObjectId) -> RootId {
        let folder = || self.folders.get(&self.index.manifest(id).place().file).copied();
        if id.root == Index::FILES { folder().unwrap_or(id.root) } else { id.root }
    }

    fn add(&mut self, secret: &'a SecretName, contracts: &[ObjectId], is_declared: bool) {
        let creators: BTreeSet<_> = self.index.creators(secret).into_iter().map(|id| self.home(id)).collect();
        let users: BTreeSet<_> = contracts.iter().map(|id| self.home(*id)).collect();

        let users = Vec::from_iter(&users - &creators);
        let creators = Vec::from_iter(creators);
        for &user in users.iter().filter(|_| !creators.is_empty()) {
            let doubt = self.find(Demand { user, others: &users, is_declared }, secret, &creators);
            self.all.insert((user, secret), doubt);
        }
    }

    /// `creators` are the roots that create `secret`.
    fn find(&self, demand: Demand<'_>, secret: &SecretName, creators: &[RootId]) -> Gap {
        let Index { topology, sources, .. } = self.index;
        let name = |root: &RootId| sources[*root].root.name.clone();
        let made_in = |makers: &str, cause: &Cause| {
            let way = cause.way_to_certainty("check", topology.placement(demand.user));
            let remedy = format!("make sure that each cluster gets the Secret, {way}");
            Gap::from(Message {
                summary: format!("{secret} is made in {makers}, but {cause}").into(),
                remedy: remedy.into(),
            })
        };

        let anywhere = Cluster::default();
        let mut has_maker = false;
        for cluster in self.index.clusters(demand.user).into_iter().map(|it| it.unwrap_or(&anywhere)) {
            let makers = self.makers_in(cluster, demand.user, creators);
            let Some(first) = makers.first() else { continue };
            has_maker = true;

            let replaced = || {
                let rival_of =
                    |maker: &RootId| topology.replacement(demand.user, cluster, *maker, &makers, &[]);
                let rivals: Vec<_> = makers.iter().map(rival_of).collect::<Option<_>>()?;
                rivals.first().map(name).map(Cause::Replaced)
            };
            if let Some(cause) = topology.gap(demand, cluster, &makers).or_else(replaced) {
                let is_guess = makers.len() == 1 && topology.arrival(*first, cluster) == Arrival::ByGuess;
                return Gap { guessed: is_guess.then_some(*first), ..made_in(&name(first), &cause) };
            }
        }

        let is_sample = |root: &&RootId| {
            !sources[**root].manifests.is_empty() && topology.relation(demand.user, **root).is_example
        };
        if !has_maker && let Some(example) = creators.iter().find(is_sample).map(name) {
            let summary = format!("{secret} is in {example}, which nothing deploys, so it may be a sample");
            let remedy = "if it is the real Secret, deploy it with the contract, or look it up with --server";
            return Message { summary: summary.into(), remedy: remedy.into() }.into();
        }

        // A cluster may still get none of the makers, although they are in the input.
        let makers = first_of(creators.iter().map(name), MAX_NAMED);
        Gap { only_explains_absence: true, ..made_in(&makers, &Cause::OtherCluster) }
    }

    /// Those of `creators` that may be in this `cluster` of `user`.
    fn makers_in(&self, cluster: &Cluster, user: RootId, creators: &[RootId]) -> Vec<RootId> {
        let topology = &self.index.topology;
        let mut makers = topology.roots_in(cluster, Presence::AtLeast(Arrival::ByGuess), creators);
        makers.retain(|&maker| {
            let relation = topology.relation(user, maker);
            let is_sure = topology.arrival(maker, cluster) == Arrival::Surely;
            !relation.is_example && (is_sure || relation.overlap != Overlap::Rivals)
        });
        makers
    }
}
