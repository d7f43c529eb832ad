//! Reads a folder as kustomize, Flux and Argo CD would: finds its roots and builds each one. The rules about Secrets are
//! elsewhere.
//!
//! A *root* is a set of objects that are applied together, such as the output of one overlay. Nothing is downloaded and no
//! program is run. A build step that needs either is skipped, and reported as a [`Problem`] of the root.
//!
//! | Module | Job |
//! |---|---|
//! | `files`, `location` | reads files from the work tree or a Git revision; locates the scanned folder in the repository |
//! | `paths`, `glob` | resolves `..` and links without leaving the repository; walks folders; `--exclude` |
//! | `loader`, `resource` | parses each file once; tracks an object's names during a build |
//! | `kustomize` | builds one kustomization |
//! | `flux`, `argo`, `deployment` | finds the folder that a Kustomization or an Application deploys, and its settings |
//! | `survey`, `plain`, `graph`, `unlisted` | finds and classifies the kustomizations and files that nothing includes |
//! | `roots`, `naming` | selects the roots and names them |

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

/// Finds and builds the roots of the folder at `location`: the sets of objects that are applied together. Paths in the
/// result are formatted for output, with [`Location::display`].
pub fn read(files: &dyn Files, location: &Location, excludes: &[Exclude]) -> Repository {
    roots::find(files, location, excludes)
}

/// The result of reading a folder of manifests and kustomizations.
#[derive(Default)]
pub struct Repository {
    /// The sets of objects that are applied together, such as one per overlay. Sorted by id.
    pub roots: Vec<Root>,
    /// Problems that belong to no single root, such as an unreadable file that nothing includes.
    pub problems: Vec<Problem>,
    /// The Helm charts whose templates were skipped.
    pub charts: Vec<String>,
    /// Manifests that are in or below a kustomization's folder, but that no kustomization includes.
    pub left_out: Vec<PathBuf>,
    /// The YAML and JSON files that are not part of a kustomize build, including those of Helm charts.
    pub plain_files: Vec<PathBuf>,
    /// The exclude patterns that matched nothing.
    pub unused_excludes: Vec<String>,
}

/// A set of objects that are applied together, such as the output of one overlay or a folder that Flux deploys.
pub struct Root {
    /// An identifier that is unique in the repository, and stable between Git revisions.
    pub id: String,
    /// The display name, usually the folder's path. If the folder is built in several ways, the name also includes the Flux
    /// or Argo CD object that deploys it.
    pub name: String,
    /// The path of the folder from which the objects are built.
    pub folder: String,
    /// Whether the objects come from a kustomize build, and not directly from the manifests in the folder.
    pub is_kustomized: bool,
    /// Whether the folder is possibly unused. This is true if neither Flux nor Argo CD deploys it, and it has no
    /// kustomization or is inside another kustomization's folder.
    pub is_stray: bool,
    /// Whether the build failed. If so, some objects may be missing.
    pub is_broken: bool,
    /// The errors and skipped steps of the build, sorted.
    pub problems: Vec<Problem>,
    /// Maps each generated name with a hash suffix to the name without the suffix.
    pub hashed_names: BTreeMap<String, String>,
    resources: Vec<Resource>,
    /// Objects that no kustomization includes, although their files are next to the files of this build.
    unlisted: Vec<Resource>,
    /// A hash of the kustomizations and patches that were read after a skipped build step. See `Build::inputs`.
    inputs: u64,
}

impl Root {
    /// Returns copies of the built objects. The copies share no memory with other builds, so drop each one after use.
    pub fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.resources.iter().map(Resource::to_object)
    }

    /// Returns the objects that no kustomization includes, although their files are next to the files of this build.
    pub fn unlisted_objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.unlisted.iter().map(Resource::to_object)
    }

    /// A hash for detecting whether an incomplete build changed between two Git revisions. `None` if the build had no
    /// problems.
    pub fn digest(&self) -> Option<u64> {
        self.problems.first()?;
        let mut hasher = DefaultHasher::new();
        self.inputs.hash(&mut hasher);
        self.resources.iter().for_each(|resource| resource.node.to_value().hash(&mut hasher));
        Some(hasher.finish())
    }
}
