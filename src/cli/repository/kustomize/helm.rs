//! Handles a kustomization's `helmCharts` and `generators`.
//!
//! A chart in the repository is built by the `chart` module. Any other chart is not downloaded. Instead, its values are added
//! to the build as an object, because they can name Secrets.
//! Generators are not run, but the `plugins` module emulates the KSOPS generator.

use std::rc::Rc;

use serde_json::json;

use super::build::{Build, Stop};
use super::merge::merge;
use super::{Builder, Kustomization};
use crate::api::Message;
use crate::cli::input::yaml::Node;
use crate::cli::repository::chart::{self, Release, Values};
use crate::cli::repository::files::FileKind;
use crate::cli::repository::loader::Parsed;
use crate::cli::repository::paths::Paths;
use crate::cli::repository::problem::ProblemKind;
use crate::cli::repository::resource::Resource;
use crate::scan::roots::DEFAULT_RELEASE;

const KIND: &str = "HelmChartInflationGenerator";
const CHART: Message = Message::new(
    "a Helm chart that is not in the repository is not rendered, so its objects are not checked",
    "",
);
const PLUGIN: Message = Message::new("a generator plugin is not run", "");

impl Builder<'_> {
    pub(super) fn add_charts(
        &mut self,
        build: &mut Build,
        kustomization: &Kustomization,
    ) -> Result<(), Stop> {
        let folder = &kustomization.folder;
        for chart in kustomization.charts() {
            self.add_chart(build, kustomization, chart)?;
        }

        for entry in kustomization.list("generators") {
            let parsed = if entry.text().is_some_and(|text| text.contains('\n')) {
                Rc::new(Parsed::inline(entry))
            } else {
                match self.resolve(build, folder, entry) {
                    Some((file, FileKind::File)) => self.loader.parse(&file),
                    Some(_) => Rc::default(),
                    None => continue,
                }
            };

            let is_chart = |node: &&Node| node.text_at(&["kind"]) == KIND;
            let charts: Vec<_> = parsed.documents.iter().map(|tree| &tree.node).filter(is_chart).collect();
            let mut is_emulated = !parsed.documents.is_empty();
            for generator in parsed.documents.iter().map(|tree| &tree.node).filter(|node| !is_chart(node)) {
                is_emulated &= self.add_ksops_files(build, folder, generator)?;
            }
            if !is_emulated {
                build.report(ProblemKind::Plugin, entry, PLUGIN);
            }

            charts.into_iter().try_for_each(|chart| self.add_chart(build, kustomization, chart))?;
        }
        Ok(())
    }

    /// Renders the local charts of all kustomizations that are loaded so far. This uses all cores, which builds cannot,
    /// because they run one after the other.
    pub(crate) fn prefetch_charts(&mut self) {
        let mut releases = Vec::new();
        for kustomization in self.kustomizations.values().flatten() {
            let paths = &mut self.loader.paths;
            releases.extend(kustomization.charts().filter_map(|chart| release(paths, kustomization, chart)));
        }
        // The namespace of the others is known only during the build.
        releases.retain(|release| release.namespace.is_some());
        chart::prefetch(&mut self.loader, &releases);
    }

    fn add_chart(
        &mut self,
        build: &mut Build,
        kustomization: &Kustomization,
        entry: &Node,
    ) -> Result<(), Stop> {
        let Some(mut release) = release(&mut self.loader.paths, kustomization, entry) else {
            return self.add_remote_chart(build, &kustomization.folder, entry);
        };

        if release.namespace.is_none() {
            release.namespace.clone_from(&self.namespace);
            build.inherits_namespace = true;
        }

        let namespace = release.namespace.as_ref().and_then(Node::scalar).unwrap_or_default();
        for mut rendered in chart::build(&mut self.loader, &[release]) {
            for object in &mut rendered.resources {
                object.keeps_namespace = !object.namespace().is_empty() && object.namespace() != namespace;
            }
            if entry.get("skipHooks").is_some_and(Node::is_true) {
                rendered
                    .resources
                    .retain(|it| it.node.field(&["metadata", "annotations", "helm.sh/hook"]).is_none());
            }
            build.include(&rendered, entry)?;
        }
        Ok(())
    }

    fn add_remote_chart(&mut self, build: &mut Build, folder: &str, chart: &Node) -> Result<(), Stop> {
        build.report(ProblemKind::Chart, chart, CHART);
        let mut read = |entries: &mut dyn Iterator<Item = &Node>| -> Vec<Node> {
            let files = entries.filter_map(|entry| self.parse(build, folder, entry));
            files.filter_map(|parsed| Some(parsed.documents.first()?.node.clone())).collect()
        };
        let file = read(&mut chart.get("valuesFile").into_iter());
        let additional = read(&mut chart.items_at(&["additionalValuesFiles"]).iter());
        let inline: Vec<_> = chart.get("valuesInline").into_iter().cloned().collect();

        let mut values = chart.with_entries([]);
        for layer in by_precedence(chart, file, inline, additional).iter().filter(|layer| layer.is_map()) {
            build.steps.spend(layer.weight() / 64, chart)?;
            values = merge(&values, layer, None).ok().flatten().unwrap_or_else(|| layer.clone());
        }

        let mut node =
            chart.with_value(json!({"apiVersion": "builtin", "kind": KIND})).with("valuesInline", values);
        let name = ["releaseName", "name", "chartName"].iter().find_map(|field| chart.get(field));
        if let Some(name) = name {
            node = node.with("releaseName", name.clone());
        }
        for (field, value) in [("name", name), ("namespace", chart.get("namespace"))] {
            if let Some(value) = value {
                node = node.with_field(&["metadata", field], value.clone());
            }
        }
        build.append([Resource::generated(node)], chart)
    }
}

/// Orders the sources of a chart's values so that a later one overrides an earlier one.
fn by_precedence<T>(chart: &Node, file: Vec<T>, inline: Vec<T>, additional: Vec<T>) -> Vec<T> {
    let layers = match chart.text_at(&["valuesMerge"]) {
        "merge" => [inline, file, additional],
        "replace" if !inline.is_empty() => [Vec::new(), inline, additional],
        _ => [file, inline, additional],
    };
    layers.into_iter().flatten().collect()
}

/// Describes the release of an entry of `helmCharts`. Returns `None` if kustomize would have to download the chart.
fn release(paths: &mut Paths<'_>, kustomization: &Kustomization, entry: &Node) -> Option<Release> {
    let Kustomization { folder, fields, .. } = kustomization;
    let text = |key| entry.get(key).and_then(Node::scalar).filter(|text| !text.is_empty());
    let name = text("name").or_else(|| text("chartName"))?;
    let home = text("chartHome").or_else(|| fields.field(&["helmGlobals", "chartHome"])?.scalar());
    let home = home.unwrap_or_else(|| "charts".to_owned());
    let path = match (text("repo"), text("version")) {
        (Some(_), Some(version)) => format!("{home}/{name}-{version}/{name}"),
        _ => format!("{home}/{name}"),
    };
    let (chart, _) = paths.resolve(folder, &path).ok().filter(|(chart, _)| chart::is_chart(paths, chart))?;

    let read = |path: &Node| Values::File { folder: folder.clone(), path: path.clone(), is_optional: false };
    let own =
        || Values::File { folder: chart.clone(), path: entry.with_text("values.yaml"), is_optional: true };
    let file = vec![entry.get("valuesFile").map_or_else(own, read)];
    let inline = entry.get("valuesInline").cloned().map(Values::Inline).into_iter().collect();
    let additional = entry.items_at(&["additionalValuesFiles"]).iter().map(read).collect();
    Some(Release {
        at: entry.clone(),
        name: text("releaseName").unwrap_or_else(|| DEFAULT_RELEASE.to_owned()),
        namespace: entry.get("namespace").or_else(|| fields.get("namespace")).cloned(),
        values: by_precedence(entry, file, inline, additional),
        api_versions: entry.items_at(&["apiVersions"]).iter().filter_map(Node::scalar).collect(),
        kube_version: text("kubeVersion"),
        chart,
        ..Release::default()
    })
}
