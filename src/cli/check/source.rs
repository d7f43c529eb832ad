//! The roots of the input, each with its manifests. The files that are in no root form the first.

use std::collections::HashMap;
use std::rc::Rc;

use super::manifest::{Identity, Manifest, Settings};
use super::previous::RootKey;
use super::report::{Entry, Finding};
use crate::cli::input::object::Item;
use crate::cli::repository::Root;

#[derive(Default)]
pub(crate) struct Source {
    pub(crate) root: Root,
    pub(crate) key: RootKey,
    /// Those that get a result, or can affect one.
    pub(crate) manifests: Vec<Rc<Manifest>>,
    /// The number of objects that `check` does not need, such as Services.
    pub(crate) skipped: usize,
    /// Whether the root is one of several versions, such as an overlay. It counts only where no other takes its place.
    pub(crate) is_overlay: bool,
}

impl Source {
    pub(crate) fn of_root(root: Root, key: RootKey, settings: &Settings) -> Self {
        let mut source = Self { key, ..Self::default() };
        for (object, flux) in root.applied_objects() {
            source.add(Manifest::new(object, root.variant_of.is_some(), flux, settings));
        }
        Self { root, ..source }
    }

    /// Adds one YAML document of a file, or one item of a `List`.
    pub(crate) fn add_item(&mut self, item: Item, settings: &Settings) {
        let manifest = match item {
            Item::Object(object) => Manifest::of_file(object, settings),
            Item::Patch(object, note) => Manifest::of_part(&object, &note, &settings.namespace),
            Item::Broken(place, problem) => Manifest::of_entry(Entry::unreadable(&place, &problem)),
            Item::UnreadableFile(place, problem) => {
                Manifest::of_entry(Entry { on_stderr: true, ..Entry::unreadable(&place, &problem) })
            }
            Item::Template(place, note) => {
                self.skipped += 1;
                Manifest::of_entry(Entry {
                    findings: vec![Finding::part_of_object(&note)],
                    ..Entry::at(&place)
                })
            }
            Item::Other => return self.skipped += 1,
        };
        self.add(manifest);
    }

    fn add(&mut self, manifest: Manifest) {
        self.skipped += usize::from(manifest.is_skipped);
        if manifest.is_indexed() || !manifest.entries.is_empty() {
            self.manifests.push(Rc::new(manifest));
        }
    }

    /// Whether both roots are deployed from one branch. The work tree is only one of two.
    pub(crate) fn shares_branch_with(&self, other: &Self) -> bool {
        self.root.routes.iter().any(|own| other.root.routes.iter().any(|it| it.branch() == own.branch()))
    }

    /// Whether both roots have an object with a result or a fact, but with different content.
    pub(crate) fn contradicts(&self, other: &Self) -> bool {
        let own: HashMap<&Identity, _> = self.manifests.iter().map(|it| (&it.identity, it)).collect();
        let mut compared = other.manifests.iter().filter(|it| it.is_indexed() && !it.is_skipped);
        compared
            .any(|it| own.get(&it.identity).is_some_and(|own| own.node != it.node || own.makers != it.makers))
    }
}
