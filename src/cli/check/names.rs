//! Searches the names of one kind and namespace, without comparing a name with all of them.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Included, Unbounded};

use crate::rules::suggestion;

/// How many names to compare on each side of the wanted one, in each order.
const NEIGHBOURS: usize = 16;

#[derive(Default)]
pub(crate) struct Names {
    forwards: BTreeSet<String>,
    /// Each name written backwards, so that names with the same end are neighbours.
    backwards: BTreeSet<String>,
}

impl Names {
    pub(crate) fn insert(&mut self, name: &str) {
        self.forwards.insert(name.to_owned());
        self.backwards.insert(reversed(name));
    }

    /// The name for which `name` is probably a typo. A typo leaves the start or the end of a name intact, so only the names
    /// that begin or end most like it are compared.
    pub(crate) fn nearest(&self, name: &str) -> Option<String> {
        let name = name.to_lowercase();
        let mut candidates: BTreeSet<_> = neighbours(&self.forwards, &name).map(str::to_owned).collect();
        candidates.extend(neighbours(&self.backwards, &reversed(&name)).map(reversed));
        suggestion::nearest(&name, candidates.iter().map(String::as_str)).map(str::to_owned)
    }
}

fn neighbours<'a>(names: &'a BTreeSet<String>, name: &str) -> impl Iterator<Item = &'a str> {
    let before = names.range::<str, _>((Unbounded, Excluded(name))).rev().take(NEIGHBOURS);
    let after = names.range::<str, _>((Included(name), Unbounded)).take(NEIGHBOURS);
    before.chain(after).map(String::as_str)
}

fn reversed(name: &str) -> String {
    name.chars().rev().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_at_either_end_is_found_among_thousands() {
        let mut names = Names::default();
        names.insert("team-payments-db");
        for number in 0..2_000 {
            names.insert(&format!("team-{number}-db"));
        }
        for typo in ["eam-payments-db", "team-paymnets-db", "team-payments-bd", "team-payments-da"] {
            assert_eq!(names.nearest(typo).as_deref(), Some("team-payments-db"), "{typo}");
        }
        assert_eq!(names.nearest("team-invoices-db"), None);
    }
}
