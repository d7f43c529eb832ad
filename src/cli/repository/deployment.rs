//! Builds a folder the way Flux or Argo CD would before applying it.
//!
//! Here a *deployment* is not the Kubernetes kind. It is the instruction of a Flux Kustomization or an Argo CD Application
//! to apply one folder with certain settings. A *plain* manifest is a file that is applied without being listed in a
//! kustomization.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::glob::Pattern;
use super::kustomize::{Build, Builder, Kustomization, Stop};
use super::paths::{Found, Unresolved};
use super::plain::{self, Plain};
use super::problem::{Problem, ProblemKind};
use super::resource::Resource;
use super::segments::{ancestors, below};
use super::variables::Variables;
use crate::api::Message;
use crate::cli::input::yaml::Node;

const PLUGIN: Message = Message::new("a plugin of Argo CD is not run", "");

pub struct Deployment {
    /// The Flux or Argo CD object that deploys the folder, such as `Kustomization flux-system/apps`.
    pub by: String,
    /// The source repository: kind and name of Flux's `sourceRef`, or Argo CD's `repoURL`.
    pub source: String,
    /// The YAML node of the object's `path` field, so that errors can point to its line.
    pub path: Node,
    pub folder: Result<String, Unresolved>,
    /// The fields that Flux or Argo CD adds to the folder's kustomization, such as `namespace` and `patches`.
    pub edits: Node,
    pub tool: Tool,
}

pub enum Tool {
    Flux { variables: Option<Variables> },
    Argo { namespace: Option<Node>, directory: Directory, plugin: Option<Node> },
}

/// The result of building a folder.
#[derive(Default)]
pub struct Output {
    pub build: Build,
    /// Errors in manifests that were read directly, not through a kustomization. Such an error does not fail the build.
    pub plain_problems: BTreeSet<Problem>,
    /// The paths of the manifests that were read directly, not through a kustomization.
    pub files: Vec<String>,
    /// The folders whose kustomizations were built directly, not as a base of another kustomization.
    pub kustomizations: Vec<String>,
    pub is_kustomized: bool,
}

/// Formats an object's kind, namespace and name, as in `Kustomization flux-system/apps`.
pub fn describe(object: &Resource) -> String {
    match object.namespace() {
        "" => object.describe(),
        namespace => format!("{} {namespace}/{}", object.kind(), object.name()),
    }
}

/// Converts the settings in a Flux or Argo CD `spec` to kustomization fields. `names` maps each field of `spec` to its name
/// in a kustomization. Empty fields are left out.
pub fn edits(spec: &Node, names: &[(&str, &str)]) -> Node {
    let is_set = |value: &&Node| value.depth() > 0 || value.text().is_some_and(|text| !text.is_empty());
    spec.with_entries(
        names.iter().filter_map(|(from, to)| Some(((*to).into(), spec.get(from).filter(is_set)?.clone()))),
    )
}

impl Deployment {
    /// Serializes the settings as a cache key. Building the same folder with the same key gives the same objects.
    pub fn settings(&self) -> String {
        let mut key = self.edits.to_value().to_string();
        let _ = match &self.tool {
            Tool::Flux { variables } => write!(key, "flux {:?}", variables.as_ref().map(Variables::key)),
            Tool::Argo { namespace, directory, plugin } => {
                write!(
                    key,
                    "argo {:?} {} {}",
                    namespace.as_ref().map(Node::text),
                    directory.key,
                    plugin.is_some()
                )
            }
        };
        key
    }

    pub fn build(&self, builder: &mut Builder<'_>, folder: &str) -> Output {
        let mut output = match (builder.kustomization(folder), &self.tool) {
            (Some(kustomization), _) => {
                let build = if self.edits.entries().is_empty() {
                    Build::clone(&builder.build(&kustomization))
                } else {
                    builder.build_on(Build::default(), &kustomization.edited(&self.edits))
                };
                Output {
                    build,
                    kustomizations: vec![folder.to_owned()],
                    is_kustomized: true,
                    ..Output::default()
                }
            }
            (None, Tool::Flux { .. }) => self.build_as_flux(builder, folder),
            (None, Tool::Argo { directory, .. }) => {
                let found = builder.loader.paths.walk(folder, |path, is_folder| {
                    directory.admits(below(path, folder).unwrap_or(path), is_folder)
                });
                let mut output = Output::default();
                for Found { file, .. } in found {
                    output.add_plain(builder, file);
                }
                output
            }
        };
        if let Tool::Argo { plugin: Some(plugin), .. } = &self.tool {
            output.build.report(ProblemKind::Plugin, plugin, PLUGIN);
        }
        output
    }

    /// Builds a folder that has no kustomization. Like Flux, this generates one that lists all manifests below the folder. A
    /// subfolder with a kustomization is included as a base instead of file by file.
    fn build_as_flux(&self, builder: &mut Builder<'_>, top: &str) -> Output {
        let (mut output, mut bases) = (Output::default(), BTreeSet::new());
        for Found { folder, file } in builder.loader.paths.walk(top, |_, _| true) {
            let inside = ancestors(&folder).take_while(|folder| below(top, folder).is_none());
            match inside.filter_map(|folder| builder.kustomization(folder)).last() {
                Some(base) if !base.is_component() => drop(bases.insert(base.folder.clone())),
                Some(_) => {}
                None => output.add_plain(builder, file),
            }
        }
        let mut build = std::mem::take(&mut output.build);
        let include = |base: &String| match builder.kustomization(base) {
            Some(base) => build.include(&builder.build(&base), &self.path),
            None => Ok(()),
        };
        if let Err(stop) = bases.iter().try_for_each(include) {
            build.stop(stop);
        }
        let generated =
            Kustomization { folder: top.to_owned(), fields: self.edits.clone(), ..Kustomization::default() };
        Output {
            build: builder.build_on(build, &generated),
            is_kustomized: !bases.is_empty() || !self.edits.entries().is_empty(),
            kustomizations: bases.into_iter().collect(),
            ..output
        }
    }

    /// Applies the steps that follow kustomize: Flux substitutes variables, and Argo CD fills in the destination namespace.
    pub fn post_process(&self, build: &mut Build) -> Result<(), Stop> {
        // Flux and Argo CD have only what is in Git, unless a plugin provides more.
        if !build.problems.iter().any(|problem| problem.kind == ProblemKind::Plugin) {
            build.problems.append(&mut build.kept_out);
        }
        match &self.tool {
            Tool::Flux { variables: Some(variables) } => variables.substitute(build, &self.path),
            Tool::Argo { namespace: Some(namespace), .. } => {
                let lacks_namespace =
                    |object: &&mut Resource| object.namespace().is_empty() && !object.is_cluster_scoped();
                for object in build.resources.iter_mut().filter(lacks_namespace) {
                    object.node = object.node.with_field(&["metadata", "namespace"], namespace.clone());
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

impl Output {
    pub fn add_plain(&mut self, builder: &mut Builder<'_>, file: String) {
        if self.files.last() != Some(&file)
            && let Plain::Manifest { objects, problems } = plain::read(&mut builder.loader, &file)
        {
            self.build.resources.extend(objects);
            self.plain_problems.extend(problems);
            self.files.push(file);
        }
    }
}

/// An Application's `source.directory`, which selects the files to apply from a folder without a kustomization.
#[derive(Clone)]
pub struct Directory {
    pub key: String,
    is_recursive: bool,
    include: Option<Pattern>,
    exclude: Option<Pattern>,
}

impl Directory {
    pub fn new(source: &Node) -> Self {
        // In Argo CD's include and exclude globs, `*` also matches a slash.
        let pattern = |field| match source.text_at(&["directory", field]) {
            "" => None,
            glob => Pattern::glob(&glob.replace("**", "*").replace('*', "***")),
        };
        Self {
            key: source
                .get("directory")
                .map(|directory| directory.to_value().to_string())
                .unwrap_or_default(),
            is_recursive: source.field(&["directory", "recurse"]).is_some_and(Node::is_true),
            include: pattern("include"),
            exclude: pattern("exclude"),
        }
    }

    /// Whether Argo CD applies this file, or enters this subfolder. `path` is relative to the Application's folder.
    pub fn admits(&self, path: &str, is_folder: bool) -> bool {
        if is_folder {
            return self.is_recursive;
        }
        self.include.as_ref().is_none_or(|include| include.matches(path))
            && !self.exclude.as_ref().is_some_and(|exclude| exclude.matches(path))
    }
}
