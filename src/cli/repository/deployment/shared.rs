//! Builds a folder once for all deployments that differ only in what follows the build, such as Flux's variables.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use super::artifact::Rules;
use super::output::Output;
use super::source::{Flux, Method, Source};
use super::variables::Scalars;
use crate::cli::input::object::Place;
use crate::cli::input::yaml::Node;

#[derive(Default)]
pub(crate) struct Shared {
    /// The builds by [`key`]. Most are needed once, so a build is kept only from its second use on.
    builds: HashMap<String, Option<Box<Output>>>,
    rules: Rules,
    pub(super) scalars: Scalars,
}

impl Shared {
    /// Returns the result of `build` for `source`. It shares its YAML nodes with the results for equal sources.
    pub(super) fn get(&mut self, source: &Source, build: impl FnOnce(&mut Rules) -> Output) -> Output {
        let build = || build(&mut self.rules);
        match self.builds.entry(key(source)) {
            Entry::Occupied(entry) => {
                Output::clone(entry.into_mut().get_or_insert_with(|| Box::new(build())))
            }
            Entry::Vacant(entry) => {
                entry.insert(None);
                build()
            }
        }
    }
}

/// All that the build of `source` depends on. That includes the positions of the settings, because findings point there.
fn key(Source { folder, method, .. }: &Source) -> String {
    let written = |node: &Node| format!("{} at {:?}", node.to_value(), Place::of(node));
    let fields = |edits: &Node| -> Vec<String> {
        edits.entries().iter().map(|(field, value)| format!("{field} {}", written(value))).collect()
    };
    match method {
        Method::Flux(Flux { edits, packing, .. }) => {
            let ignore = packing.ignore.as_ref().map(written);
            format!(
                "{folder:?} flux {:?} {} {} {ignore:?}",
                fields(edits),
                packing.is_from_git,
                packing.is_known
            )
        }
        Method::Kustomize { edits } => format!("{folder:?} kustomize {:?}", fields(edits)),
        Method::Directory(directory) => format!("{folder:?} directory {}", directory.key),
        Method::Missing | Method::Chart(_) => String::new(),
    }
}
