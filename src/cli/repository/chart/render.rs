//! Builds releases: renders them with `--helm`, and otherwise reads what needs no rendering.

use std::fmt::Write as _;
use std::path::Path;
use std::rc::Rc;

use super::model::{Chart, VALUES};
use super::output::{self, StandIns};
use super::release::{Release, Values};
use super::state::{CopyKey, Renderer};
use super::undeployed::is_variant;
use super::values::{self, Overrides};
use super::{copy, load, unrendered};
use crate::api::Message;
use crate::cli::helm::{Cause, Job, RenderError, Rendered, StoredChart, is_release_name};
use crate::cli::input::builds::argument;
use crate::cli::input::object::Place;
use crate::cli::input::yaml::{Node, line_breaks};
use crate::cli::repository::kustomize::Build;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::problem::{Problem, ProblemKind};
use crate::cli::repository::segments::join;
use crate::format::shell;
use crate::go::quote::quote_bounded;

const NOT_RENDERED: Message = Message::new("the chart is not rendered", "pass --helm to render it");
const INVALID_NAME: Message = Message::new(
    "the name of the release is not valid",
    "use at most 53 lower-case letters, digits, '-' and '.'",
);

/// A release whose chart and values have been read.
struct Prepared<'a> {
    release: &'a Release,
    chart: Rc<Chart>,
    overrides: Overrides,
    stand_ins: StandIns,
}

/// Returns the objects and problems of each release, in the same order. The releases are rendered in parallel.
pub fn build(loader: &mut Loader<'_>, releases: &[Release]) -> Vec<Build> {
    let prepared: Vec<_> = releases.iter().map(|release| Prepared::new(loader, release)).collect();
    let mut builds = vec![Build::default(); prepared.len()];
    if let Some(renderer) = loader.charts.renderer.clone() {
        let mut jobs = Vec::new();
        for (prepared, build) in prepared.iter().zip(&mut builds) {
            match prepared.job(loader, &renderer) {
                Ok(job) => jobs.push(((prepared, build), job)),
                Err(problem) => drop(build.problems.insert(problem)),
            }
        }
        renderer
            .helm
            .render(jobs, |(prepared, build), rendered| prepared.add_rendered(loader, build, rendered));
    } else {
        for (prepared, build) in prepared.iter().zip(&mut builds) {
            prepared.add_unrendered(loader, build);
            let is_plain = unrendered::is_plain(loader, &prepared.chart);
            let kind = if is_plain { ProblemKind::Dependency } else { ProblemKind::NotRendered };
            let place = loader.paths.place(&join(&prepared.chart.folder, "Chart.yaml"), 1);
            build.problems.insert(Problem { kind, place, message: NOT_RENDERED });
        }
    }
    for (prepared, build) in prepared.iter().zip(&mut builds) {
        prepared.finish(loader, build);
    }
    builds
}

/// Renders releases in parallel that [`build`] will be given one at a time.
pub fn prefetch(loader: &mut Loader<'_>, releases: &[Release]) {
    let Some(renderer) = loader.charts.renderer.clone() else { return };
    let jobs =
        releases.iter().filter_map(|release| Prepared::new(loader, release).job(loader, &renderer).ok());
    renderer.helm.render(jobs.map(|job| ((), job)).collect(), |(), _| {});
}

impl<'a> Prepared<'a> {
    fn new(loader: &mut Loader<'_>, release: &'a Release) -> Self {
        if release.variant.is_none() {
            loader.charts.used.insert(release.chart.clone(), release.namespace.clone());
        }
        let chart = load::chart(loader, &release.chart);
        Self {
            release,
            chart: if release.replaces_defaults { Rc::new(chart.without_values()) } else { chart },
            overrides: values::overrides(loader, &release.values),
            stand_ins: StandIns::new(release),
        }
    }

    fn job(&self, loader: &mut Loader<'_>, renderer: &Renderer) -> Result<Job, Problem> {
        let mut problems = self.chart.problem.iter().chain(&self.overrides.problems);
        if let Some(problem) = problems.find(|problem| problem.kind == ProblemKind::Render) {
            return Err(problem.clone());
        }
        if !is_release_name(self.stand_ins.name()) {
            return Err(Problem::at(ProblemKind::Render, &self.release.at, INVALID_NAME));
        }
        let values = self.overrides.values.to_value().to_string();
        let chart = self.store(loader, renderer, &values);
        Ok(Job {
            chart: chart.map_err(|cause| self.failure(loader, cause.into()))?,
            release: self.stand_ins.name().to_owned(),
            namespace: self.stand_ins.namespace().unwrap_or(&renderer.namespace).to_owned(),
            values,
            api_versions: [renderer.api_versions.as_slice(), &self.release.api_versions].concat(),
            kube_version: self.release.kube_version.clone(),
        })
    }

    /// Makes the private copy of the chart, for a render with `values`. The result is cached.
    fn store(
        &self,
        loader: &mut Loader<'_>,
        renderer: &Renderer,
        values: &str,
    ) -> Result<StoredChart, Cause> {
        let key = CopyKey {
            folder: self.chart.folder.clone(),
            replaces_defaults: self.release.replaces_defaults,
            values_use_files: copy::may_use_files(values.as_bytes()),
        };
        if let Some(known) = loader.charts.stored.get(&key) {
            return known.clone();
        }
        let files = copy::contents(loader, &self.chart, key.values_use_files);
        let stored = files.and_then(|files| renderer.helm.store(&files));
        let stored = stored.map_err(|error| Cause::NotRun(error.kind()));
        loader.charts.stored.insert(key, stored.clone());
        stored
    }

    /// The values as the templates see them.
    fn values(&self) -> Node {
        values::merge(&self.chart.defaults, &self.overrides.values)
    }

    fn add_rendered(&self, loader: &mut Loader<'_>, build: &mut Build, rendered: Rendered) {
        let values = self.values();
        let objects = match rendered {
            Ok(text) => output::objects(loader, &text, &self.chart, &values, &self.stand_ins),
            Err(error) => Err(self.failure(loader, error)),
        };
        match objects {
            Ok(objects) => {
                build.resources = objects;
                let absent = unrendered::absent_dependencies(&self.chart, &values);
                unrendered::add_absent(build, self.release, &values, &absent);
                // The values file of another environment lies in the chart, but this release does not show what it does.
                let files = self.chart.with_subcharts().into_iter().flat_map(|chart| &chart.files);
                let files = files.filter(|(path, _)| !is_variant(path)).map(|(_, file)| file);
                for file in files.chain(self.chart.archives()).chain(&self.overrides.files) {
                    build.mark_read(loader.paths.location.display(file));
                }
            }
            Err(problem) => {
                // The chart may be sound, so do not read less of it than without `--helm`.
                if problem.kind == ProblemKind::ChartInput {
                    self.add_unrendered(loader, build);
                }
                build.problems.insert(problem);
            }
        }
    }

    fn add_unrendered(&self, loader: &mut Loader<'_>, build: &mut Build) {
        unrendered::add_all(loader, build, self.release, &self.chart, &self.values());
        for file in self.chart.files.get(VALUES).into_iter().chain(&self.overrides.files) {
            build.mark_read(loader.paths.location.display(file));
        }
    }

    fn finish(&self, loader: &Loader<'_>, build: &mut Build) {
        build.problems.extend(self.overrides.problems.iter().cloned());
        // A problem can fail the command only if a release that is really deployed was to be rendered.
        let renderer = loader.charts.renderer.as_ref();
        if self.release.variant.is_some() || renderer.is_none() {
            let as_note = |problem: Problem| match problem.kind {
                ProblemKind::Dependency => problem,
                _ => Problem { kind: ProblemKind::NotRendered, ..problem },
            };
            build.problems = std::mem::take(&mut build.problems).into_iter().map(as_note).collect();
        }
        for object in build.resources.iter_mut().filter(|object| !object.is_cluster_scoped()) {
            match &self.release.namespace {
                Some(namespace) if object.namespace().is_empty() => {
                    object.node = object.node.with_field(&["metadata", "namespace"], namespace.clone());
                }
                // Helm needed a namespace, but that does not make it known.
                None if renderer.is_some_and(|it| it.namespace == object.namespace()) => {
                    let metadata = object.node.nearest(["metadata"]).without("namespace");
                    object.node = object.node.with("metadata", metadata);
                }
                _ => {}
            }
        }
    }

    /// Describes a failed render in Covenant's own words.
    fn failure(&self, loader: &Loader<'_>, RenderError { cause, template }: RenderError) -> Problem {
        let place = template.and_then(|(path, line)| {
            let file = self.chart.file_of(&path)?;
            let has_line = loader.text(file).is_ok_and(|text| (1..=line_breaks(&text) + 1).contains(&line));
            Some(loader.paths.place(file, if has_line { line } else { 1 }))
        });
        let has_absent = !unrendered::absent_dependencies(&self.chart, &self.values()).is_empty();
        let lacks_dependency = has_absent && matches!(cause, Cause::MissingTemplate | Cause::MissingValue);
        let folder = argument(Path::new(&loader.paths.location.display(&self.chart.folder)));
        let remedy = match cause {
            _ if lacks_dependency => {
                format!("a dependency is not in the repository: run helm dependency build {folder}")
            }
            Cause::NotRun(_) => {
                "check the chart's size (at most 100 MiB) and the free space in TMPDIR".to_owned()
            }
            Cause::TooSlow | Cause::TooMuchMemory | Cause::TooMuchOutput => {
                "look for an endless loop".to_owned()
            }
            _ => {
                format!("Helm's message may quote a value; to see it, run {}", self.command(loader, &folder))
            }
        };
        let subject = match &self.release.variant {
            Some(_) => "the chart".to_owned(),
            None => format!("the release {}", quote_bounded(&self.release.name)),
        };
        let lacks_input =
            lacks_dependency || !self.overrides.problems.is_empty() || matches!(cause, Cause::NotRun(_));
        Problem {
            kind: if lacks_input { ProblemKind::ChartInput } else { ProblemKind::Render },
            place: place.unwrap_or_else(|| Place::of(&self.release.at)),
            message: Message {
                summary: format!("{subject} cannot be rendered: {cause}").into(),
                remedy: remedy.into(),
            },
        }
    }

    /// The command that repeats the render. It names values files, but quotes no value.
    fn command(&self, loader: &Loader<'_>, folder: &str) -> String {
        let mut command = format!("helm template {} {folder}", shell::quote(self.stand_ins.name()));
        if let Some(namespace) = self.stand_ins.namespace() {
            let _ = write!(command, " --namespace={}", shell::quote(namespace));
        }
        if self.release.values.iter().all(|source| !matches!(source, Values::SetFile { .. })) {
            for file in &self.overrides.files {
                let _ = write!(command, " -f {}", argument(Path::new(&loader.paths.location.display(file))));
            }
        }
        if self.release.values.iter().any(|source| !matches!(source, Values::File { .. })) {
            let _ = write!(command, " with the values at {}", Place::of(&self.release.at).file_and_line());
        }
        command
    }
}
