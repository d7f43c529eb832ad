//! Finds the folders that Argo CD's Applications and ApplicationSets deploy.
//!
//! The generators of an ApplicationSet are not run, because most of them need a cluster. Instead, each parameter in a
//! templated path is replaced with every value that the generators list for it. A parameter without a listed value matches
//! any folder name. Paths that do not exist are dropped.

use std::collections::{BTreeMap, BTreeSet};

use super::deployment::{Deployment, Directory, Tool, describe, edits};
use super::files::FileKind;
use super::glob::Pattern;
use super::paths::{Paths, Unresolved};
use super::resource::Resource;
use super::segments::{below, file_name, join};
use crate::cli::input::yaml::Node;

/// Maps each field of an Application's `source.kustomize` to the kustomization field that it sets.
const EDITS: [(&str, &str); 7] = [
    ("namespace", "namespace"),
    ("namePrefix", "namePrefix"),
    ("nameSuffix", "nameSuffix"),
    ("components", "components"),
    ("patches", "patches"),
    ("commonLabels", "commonLabels"),
    ("commonAnnotations", "commonAnnotations"),
];
/// The maximum number of combinations of parameter values to try for one templated path.
const MAX_COMBINATIONS: usize = 10_000;
/// The parameter names under which a Git directory generator provides a folder's path and its base name.
const GIT_PATH: [&str; 2] = ["path", "path.path"];
const GIT_BASENAME: [&str; 2] = ["path.basename", "path.basenameNormalized"];

/// The template parameters of one Application that an ApplicationSet generates, by name.
type Parameters = BTreeMap<String, String>;

pub fn deployments(paths: &mut Paths<'_>, object: &Resource) -> Vec<Deployment> {
    let spec = match object.kind() {
        "Application" => object.node.get("spec"),
        "ApplicationSet" => object.node.field(&["spec", "template", "spec"]),
        _ => None,
    };
    let Some(spec) = spec else { return Vec::new() };
    let mut generators = Generators::default();
    generators.collect(object.node.nearest(["spec", "generators"]));
    let sources = match spec.items_at(&["sources"]) {
        [] => spec.get("source").map(std::slice::from_ref).unwrap_or_default(),
        sources => sources,
    };
    let mut found = Vec::new();
    for source in sources.iter().filter(|source| !source.text_at(&["path"]).is_empty()) {
        let (path, directory) = (source.text_at(&["path"]), Directory::new(source));
        let folders = if path.contains("{{") {
            generators.folders(paths, path).into_iter().map(|(folder, row)| (Ok(folder), row)).collect()
        } else {
            vec![(folder(paths, path), Parameters::new())]
        };
        for (folder, parameters) in folders {
            let is_chart = |folder: &String| {
                paths.resolve(folder, "Chart.yaml").is_ok()
                    && paths.resolve(folder, "kustomization.yaml").is_err()
            };
            if folder.as_ref().is_ok_and(is_chart) {
                continue;
            }
            let fill = |node: &Node| generators.fill(node, &parameters).unwrap_or_else(|| node.clone());
            let namespace = spec.field(&["destination", "namespace"]).map(fill);
            let namespace = namespace.filter(|node| node.text().is_some_and(|text| !text.is_empty()));
            let url = source.text_at(&["repoURL"]).trim_end_matches('/').trim_end_matches(".git");
            found.push(Deployment {
                by: describe(object),
                source: url.to_owned(),
                path: source.nearest(["path"]).clone(),
                folder,
                edits: source.get("kustomize").map(|spec| fill(&edits(spec, &EDITS))).unwrap_or_default(),
                tool: Tool::Argo {
                    namespace,
                    directory: directory.clone(),
                    plugin: source.get("plugin").cloned(),
                },
            });
        }
    }
    found
}

fn folder(paths: &mut Paths<'_>, path: &str) -> Result<String, Unresolved> {
    let top = paths.location.source_root();
    match paths.resolve(top, path.trim_start_matches('/'))? {
        // Do not follow a path to the top-level folder. Every repository has that folder, so the Application may refer to a
        // different repository.
        (folder, _) if folder == top => Err(Unresolved::Outside),
        (folder, FileKind::Folder) => Ok(folder),
        _ => Err(Unresolved::Missing),
    }
}

/// The parameter values and directory globs that are listed in an ApplicationSet's generators.
#[derive(Default)]
struct Generators {
    /// The template parameters that the generators list. Each item of a list generator's `elements` becomes one row. A
    /// generator's `values` map becomes one more row.
    rows: Vec<Parameters>,
    /// The globs of Git directory generators.
    included: Vec<String>,
    excluded: Vec<Pattern>,
}

impl Generators {
    fn collect(&mut self, generators: &Node) {
        for (_, generator) in generators.items().iter().flat_map(Node::entries) {
            let values = generator.get("values").map(|values| ("values.", values));
            for (prefix, node) in
                generator.items_at(&["elements"]).iter().map(|element| ("", element)).chain(values)
            {
                let mut row = Parameters::new();
                flatten(node, prefix, &mut row);
                self.rows.push(row);
            }
            for directory in generator.items_at(&["directories"]) {
                let glob = directory.text_at(&["path"]);
                if directory.get("exclude").is_some_and(Node::is_true) {
                    self.excluded.extend(Pattern::glob(glob));
                } else {
                    self.included.push(glob.to_owned());
                }
            }
            if let Some(nested) = generator.get("generators") {
                self.collect(nested);
            }
        }
    }

    /// Finds the existing folders that a templated path can expand to. Returns each with the parameter values that were
    /// used.
    fn folders(&self, paths: &mut Paths<'_>, template: &str) -> Vec<(String, Parameters)> {
        let top = paths.location.source_root();
        let mut rows = self.rows.clone();
        for folder in self.included.iter().flat_map(|glob| expand(paths, glob)) {
            let path = below(&folder, top).unwrap_or(&folder);
            if !self.excluded.iter().any(|excluded| excluded.matches(path)) {
                let names = GIT_PATH
                    .map(|name| (name, path))
                    .into_iter()
                    .chain(GIT_BASENAME.map(|name| (name, file_name(path))));
                rows.push(names.map(|(name, value)| (name.to_owned(), value.to_owned())).collect());
            }
        }
        let mut names = BTreeSet::new();
        render(template, |name| {
            names.insert(name.to_owned());
            None
        });
        let mut combinations = vec![Parameters::new()];
        for name in &names {
            let choices: Vec<_> =
                rows.iter().filter(|row| row.get(name).is_some_and(|value| !value.contains("{{"))).collect();
            let choose = |chosen: Parameters| -> Vec<Parameters> {
                if chosen.contains_key(name) || choices.is_empty() {
                    return vec![chosen];
                }
                choices
                    .iter()
                    .map(|row| Parameters::clone(row).into_iter().chain(chosen.clone()).collect())
                    .collect()
            };
            combinations = combinations.into_iter().flat_map(choose).take(MAX_COMBINATIONS).collect();
        }
        let mut found = Vec::new();
        for parameters in combinations {
            let known = |name: &str| parameters.get(name).filter(|value| !value.contains("{{")).cloned();
            let glob = render(template, |name| known(name).or_else(|| Some("*".to_owned())));
            // Skip a glob that has only wildcards: it would match folders of any repository.
            if glob.contains(|character| !matches!(character, '*' | '/' | '.')) {
                found.extend(expand(paths, &glob).into_iter().map(|folder| (folder, parameters.clone())));
            }
        }
        found
    }

    /// Replaces the `{{name}}` placeholders in `node`. Returns `None` if `node` has none.
    ///
    /// Each value comes from `chosen`. If `chosen` lacks the name, the generators' value is used. If the generators list no
    /// value or several different ones, the placeholder stays.
    fn fill(&self, node: &Node, chosen: &Parameters) -> Option<Node> {
        let Some(text) = node.text() else { return node.with_children(|child| self.fill(child, chosen)) };
        let only = |name: &str| {
            let mut values = self.rows.iter().filter_map(|row| row.get(name));
            values.next().filter(|first| values.all(|other| other == *first))
        };
        text.contains("{{")
            .then(|| node.with_text(&render(text, |name| chosen.get(name).or_else(|| only(name)).cloned())))
    }
}

/// Adds the scalars of nested maps to `row`, under dotted names such as `values.environment`.
fn flatten(node: &Node, prefix: &str, row: &mut Parameters) {
    for (key, value) in node.entries() {
        match value.scalar() {
            Some(text) => drop(row.insert(format!("{prefix}{key}"), text)),
            None => flatten(value, &format!("{prefix}{key}."), row),
        }
    }
}

/// Replaces each `{{name}}` or `{{ .name }}` in `template` with `value(name)`. Keeps the placeholder if that is `None`.
fn render(template: &str, mut value: impl FnMut(&str) -> Option<String>) -> String {
    /// Substitution stops at this output length, which no real path or name reaches.
    const MAX_LENGTH: usize = 1 << 16;
    let (mut result, mut rest) = (String::new(), template);
    while let Some((before, after)) = rest.split_once("{{").filter(|_| result.len() < MAX_LENGTH) {
        let Some((expression, after)) = after.split_once("}}") else { break };
        result.push_str(before);
        match value(expression.trim().trim_start_matches('.')) {
            Some(value) => result.push_str(&value),
            None => result.extend(["{{", expression, "}}"]),
        }
        rest = after;
    }
    result + rest
}

/// Returns the repository's folders that match `glob`.
fn expand(paths: &mut Paths<'_>, glob: &str) -> Vec<String> {
    let top = paths.location.source_root();
    let mut folders = BTreeSet::from([top.to_owned()]);
    for step in glob.split('/') {
        let pattern = step.contains(['*', '?', '[']).then(|| Pattern::glob(step)).flatten();
        for folder in std::mem::take(&mut folders) {
            if let Some(pattern) = &pattern {
                let names = paths.list(&folder).into_iter();
                let names = names.filter(|(name, kind)| {
                    *kind == FileKind::Folder && !name.starts_with('.') && pattern.matches(name)
                });
                folders.extend(names.map(|(name, _)| join(&folder, &name)));
            } else if let Ok((path, FileKind::Folder)) = paths.resolve(&folder, step) {
                folders.insert(path);
            }
        }
    }
    folders.into_iter().filter(|folder| folder != top).collect()
}
