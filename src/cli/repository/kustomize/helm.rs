//! Handles a kustomization's `helmCharts` and `generators`.
//!
//! Charts are not rendered. Instead, each chart's values are added to the build as an object, because they can name Secrets.
//! Generators are not run, but the `plugins` module emulates the KSOPS generator.

use std::collections::HashMap;
use std::rc::Rc;

use serde_json::json;

use super::build::{Build, Stop};
use super::merge::merge;
use super::{Builder, Kustomization};
use crate::api::Message;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::loader::Parsed;
use crate::cli::repository::problem::ProblemKind;
use crate::cli::repository::resource::Resource;

const KIND: &str = "HelmChartInflationGenerator";
const CHART: Message = Message::new("a Helm chart is not rendered", "");
const PLUGIN: Message = Message::new("a generator plugin is not run", "");

impl Builder<'_> {
    pub(super) fn add_charts(
        &mut self,
        build: &mut Build,
        kustomization: &Kustomization,
    ) -> Result<(), Stop> {
        let folder = &kustomization.folder;
        for chart in
            kustomization.list("helmCharts").iter().chain(kustomization.list("helmChartInflationGenerator"))
        {
            self.add_chart(build, folder, chart)?;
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
            charts.into_iter().try_for_each(|chart| self.add_chart(build, folder, chart))?;
        }
        Ok(())
    }

    fn add_chart(&mut self, build: &mut Build, folder: &str, chart: &Node) -> Result<(), Stop> {
        build.report(ProblemKind::Chart, chart, CHART);
        let mut read = |entries: &mut dyn Iterator<Item = &Node>| -> Vec<Node> {
            let files = entries.filter_map(|entry| self.parse(build, folder, entry));
            files.filter_map(|parsed| Some(parsed.documents.first()?.node.clone())).collect()
        };
        let file = read(&mut chart.get("valuesFile").into_iter());
        let additional = read(&mut chart.items_at(&["additionalValuesFiles"]).iter());
        let inline: Vec<_> = chart.get("valuesInline").into_iter().cloned().collect();
        // Order the sources of chart values by precedence: a later one overrides an earlier one.
        let layers = match chart.text_at(&["valuesMerge"]) {
            "merge" => [inline, file, additional],
            "replace" if !inline.is_empty() => [Vec::new(), inline, additional],
            _ => [file, inline, additional],
        };
        let mut values = chart.with_entries([]);
        for layer in layers.iter().flatten().filter(|layer| layer.is_map()) {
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

/// Several charts may share a release name. Numbers their objects, so that a later one does not replace an earlier one.
pub(super) fn number_releases(build: &mut Build) {
    let mut counts = HashMap::new();
    for release in build.resources.iter_mut().filter(|resource| resource.kind() == KIND) {
        let count = counts.entry((release.id().namespace.to_owned(), release.name().to_owned())).or_insert(0);
        *count += 1;
        if *count > 1 {
            release.rename(&format!("{}-{count}", release.name()));
        }
    }
}
