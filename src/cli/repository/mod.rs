//! Reads a folder as kustomize, Flux and Argo CD would: finds its roots and builds each one. Knows no rule about Secrets.
//!
//! A *root* is a set of objects that are applied together. Nothing is fetched and no program is run. A step that would need
//! that is skipped and reported as a [`Problem`] of the root.
//!
//! | Module | Job |
//! |---|---|
//! | `files`, `location` | the source of files, which is the work tree or a Git revision; the scanned folder in it |
//! | `paths`, `glob` | resolves `..` and links without leaving the repository; walks folders; `--exclude` |
//! | `loader`, `resource` | parses each file once; an object during a build |
//! | `kustomize` | builds one kustomization |
//! | `flux`, `argo`, `deployment` | which folder a Kustomization or an Application deploys, and with which settings |
//! | `survey`, `plain`, `graph`, `unlisted` | which kustomizations and files nothing includes, and what such a file is |
//! | `roots`, `naming` | decides what is a root, and what it is called |

mod argo;
mod deployment;
mod files;
mod flux;
mod glob;
mod graph;
mod kustomize;
mod loader;
mod location;
mod naming;
mod paths;
mod plain;
mod problem;
mod resource;
mod roots;
mod survey;
mod unlisted;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::PathBuf;

pub use files::{FileKind, Files, WorkTree};
pub use glob::Exclude;
pub use location::Location;
pub use problem::{Problem, ProblemKind};

use super::input::object::Object;
use resource::Resource;

/// Finds and builds the roots of the folder at `location`. Files and folders in the result are named as the user would.
pub fn read(files: &dyn Files, location: &Location, excludes: &[Exclude]) -> Repository {
    roots::find(files, location, excludes)
}

/// What a folder holds.
#[derive(Default)]
pub struct Repository {
    /// Sorted by id.
    pub roots: Vec<Root>,
    /// Problems outside any root, such as an unreadable file that nothing includes.
    pub problems: Vec<Problem>,
    /// The Helm charts whose templates were skipped.
    pub charts: Vec<String>,
    /// Files with objects that are in or below a kustomization's folder, and that nothing includes.
    pub left_out: Vec<PathBuf>,
    /// The YAML and JSON files that kustomize has nothing to do with, including those of charts.
    pub plain_files: Vec<PathBuf>,
    /// The exclude patterns that matched nothing.
    pub unused_excludes: Vec<String>,
}

/// Objects that are applied together.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct Root {
    /// Unique, and stable between revisions.
    pub id: String,
    /// For people: the folder, and what deploys it if the folder is several roots.
    pub name: String,
    /// The folder that is built.
    pub folder: String,
    /// False if it is only the manifests of a plain folder.
    pub is_kustomized: bool,
    /// Whether a Flux Kustomization or an Argo CD Application names it.
    pub is_deployed: bool,
    /// Whether nothing suggests that it is applied: it is not deployed, and is a plain folder or lies in another
    /// kustomization's folder.
    pub is_stray: bool,
    /// Whether it cannot be built. Its objects are incomplete then.
    pub is_broken: bool,
    /// Why it is broken, or else which steps were skipped. Sorted.
    pub problems: Vec<Problem>,
    /// For each generated name with a hash, the name without it.
    pub hashed_names: BTreeMap<String, String>,
    resources: Vec<Resource>,
    /// The objects of files that lie beside its own, and that nothing includes.
    unlisted: Vec<Resource>,
    /// See `Build::inputs`.
    inputs: u64,
}

impl Root {
    /// Its objects. Roots share their parsed files, but these copies do not, so drop each when you are done with it.
    pub fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.resources.iter().map(Resource::to_object)
    }

    /// The objects of files that lie beside its own, and that nothing includes.
    pub fn unlisted_objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.unlisted.iter().map(Resource::to_object)
    }

    /// If it is only partly built, a hash that shows whether it differs between two revisions.
    pub fn digest(&self) -> Option<u64> {
        self.problems.first()?;
        let mut hasher = DefaultHasher::new();
        self.inputs.hash(&mut hasher);
        self.resources.iter().for_each(|resource| resource.node.to_value().hash(&mut hasher));
        Some(hasher.finish())
    }
}
