//! Reads what the objects of Flux and Argo CD deploy.
//!
//! Here a *deployment* is not the Kubernetes kind. It is the instruction of a *deployer*, such as a Flux Kustomization or an
//! Argo CD Application, to apply some folders or charts with certain settings. A *plain* manifest is a file that is applied
//! without being listed in a kustomization.

mod build;
pub mod fields;
mod origins;

use std::collections::BTreeSet;
use std::fmt::Write as _;

pub use build::Output;
pub use origins::{Located, Origin, Origins};

use super::argo::{self, Directory};
use super::chart::{self, Release, Values};
use super::files::FileKind;
use super::flux::{self, Variables};
use super::kustomize::Build;
use super::loader::Loader;
use super::problem::{Problem, ProblemKind};
use super::resource::Resource;
use crate::api::Message;
use crate::cli::input::yaml::Node;

const OTHER_REPOSITORY: Message = Message::new("this path is not in the repository, or is not known yet", "");

/// An object that deploys folders or charts.
pub struct Deployer {
    pub object: Resource,
    /// The object's name in reports, such as `Kustomization flux-system/apps`.
    pub by: String,
    /// The object's index in its build. `None` for an Application that an ApplicationSet generates.
    pub position: Option<usize>,
    /// The fields of that ApplicationSet that were not followed.
    pub skipped: BTreeSet<Problem>,
}

/// Returns the deployers in `build`, and those that its ApplicationSets generate. Adds the generators that cannot be run to
/// `unfollowed`.
pub fn deployers(
    loader: &mut Loader<'_>,
    build: &mut Build,
    unfollowed: &mut BTreeSet<Problem>,
) -> Vec<Deployer> {
    let mut found: Vec<_> = Deployer::among(&build.resources).collect();
    for set in build.resources.iter().filter(|object| argo::is_set(object)) {
        let mut expanded = argo::expand(loader, set);
        found.append(&mut expanded.applications);
        unfollowed.append(&mut expanded.unfollowed);
        build.files.extend(expanded.files.iter().map(|file| loader.paths.location.display(file).into()));
    }
    found
}

impl Deployer {
    pub fn among(objects: &[Resource]) -> impl Iterator<Item = Self> {
        let deployers =
            objects.iter().zip(0..).filter(|(it, _)| argo::is_application(it) || flux::is_deployer(it));
        deployers.map(|(object, position)| Self {
            object: object.clone(),
            by: describe(object),
            position: Some(position),
            skipped: BTreeSet::new(),
        })
    }

    /// Returns the paths that the object names, each with its repository.
    pub fn paths(&self, origins: &Origins) -> Vec<(Origin, String)> {
        if argo::is_application(&self.object) {
            argo::paths(&self.object)
        } else {
            flux::path(&self.object, origins).into_iter().collect()
        }
    }

    /// Reads what the object deploys. `holder` is the build that it is part of.
    ///
    /// This also changes the object's Helm values in `holder`. The scan rules find Secrets in inline values by the names of the
    /// fields. So a remote chart gets all its values inline. A local chart gets none, because its own build has them.
    pub fn read(self, loader: &mut Loader<'_>, origins: &Origins, holder: &mut Build) -> Deployment {
        let Self { object, by, position, skipped } = self;
        let deployment = Deployment { by, skipped, ..Deployment::default() };
        let mut reader = Reader { loader, origins, holder, deployment };
        let rewritten = if argo::is_application(&object) {
            argo::read(&mut reader, &object)
        } else {
            flux::read(&mut reader, &object)
        };
        let Reader { holder, mut deployment, .. } = reader;
        if let Some(node) = rewritten {
            match position.and_then(|position| holder.resources.get_mut(position)) {
                Some(object) => object.node = node,
                None if argo::has_inline_values(&node) => holder.resources.push(Resource::generated(node)),
                None => {}
            }
        }
        if deployment.sources.is_empty() {
            deployment.unfollowed.append(&mut deployment.skipped);
        }
        deployment
    }
}

/// What one deployer applies. All its sources together are one root.
#[derive(Default)]
pub struct Deployment {
    by: String,
    /// The folders and charts in this repository. If several define an object, the last one wins.
    pub sources: Vec<Source>,
    /// The fields that may change the objects of `sources`, and were not followed.
    pub skipped: BTreeSet<Problem>,
    /// Whatever else the deployer applies and the scan cannot read, such as a path in another repository.
    pub unfollowed: BTreeSet<Problem>,
}

pub struct Source {
    /// The field that names the folder, so that errors can point to its line.
    pub path: Node,
    pub folder: String,
    pub method: Method,
    /// The namespace of the objects that have none.
    pub default_namespace: Option<Node>,
    /// Flux's `commonMetadata`: the labels and annotations for every object.
    pub common_metadata: Node,
}

/// How the objects of a folder are built. `edits` are the fields that the deployer adds to the folder's kustomization.
pub enum Method {
    /// The folder does not exist.
    Missing,
    /// Flux builds the folder's kustomization, or generates one. `ignore` is the `spec.ignore` of the source.
    Flux {
        edits: Node,
        variables: Option<Variables>,
        ignore: Option<Node>,
    },
    Kustomize {
        edits: Node,
    },
    Directory(Directory),
    Chart(Release),
}

impl Source {
    pub fn new(path: &Node, folder: String, method: Method) -> Self {
        Self { path: path.clone(), folder, method, default_namespace: None, common_metadata: Node::default() }
    }
}

impl Deployment {
    /// Serializes the settings as a cache key. Deployments with the same key give the same objects.
    pub fn settings(&self) -> String {
        let mut key = String::new();
        for Source { folder, method, default_namespace, common_metadata, .. } in &self.sources {
            let namespace = default_namespace.as_ref().map(Node::text);
            let _ = write!(key, "{folder:?} {namespace:?} {} ", common_metadata.to_value());
            let _ = match method {
                Method::Missing => writeln!(key, "missing {}", self.by),
                Method::Flux { edits, variables, ignore } => {
                    let variables = variables.as_ref().map(Variables::key);
                    writeln!(
                        key,
                        "flux {} {variables:?} {:?}",
                        edits.to_value(),
                        ignore.as_ref().map(Node::text)
                    )
                }
                Method::Kustomize { edits } => writeln!(key, "kustomize {}", edits.to_value()),
                Method::Directory(directory) => writeln!(key, "directory {}", directory.key),
                Method::Chart(release) => writeln!(key, "chart {}", release.settings()),
            };
        }
        for problem in &self.skipped {
            let _ = writeln!(key, "{} {}", problem.place.file_and_line(), problem.message);
        }
        key
    }

    /// The name that tells this deployment from others of the same folder: that of its release, or else of its deployer.
    pub fn name(&self) -> String {
        let Some(release) = self.releases().next() else { return self.by.clone() };
        match release.namespace.as_ref().and_then(Node::text) {
            Some(namespace) => format!("release {namespace}/{}", release.name),
            None => format!("release {}", release.name),
        }
    }

    /// Returns the releases of the local charts, in the order of the sources.
    pub fn releases(&self) -> impl Iterator<Item = &Release> {
        self.sources.iter().filter_map(|source| match &source.method {
            Method::Chart(release) => Some(release),
            _ => None,
        })
    }
}

/// The steps of reading a deployer that Flux and Argo CD have in common.
pub struct Reader<'r, 'a> {
    pub loader: &'r mut Loader<'a>,
    pub origins: &'r Origins,
    /// The build that the deployer is part of.
    pub holder: &'r mut Build,
    pub deployment: Deployment,
}

impl Reader<'_, '_> {
    /// Finds the folder `path`, which is written in the field `node`. If there is none, records the cause and returns `None`.
    pub fn folder(&mut self, origin: &Origin, path: &str, node: &Node) -> Option<String> {
        match self.origins.locate(&mut self.loader.paths, origin, path) {
            Located::Found(folder, FileKind::Folder) => return Some(folder),
            // A field that was not followed may change the path, or drop the whole deployer.
            Located::Found(folder, _) | Located::Missing(folder) if self.deployment.skipped.is_empty() => {
                self.deployment.sources.push(Source::new(node, folder, Method::Missing));
            }
            _ => drop(self.deployment.unfollowed.insert(Problem::at(
                ProblemKind::Remote,
                node,
                OTHER_REPOSITORY,
            ))),
        }
        None
    }

    /// Reports the fields of `map` that are not in `known`. `path` is the name of `map` in messages.
    pub fn skip_unknown(&mut self, map: Option<&Node>, path: &str, known: &[&str]) {
        if let Some(map) = map {
            self.deployment.skipped.extend(fields::unknown(map, path, known));
        }
    }

    /// Converts the settings in `spec` to the fields of a kustomization in `folder`. `names` maps each field of `spec` to its
    /// name in a kustomization. Empty fields are left out.
    pub fn edits(&mut self, spec: &Node, names: &[(&str, &str)], folder: &str) -> Node {
        let mut spec = spec.clone();
        if spec.get("ignoreMissingComponents").is_some_and(Node::is_true) {
            let exists = |entry: &&Node| self.loader.paths.resolve(folder, entry.text_at(&[])).is_ok();
            let existing = spec.with_items(spec.items_at(&["components"]).iter().filter(exists).cloned());
            spec = spec.with("components", existing);
        }
        let is_set = |value: &&Node| value.depth() > 0 || value.text().is_some_and(|text| !text.is_empty());
        let edit = |(from, to): &(&str, &str)| Some(((*to).into(), spec.get(from).filter(is_set)?.clone()));
        spec.with_entries(names.iter().filter_map(edit))
    }

    /// Merges the values of a remote chart. Values that cannot be read break nothing, because the chart is not built.
    pub fn remote_values(&mut self, values: &[Values]) -> Node {
        let mut build = Build::default();
        let merged = chart::merged_values(self.loader, values, &mut build);
        let problems =
            build.problems.into_iter().map(|problem| Problem { kind: ProblemKind::Remote, ..problem });
        self.deployment.unfollowed.extend(problems);
        self.holder.files.extend(build.files);
        merged
    }
}

/// Formats an object's kind, namespace and name, as in `Kustomization flux-system/apps`.
pub fn describe(object: &Resource) -> String {
    match object.namespace() {
        "" => object.describe(),
        namespace => format!("{} {namespace}/{}", object.kind(), object.name()),
    }
}

/// Returns the string at `path`, unless it is missing or empty.
pub fn stated<'a>(node: &'a Node, path: &[&str]) -> Option<&'a Node> {
    node.field(path).filter(|value| value.text().is_some_and(|text| !text.is_empty()))
}
