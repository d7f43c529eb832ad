//! The roots of the input, each with its manifests. The files that are in no root form the first.

use std::collections::HashMap;
use std::rc::Rc;

use super::manifest::{Identity, Manifest, Settings};
use super::previous::RootKey;
use super::report::{Entry, Finding};
use crate::api::Kind;
use crate::cli::input::object::{Item, Object, Place};
use crate::cli::input::yaml::Node;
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
        self.add(Rc::new(manifest));
    }

    fn add(&mut self, manifest: Rc<Manifest>) {
        self.skipped += usize::from(manifest.is_skipped);
        if manifest.is_indexed() || !manifest.entries.is_empty() {
            self.manifests.push(manifest);
        }
    }

    /// Whether both roots are deployed from one branch. The work tree is only one of two.
    pub(crate) fn shares_branch_with(&self, other: &Self) -> bool {
        self.root.routes.iter().any(|own| other.root.routes.iter().any(|it| it.branch() == own.branch()))
    }

    /// Whether both roots have an object with a result or a fact, but with different content.
    pub(crate) fn contradicts(&self, other: &Self) -> bool {
        let own: HashMap<&Identity, _> = self.manifests.iter().map(|it| (&it.identity, &it.node)).collect();
        let mut compared = other.manifests.iter().filter(|it| it.is_indexed() && !it.is_skipped);
        compared.any(|it| own.get(&it.identity).is_some_and(|node| **node != it.node))
    }
}

/// Lets the overlays of a base share the manifests that they leave as they are.
#[derive(Default)]
pub(crate) struct Catalog(HashMap<Place, Rc<Manifest>>);

impl Catalog {
    pub(crate) fn read(&mut self, root: Root, key: RootKey, settings: &Settings) -> Source {
        let mut source = Source { key, ..Source::default() };
        let is_sample = root.variant_of.is_some();
        for (tree, flux) in root.applied_objects() {
            let node = &tree.node;
            let place = Place::of(node);
            // What a cluster stores of the PostgreSQL kinds depends on the root's previous version.
            let is_same = |last: &&Rc<Manifest>| {
                last.kind().is_none_or(|kind| kind == Kind::SecretContract)
                    && last.is_sample == is_sample
                    && last.flux == flux
                    && last.node == *node
                    && has_same_places(&last.node, node)
            };
            let shared = self.0.get(&place).filter(is_same).cloned();
            let manifest = shared
                .unwrap_or_else(|| Rc::new(Manifest::new(Object::new(tree), is_sample, flux, settings)));

            self.0.insert(place, Rc::clone(&manifest));
            source.add(manifest);
        }
        Source { root, ..source }
    }
}

/// Whether each field of two equal nodes comes from the same line. A patch may set the value that a field already has.
fn has_same_places(node: &Node, other: &Node) -> bool {
    node.line == other.line
        && node.origin().map(|it| &it.file) == other.origin().map(|it| &it.file)
        && node.children().zip(other.children()).all(|(child, other)| has_same_places(child, other))
}
