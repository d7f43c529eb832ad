//! Pairs references with their *possible makers*: the objects that write the Secret if a name or a namespace that is
//! unknown turns out to be the right one.
//!
//! A possible maker proves nothing. It keeps the scan from saying that a Secret or a key is missing, or that the maker is
//! unused.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::Root;
use crate::format::is_dns_label;
use crate::scan::collect::Facts;
use crate::scan::collect::links::Possible;
use crate::scan::makers::{Maker, Reach, Role};
use crate::scan::topology::ByRoot;
use crate::scan::unknown::{Unknown, is_unknown, may_be, placeholder};
use crate::scan::{SecretName, Use, User};

/// A maker, with its root.
pub(crate) struct RootMaker<'a> {
    pub(crate) root: &'a Root,
    pub(crate) maker: &'a Maker,
    /// The Secret that the maker writes, as far as that is known.
    pub(crate) target: SecretName,
}

impl RootMaker<'_> {
    fn may_write(&self, secret: &SecretName) -> bool {
        // Repairing a broken build does not move its Secrets out of the namespace that they state.
        let stays = self.root.unbuilt.is_some() && self.maker.reach == Reach::Namespace;
        let stated = self.maker.namespace.as_ref().filter(|it| stays && is_dns_label(it));
        let is_in_audience =
            is_unknown(&secret.namespace) || self.maker.audience.may_include(&secret.namespace);
        self.target.may_be(secret)
            && is_in_audience
            && stated.is_none_or(|namespace| may_be(namespace, &secret.namespace))
    }
}

/// Finds the makers that may write a Secret, without comparing it with every maker.
#[derive(Default)]
pub(crate) struct Index<'a> {
    /// The makers whose target is known, by its name.
    known: HashMap<&'a str, Vec<RootMaker<'a>>>,
    /// The makers of which only the namespace is unknown, by the Secret's name.
    unplaced: HashMap<&'a str, Vec<RootMaker<'a>>>,
    /// The makers whose Secret has a placeholder in its name, by that name.
    unnamed: BTreeMap<String, Vec<RootMaker<'a>>>,
}

impl<'a> Index<'a> {
    pub(crate) fn new(makers: impl Iterator<Item = RootMaker<'a>>) -> Self {
        let mut index = Self::default();
        for entry in makers {
            if is_unknown(&entry.target.name) {
                index.unnamed.entry(entry.target.name.clone()).or_default().push(entry);
            } else if is_unknown(&entry.target.namespace) {
                index.unplaced.entry(&entry.maker.secret).or_default().push(entry);
            } else {
                index.known.entry(&entry.maker.secret).or_default().push(entry);
            }
        }
        index
    }

    /// The possible makers of a Secret that `root` uses. `target` is `secret`, as far as it is known.
    pub(crate) fn makers_for<'b>(
        &'b self,
        root: &'b Root,
        secret: &'b SecretName,
        target: &'b SecretName,
    ) -> impl Iterator<Item = &'b RootMaker<'a>> {
        let name = target.name.as_str();
        let mut lists: Vec<&Vec<RootMaker<'a>>> = Vec::new();
        if is_unknown(name) {
            let named = self.known.iter().chain(&self.unplaced).filter(|(other, _)| may_be(name, other));
            lists.extend(named.map(|(_, list)| list));
            lists.sort_by_key(|list| list.first().map(|entry| entry.maker.object.id));
        } else {
            if target.is_unknown() {
                lists.extend(self.known.get(name));
            }
            lists.extend(self.unplaced.get(name));
        }
        lists.extend(self.unnamed.iter().filter(|(other, _)| may_be(name, other)).map(|(_, list)| list));

        let certain = LazyCell::new(move || {
            let (writing, ineffective) = root.facts().makers_of(secret);
            writing.iter().chain(&ineffective).map(|it| it.object.id).collect::<HashSet<_>>()
        });
        lists.into_iter().flatten().filter(move |entry| {
            entry.may_write(target) && !certain.contains(&entry.maker.object.id) && root.sees(entry.root)
        })
    }
}

impl Root {
    /// The root's makers. If the root does not build, these are the makers that were read nevertheless.
    pub(crate) fn makers_with_targets(&self) -> impl Iterator<Item = RootMaker<'_>> {
        self.all_facts().flat_map(|facts| facts.makers.iter()).map(|maker| {
            let mut target = self.as_known(&maker.target(), maker.namespace.is_some());
            match maker.reach {
                Reach::Namespace => {}
                Reach::Pattern => target.name = target.name.replace('*', &placeholder("name")),
                Reach::OtherNamespaces | Reach::Cluster => target.namespace = placeholder("namespace"),
            }
            RootMaker { root: self, maker, target }
        })
    }

    /// The Secret that a reference of this root names, as far as that is known.
    pub(crate) fn target_of(&self, user: &User, reference: &Use) -> SecretName {
        self.as_known(
            &reference.secret,
            user.has_namespace || reference.secret.namespace != user.object.namespace,
        )
    }

    /// The names of the Secrets that the root makes or uses, each with whether its namespace is known everywhere.
    pub(crate) fn placed_names(&self) -> BTreeMap<String, bool> {
        let made = self.makers_with_targets().map(|entry| entry.target);
        let mut names = BTreeMap::new();
        for secret in made.chain(self.references().into_iter().map(|(_, target)| target)) {
            *names.entry(self.unhashed(&secret).name).or_insert(true) &= !is_unknown(&secret.namespace);
        }
        names
    }

    /// Returns `secret`, with a placeholder for its namespace if that is not known.
    fn as_known(&self, secret: &SecretName, states_namespace: bool) -> SecretName {
        let is_assumed = self.assumes_namespace && !states_namespace;
        // A tool must replace a text such as `NAMESPACE`, because no namespace can have that name.
        let is_replaced = !is_unknown(&secret.namespace) && !is_dns_label(&secret.namespace);
        let may_be_set =
            self.unknowns.has(&[Unknown::Names, Unknown::Namespaces]) || self.may_be_deployed_unseen;
        if is_assumed || is_replaced || may_be_set {
            SecretName::new(&placeholder("namespace"), &secret.name)
        } else {
            secret.clone()
        }
    }

    fn all_facts(&self) -> impl Iterator<Item = &Facts> {
        std::iter::once(self.facts()).chain(self.unbuilt.as_deref())
    }

    /// The Secrets that the root's references name, each as written and as far as it is known.
    fn references(&self) -> BTreeSet<(&SecretName, SecretName)> {
        let users = self.all_facts().flat_map(|facts| facts.users.iter());
        let named = users.flat_map(|user| user.uses.iter().map(|it| (&it.secret, self.target_of(user, it))));
        let others = self.all_facts().flat_map(|facts| &facts.users.unnamed_references);
        named.chain(others.map(|secret| (secret, self.as_known(secret, true)))).collect()
    }
}

/// Gives each root the possible makers of its Secrets. Returns all makers that may be in use, as (id of the object, name of
/// the Secret).
pub(crate) fn assign(roots: &mut ByRoot<Root>) -> HashSet<(usize, String)> {
    let makers =
        || roots.values().filter(|root| !root.facts().is_literal()).flat_map(Root::makers_with_targets);
    let all = Index::new(makers());
    let merging = Index::new(makers().filter(|entry| entry.maker.role == Role::Merges));

    let mut assigned = Vec::new();
    let mut used = HashSet::new();
    for root in roots.values() {
        let own =
            if root.facts().is_literal() { Index::default() } else { Index::new(root.makers_with_targets()) };
        let mut possible = BTreeMap::<SecretName, Possible>::new();
        for (secret, target) in root.references() {
            // As with known makers, a root that creates a Secret takes only merged keys from other roots.
            let indexes =
                if root.facts().own_makers(secret).is_empty() { vec![&all] } else { vec![&own, &merging] };
            for entry in indexes.into_iter().flat_map(|index| index.makers_for(root, secret, &target)) {
                possible.entry(secret.clone()).or_default().add(entry.maker);
                used.insert((entry.maker.object.id, entry.maker.secret.as_str()));
            }
        }
        assigned.push(possible);
    }

    let used = used.into_iter().map(|(id, name)| (id, name.to_owned())).collect();
    for (root, possible) in roots.values_mut().zip(assigned) {
        root.estate.facts.links.possible = possible;
    }
    used
}
