//! Finds the keys that a change adds to the makers of a root that is already deployed.

use std::collections::{BTreeSet, HashMap};

use super::BaseRoot;
use crate::scan::SecretName;
use crate::scan::makers::{Maker, Reach};
use crate::scan::roots::Root;
use crate::scan::unknown::may_be;

/// What a change adds to one maker.
pub(crate) struct AddedKeys<'a> {
    /// The keys that the Secret certainly lacked in the base revision.
    pub(crate) keys: BTreeSet<&'a str>,
    /// Whether the base revision neither made nor used the Secret.
    pub(crate) is_new_secret: bool,
    /// Whether the release or Application is the same as in the base revision. A renamed one is installed anew.
    pub(crate) is_upgrade: bool,
}

/// The makers of one Secret each, with the hooks that hold the place of a Secret for a while.
fn makers(root: &Root) -> impl Iterator<Item = &Maker> {
    let all = root.facts().makers.iter().chain(root.facts().order.all_temporary_copies());
    all.filter(|maker| maker.reach == Reach::Namespace)
}

/// The keys that the makers of `root` write into each Secret. `None` if they are not all known.
pub(super) fn written_keys(root: &Root) -> HashMap<SecretName, Option<BTreeSet<String>>> {
    let mut written = HashMap::new();
    for maker in makers(root) {
        let keys: &mut Option<_> = written.entry(maker.target()).or_insert(Some(BTreeSet::new()));
        *keys = keys.take().zip(maker.keys.as_ref()).map(|(keys, more)| &keys | more);
    }
    written
}

/// Compares each maker of `root` with `base`. Yields the id of its object.
pub(super) fn of_root<'a>(
    root: &'a Root,
    base: &'a BaseRoot,
    is_upgrade: bool,
) -> impl Iterator<Item = (usize, AddedKeys<'a>)> {
    makers(root).filter_map(move |maker| {
        let secret = maker.target();
        let old = match base.written_keys.get(&secret) {
            Some(keys) => Some(keys.as_ref()?),
            // Something else has made it so far, with unknown keys.
            None if base.used.contains(&root.unhashed(&secret)) => return None,
            None => None,
        };

        let is_new = |key: &&str| {
            old.is_none_or(|old| !old.contains(*key) && !old.iter().any(|earlier| may_be(earlier, key)))
        };
        let keys: BTreeSet<_> = maker.known_keys().iter().map(String::as_str).filter(is_new).collect();
        let added = AddedKeys { keys, is_new_secret: old.is_none(), is_upgrade };
        (!added.keys.is_empty()).then_some((maker.object.id, added))
    })
}
