//! Works out what a borrowed Secret has in each cluster of its user. A key that one cluster has does not help in another.

use std::collections::{BTreeSet, HashMap};

use super::cross_root::Lenders;
use super::{Destination, Environment, Root};
use crate::rules::text::first_of;
use crate::scan::SecretName;
use crate::scan::collect::links::{Borrowed, Cause, Doubt};
use crate::scan::makers::{Maker, any_creates};
use crate::scan::unknown::is_unknown;

/// The maximum number of roots that a message names.
const MAX_NAMED: usize = 3;

/// A root that writes a Secret which another root uses.
pub(super) struct Lender<'a> {
    pub(crate) index: usize,
    pub(crate) root: &'a Root,
    pub(crate) makers: Vec<&'a Maker>,
    /// All keys that `makers` write, if those are known.
    keys: Option<BTreeSet<String>>,
}

impl<'a> Lender<'a> {
    pub(super) fn new(index: usize, root: &'a Root, makers: Vec<&'a Maker>) -> Self {
        let sets: Option<Vec<_>> = makers.iter().map(|maker| root.facts().keys_of(maker)).collect();
        Self { index, root, makers, keys: sets.map(|sets| sets.into_iter().flatten().collect()) }
    }

    fn creates(&self) -> bool {
        any_creates(&self.makers)
    }

    fn lists(&self, key: &str) -> bool {
        match &self.keys {
            Some(keys) => keys.contains(key),
            None => self.makers.iter().any(|maker| maker.known_keys().contains(key)),
        }
    }

    fn may_write(&self, key: &str) -> bool {
        self.keys.as_ref().is_none_or(|keys| keys.contains(key) || keys.iter().any(|it| is_unknown(it)))
    }
}

/// What the users in one root require of a Secret.
#[derive(Default)]
pub(super) struct Need<'a> {
    keys: BTreeSet<&'a str>,
    /// The clusters of the Applications that name the Secret in the values of a remote chart.
    remote: BTreeSet<&'a Destination>,
}

pub(super) fn needs(root: &Root) -> HashMap<&SecretName, Need<'_>> {
    let mut needs = HashMap::<_, Need<'_>>::new();
    for user in root.facts().users.iter() {
        let destination = root.facts().context.destinations.get(&user.object.id);
        for used in user.uses.iter().filter(|used| !used.optional) {
            let need = needs.entry(&used.secret).or_default();
            need.keys.extend(used.key.as_deref());
            need.remote.extend(destination);
        }
    }
    needs
}

/// Combines what `lenders` write into `secret`, as far as that holds in every cluster of `root`.
pub(super) fn borrow(
    all: &Lenders<'_>,
    root: &Root,
    secret: &SecretName,
    need: Option<&Need<'_>>,
    lenders: &[Lender<'_>],
) -> Borrowed {
    let mut borrowed = Borrowed { keys: keys_of(lenders), ..Borrowed::default() };
    let Some(need) = need else { return with_makers(borrowed, lenders.iter()) };

    let own_keys = root.facts().listed_keys(secret, &root.facts().own_makers(secret));
    let keys: Vec<_> = need.keys.difference(&own_keys).copied().collect();
    let anywhere = [Environment::default()];
    let environments = if root.environments.is_empty() { &anywhere } else { root.environments_of_users() };
    let mut lacking = Vec::new();
    for environment in environments {
        let cluster = Cluster::new(all, root, environment, lenders);
        let makers = cluster.lenders.iter().flat_map(|lender| &lender.makers);
        borrowed.by_cluster.insert(makers.map(|maker| maker.object.id).collect());
        if cluster.lacks_any(&keys, &mut borrowed) {
            lacking.push(cluster);
        }
    }

    if let Some(creator) = lenders.iter().find(|it| it.creates())
        && may_miss_a_cluster(all, root, need, lenders)
    {
        borrowed.doubt.get_or_insert(Doubt { lender: creator.root.name.clone(), cause: Cause::OtherCluster });
    }

    // A SealedSecret that a script applies is sealed for one cluster, so it says nothing about further ones.
    let is_by_script = lenders.iter().any(|it| !root.borrows_from(it.root));
    if is_by_script && lenders.len() < environments.len().max(all.rivals.of(&root.inventory).len()) {
        borrowed.unconfirmed_keys.extend(keys.iter().map(|key| (*key).to_owned()));
    }

    let short: BTreeSet<_> = lacking.iter().flat_map(|it| &it.lenders).map(|lender| lender.index).collect();
    let (first, rest): (Vec<_>, Vec<_>) = lenders.iter().partition(|it| short.contains(&it.index));
    if let Some(cluster) = lacking.iter().find(|cluster| cluster.lenders.len() < lenders.len()) {
        let sets = lacking.iter().filter_map(|cluster| keys_of(cluster.lenders.iter().copied()));
        borrowed.keys = sets.reduce(|left, right| &left & &right);
        borrowed.lacking_in = Some(if first.is_empty() {
            format!("in what {}", cluster.environment.describe())
        } else {
            format!("as made in {}", first_of(first.iter().map(|it| it.root.name.clone()), MAX_NAMED))
        });
    }

    // A finding points to the first maker.
    with_makers(borrowed, first.into_iter().chain(rest))
}

/// Whether the Secret may be needed in a cluster that is no environment of `root`, and that gets no maker. That can be the
/// destination of a remote chart, or a cluster that a generator selects.
fn may_miss_a_cluster(all: &Lenders<'_>, root: &Root, need: &Need<'_>, lenders: &[Lender<'_>]) -> bool {
    let selects = |other: &&Destination| root.environments.iter().any(|it| it.destination.may_select(other));
    let mut clusters = need.remote.iter().copied().chain(all.destinations.iter().copied().filter(selects));
    clusters.any(|destination| {
        let cluster = Environment::at(destination.clone());
        !lenders.iter().any(|it| it.creates() && cluster.may_hold(it.root))
    })
}

fn with_makers<'a>(borrowed: Borrowed, lenders: impl Iterator<Item = &'a Lender<'a>>) -> Borrowed {
    Borrowed { makers: lenders.flat_map(|it| &it.makers).copied().cloned().collect(), ..borrowed }
}

/// The keys that `lenders` write together, if all of those are known.
fn keys_of<'a>(lenders: impl IntoIterator<Item = &'a Lender<'a>>) -> Option<BTreeSet<String>> {
    let sets: Vec<_> = lenders.into_iter().map(|it| it.keys.as_ref()).collect::<Option<_>>()?;
    Some(sets.into_iter().flatten().cloned().collect())
}

/// One cluster of a Secret's user.
struct Cluster<'a> {
    all: &'a Lenders<'a>,
    user: &'a Root,
    environment: &'a Environment,
    /// The lenders that may be here.
    lenders: Vec<&'a Lender<'a>>,
    /// Whether only other clusters get the Secret.
    lacks_creator: bool,
}

impl<'a> Cluster<'a> {
    fn new(
        all: &'a Lenders<'a>,
        user: &'a Root,
        environment: &'a Environment,
        of_user: &'a [Lender<'a>],
    ) -> Self {
        // A lender that is surely here keeps out its rivals that only may be.
        let sure: Vec<_> = of_user.iter().filter(|it| environment.holds(it.root)).collect();
        let may_be_here = |lender: &&Lender<'_>| {
            let is_displaced = || sure.iter().any(|it| it.root.inventory.is_rival_of(&lender.root.inventory));
            environment.holds(lender.root) || environment.admits(lender.root) && !is_displaced()
        };

        let lenders: Vec<_> = of_user.iter().filter(may_be_here).collect();
        let lacks_creator = of_user.iter().any(Lender::creates) && !lenders.iter().any(|it| it.creates());
        Self { all, user, environment, lenders, lacks_creator }
    }

    /// Whether one of `keys` is certainly missing here. Records in `borrowed` what is uncertain.
    fn lacks_any(&self, keys: &[&str], borrowed: &mut Borrowed) -> bool {
        if self.lacks_creator {
            borrowed.unconfirmed_keys.extend(keys.iter().map(|key| (*key).to_owned()));
            return false;
        }

        let mut doubt = borrowed.doubt.take();
        let mut lacks_key = false;
        for key in keys {
            lacks_key |= !self.lenders.iter().any(|it| it.may_write(key));
            doubt = doubt.or_else(|| self.doubt(|it| it.may_write(key)));
            if !self.lenders.iter().any(|it| it.lists(key)) || self.doubt(|it| it.lists(key)).is_some() {
                borrowed.unconfirmed_keys.insert((*key).to_owned());
            }
        }
        borrowed.doubt = doubt.or_else(|| self.doubt(Lender::creates));
        lacks_key
    }

    /// Why the cluster may get none of the lenders that are good. `None` if there is no such doubt, or no good lender.
    fn doubt(&self, is_good: impl Fn(&Lender<'a>) -> bool) -> Option<Doubt> {
        let (good, bad): (Vec<_>, Vec<_>) = self.lenders.iter().copied().partition(|it| is_good(it));
        let indices: BTreeSet<_> = good.iter().map(|it| it.index).collect();

        let mut first = None;
        for lender in good {
            // The clusters of a root's remote charts are compared apart from this.
            let may_be_here =
                self.environment.may_hold(lender.root) || !self.user.remote_environments.is_empty();
            let cause = match self.replacement_of(lender, &indices, &bad) {
                Some(cause) => cause,
                None if may_be_here => return None,
                None => Cause::OtherName,
            };
            first.get_or_insert(Doubt { lender: lender.root.name.clone(), cause });
        }
        first
    }

    /// Finds a root that the cluster may get in place of `lender`, and that is not `good`: one of the `bad` lenders, or a rival.
    fn replacement_of(
        &self,
        lender: &Lender<'_>,
        good: &BTreeSet<usize>,
        bad: &[&Lender<'_>],
    ) -> Option<Cause> {
        let inventory = &lender.root.inventory;
        let lacks_key = |root: &Root| Cause::LacksKey(root.name.clone());
        let mut creators = bad.iter().filter(|it| it.creates() && lender.creates()).map(|it| it.root);
        if self.environment.holds(lender.root) {
            return creators.find(|it| it.inventory.is_rival_of(inventory)).map(lacks_key);
        }

        let may_replace = |rival: &&Root| {
            // What nothing deploys does not replace what something does.
            let is_as_likely = !rival.environments.is_empty() || lender.root.environments.is_empty();
            let is_in_reach = self.user.borrows_from(rival) || !self.user.borrows_from(lender.root);
            is_as_likely && is_in_reach && self.environment.admits(rival)
        };
        if let Some(creator) = creators.find(may_replace) {
            return Some(lacks_key(creator));
        }
        let rivals = self.all.rivals.of(inventory);
        let mut rivals = rivals.difference(good).filter_map(|index| self.all.roots.get(*index));
        rivals.find(may_replace).map(|rival| Cause::Replaced(rival.name.clone()))
    }
}
