//! Pairs references with their *possible makers*: the objects that write the Secret if a name or a namespace that is
//! unknown turns out to be the right one.
//!
//! A possible maker proves nothing. It keeps the scan from saying that a Secret or a key is missing, or that the maker is
//! unused.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use super::Root;
use crate::format::dns_label;
use crate::rules::scan::makers::{Maker, Reach, Role};
use crate::rules::scan::supply::Possible;
use crate::rules::scan::unknown::{Unknown, is_unknown, may_be, placeholder};
use crate::rules::scan::{Estate, SecretName, Use, User};

/// A maker, with its root.
pub(super) struct Held<'a> {
    pub root: &'a Root,
    pub maker: &'a Maker,
    /// The Secret that the maker writes, as far as that is known.
    pub target: SecretName,
}

/// Finds the makers that may write a Secret, without comparing it with every maker.
#[derive(Default)]
pub(super) struct Index<'a> {
    /// The makers whose target is known, by its name.
    known: HashMap<&'a str, Vec<Held<'a>>>,
    /// The makers of which only the namespace is unknown, by the Secret's name.
    unplaced: HashMap<&'a str, Vec<Held<'a>>>,
    /// The makers whose Secret has a placeholder in its name, by that name.
    unnamed: BTreeMap<String, Vec<Held<'a>>>,
}

impl<'a> Index<'a> {
    pub fn new(makers: impl Iterator<Item = Held<'a>>) -> Self {
        let mut index = Self::default();
        for held in makers {
            if is_unknown(&held.target.name) {
                index.unnamed.entry(held.target.name.clone()).or_default().push(held);
            } else if is_unknown(&held.target.namespace) {
                index.unplaced.entry(&held.maker.secret).or_default().push(held);
            } else {
                index.known.entry(&held.maker.secret).or_default().push(held);
            }
        }
        index
    }

    /// The possible makers of a Secret that `root` uses. `sought` is `secret`, as far as it is known.
    pub fn makers_for<'b>(
        &'b self,
        root: &'b Root,
        secret: &'b SecretName,
        sought: &'b SecretName,
    ) -> impl Iterator<Item = &'b Held<'a>> {
        let name = sought.name.as_str();
        let mut lists: Vec<&Vec<Held<'a>>> = Vec::new();
        if is_unknown(name) {
            let named = self.known.iter().chain(&self.unplaced).filter(|(other, _)| may_be(name, other));
            lists.extend(named.map(|(_, list)| list));
            lists.sort_by_key(|list| list.first().map(|held| held.maker.object.id));
        } else {
            lists.extend(self.known.get(name).filter(|_| sought.is_unknown()));
            lists.extend(self.unplaced.get(name));
        }
        lists.extend(self.unnamed.iter().filter(|(other, _)| may_be(name, other)).map(|(_, list)| list));
        let (writing, ineffective) = root.estate.makers_of(secret);
        let certain: HashSet<usize> = writing.iter().chain(&ineffective).map(|it| it.object.id).collect();
        lists.into_iter().flatten().filter(move |held| {
            held.target.may_be(sought)
                && !certain.contains(&held.maker.object.id)
                && (std::ptr::eq(root, held.root) || root.borrows_from(held.root))
        })
    }
}

impl Root {
    /// The root's makers. If the root does not build, these are the makers that were read nevertheless.
    pub(super) fn held_makers(&self) -> impl Iterator<Item = Held<'_>> {
        self.estates().flat_map(|estate| estate.makers.iter()).map(|maker| {
            let mut target = self.as_known(&maker.target(), maker.namespace.is_some());
            match maker.reach {
                Reach::Namespace => {}
                Reach::Pattern => target.name = target.name.replace('*', &placeholder("name")),
                Reach::OtherNamespaces | Reach::Cluster => target.namespace = placeholder("namespace"),
            }
            Held { root: self, maker, target }
        })
    }

    /// The Secret that a reference of this root names, as far as that is known.
    pub(super) fn sought(&self, user: &User, reference: &Use) -> SecretName {
        self.as_known(
            &reference.secret,
            user.has_namespace || reference.secret.namespace != user.object.namespace,
        )
    }

    /// The names of the Secrets that the root makes or uses, each with whether its namespace is known everywhere.
    pub(super) fn placed_names(&self) -> BTreeMap<String, bool> {
        let made = self.held_makers().map(|held| held.target);
        let mut names = BTreeMap::new();
        for secret in made.chain(self.references().into_iter().map(|(_, sought)| sought)) {
            *names.entry(self.unhashed(&secret).name).or_insert(true) &= !is_unknown(&secret.namespace);
        }
        names
    }

    /// Returns `secret`, with a placeholder for its namespace if that is not known.
    fn as_known(&self, secret: &SecretName, states_namespace: bool) -> SecretName {
        let is_assumed = self.assumes_namespace && !states_namespace;
        // A tool must replace a text such as `NAMESPACE`, because no namespace can have that name.
        let is_replaced = !is_unknown(&secret.namespace) && !dns_label(&secret.namespace).is_empty();
        let may_be_set = self.unknowns.has(&[Unknown::Names]) || self.may_be_deployed_unseen;
        if is_assumed || is_replaced || may_be_set {
            SecretName::new(&placeholder("namespace"), &secret.name)
        } else {
            secret.clone()
        }
    }

    fn estates(&self) -> impl Iterator<Item = &Estate> {
        std::iter::once(&self.estate).chain(self.unbuilt.as_deref())
    }

    /// The Secrets that the root's references name, each as written and as far as it is known.
    fn references(&self) -> BTreeSet<(&SecretName, SecretName)> {
        let users = self.estates().flat_map(|estate| estate.users.values());
        let named = users.flat_map(|user| user.uses.iter().map(|it| (&it.secret, self.sought(user, it))));
        let others = self.estates().flat_map(|estate| &estate.unnamed_references);
        named.chain(others.map(|secret| (secret, self.as_known(secret, true)))).collect()
    }
}

/// Gives each root the possible makers of its Secrets. Returns all makers that may be in use, as (id of the object, name of
/// the Secret).
pub(super) fn assign(roots: &mut [Root]) -> HashSet<(usize, String)> {
    let makers = || roots.iter().filter(|root| !root.estate.is_literal()).flat_map(Root::held_makers);
    let all = Index::new(makers());
    let merging = Index::new(makers().filter(|held| held.maker.role == Role::Merges));
    let (mut assigned, mut used) = (Vec::new(), HashSet::new());
    for root in roots.iter() {
        let own = Index::new(root.held_makers().filter(|_| !root.estate.is_literal()));
        let mut possible = BTreeMap::<SecretName, Possible>::new();
        for (secret, sought) in root.references() {
            // As with known makers, a root that creates a Secret takes only merged keys from other roots.
            let indexes =
                if root.estate.own_makers(secret).is_empty() { vec![&all] } else { vec![&own, &merging] };
            for held in indexes.into_iter().flat_map(|index| index.makers_for(root, secret, &sought)) {
                possible.entry(secret.clone()).or_default().add(held.maker);
                used.insert((held.maker.object.id, held.maker.secret.as_str()));
            }
        }
        assigned.push(possible);
    }
    let used = used.into_iter().map(|(id, name)| (id, name.to_owned())).collect();
    for (root, possible) in roots.iter_mut().zip(assigned) {
        root.estate.possible = possible;
    }
    used
}
