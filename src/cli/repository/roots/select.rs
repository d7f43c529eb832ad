//! Selects the roots from the units that were built.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashSet};
use std::path::PathBuf;

use super::naming::{Draft, named};
use super::{Finder, Origin, Unit};
use crate::cli::repository::chart::DEFAULTS;
use crate::cli::repository::deployment::Output;
use crate::cli::repository::graph::sources_first;
use crate::cli::repository::kustomize::Build;
use crate::cli::repository::problem::ProblemKind;
use crate::cli::repository::root::{Lineage, Repository, Root};
use crate::cli::repository::segments::{join, parent};
use crate::cli::repository::survey::is_in_kustomization;
use crate::cli::repository::unlisted;
use crate::rules::scan::handling::Installer;
use crate::rules::scan::roots::Deployer;

impl Finder<'_> {
    /// Returns the candidates that `unit` makes redundant. When Flux or Argo CD deploys a folder or a chart, its kustomizations,
    /// manifests and variants need no separate report.
    fn replaced_by(&self, unit: &Unit) -> Vec<usize> {
        let Origin::Deployed { charts, .. } = &unit.origin else { return Vec::new() };
        let Output { files, kustomizations, ignored, .. } = &unit.output;
        let paths = files.iter().chain(kustomizations).chain(ignored.keys());
        let mut replaced: Vec<_> = paths.filter_map(|path| self.candidates.get(path).copied()).collect();
        // The values that a chart needs to deploy another often come from outside the repository.
        if unit.has_failed_render() {
            return replaced;
        }
        for variants in charts.iter().filter_map(|chart| self.variants.get(chart)) {
            match unit.variant {
                // A chart that deploys itself does so for one environment.
                Some(own) if variants.contains(&own) => replaced.push(own),
                _ => replaced.extend(variants),
            }
        }
        replaced
    }

    /// Follows a unit that contains its own deployer to its last build. The first build can reveal more settings of that
    /// deployer, such as the ConfigMap with its variables.
    fn settled(&self, first: usize) -> usize {
        let deployment = |index: usize| match self.units.get(index)? {
            Unit { origin: Origin::Deployed { by, .. }, folder, .. } => Some((by, folder)),
            _ => None,
        };
        let rebuilt = |&index: &usize| {
            let mut deployed = self.units.get(index)?.deploys.iter().copied();
            deployed.find(|next| *next > index && deployment(*next) == deployment(index))
        };
        std::iter::successors(Some(first), rebuilt).last().unwrap_or(first)
    }

    /// Selects the units to report. Maps each to the candidate from which it is first reached. For example, if a Flux
    /// Kustomization in `clusters/production` deploys `apps`, then `apps` is reached from `clusters/production`.
    fn live_units(&self) -> BTreeMap<usize, usize> {
        let covers: Vec<_> = self.units.iter().map(|unit| self.replaced_by(unit)).collect();
        let edges =
            self.units.iter().zip(&covers).map(|(unit, replaced)| [&unit.deploys[..], replaced].concat());
        let mut live = BTreeMap::new();
        let mut replaced = HashSet::new();
        for start in sources_first(&edges.collect::<Vec<_>>()) {
            let Some(unit) = self.units.get(start) else { continue };
            if matches!(unit.origin, Origin::Deployed { .. }) || replaced.contains(&start) {
                continue;
            }
            // A folder can deploy itself: `flux bootstrap` adds a Flux Kustomization that points to its own folder. The
            // folder then has two builds. Keep only the one that has Flux's settings and variables.
            let is_own = |index: &usize| covers.get(*index).is_some_and(|replaced| replaced.contains(&start));
            let mut pending: Vec<usize> =
                unit.deploys.iter().copied().filter(is_own).map(|own| self.settled(own)).collect();
            if pending.is_empty() {
                pending.push(start);
            }
            while let Some(index) = pending.pop() {
                if let Entry::Vacant(entry) = live.entry(index) {
                    entry.insert(start);
                    replaced.extend(covers.get(index).into_iter().flatten().copied());
                    pending.extend(self.units.get(index).into_iter().flat_map(|unit| &unit.deploys));
                }
            }
        }
        live.retain(|index, _| !replaced.contains(index));
        live
    }

    /// Turns a failed render into a note if only a chart's defaults deploy the release, and its chart works elsewhere. The
    /// defaults are then not an environment: they lack a value, such as the name in `values-NAME.yaml`.
    fn excuse_defaults(&mut self) {
        let is_defaults = |index| matches!(self.units.get(index), Some(Unit { origin: Origin::Variant(name), .. }) if name == DEFAULTS);
        let (of_defaults, others): (Vec<_>, Vec<_>) =
            self.units.iter().enumerate().partition(|(_, unit)| unit.variant.is_some_and(is_defaults));
        let working = others.iter().filter(|(_, unit)| !unit.has_failed_render());
        let working: HashSet<_> = working.map(|(_, unit)| &unit.folder).collect();
        let excused = of_defaults.into_iter().filter(|(_, unit)| working.contains(&unit.folder));
        let excused: Vec<_> = excused.map(|(index, _)| index).collect();
        for index in excused {
            let Some(unit) = self.units.get_mut(index) else { continue };
            unit.output.build.reclassify(ProblemKind::Render, ProblemKind::NotRendered);
        }
    }

    /// Formats the candidate `start` for the names of the roots that are reached from it.
    fn entry_name(&self, start: usize) -> String {
        match self.units.get(start) {
            Some(Unit { origin: Origin::Variant(file), folder, .. }) if file != DEFAULTS => {
                self.location.display(&join(folder, file))
            }
            Some(unit) => self.location.display(&unit.folder),
            None => String::new(),
        }
    }

    /// `loose` are the files that no kustomization lists. See [`Finder::add_manifests`].
    pub(super) fn into_repository(mut self, loose: Vec<(String, bool)>) -> Repository {
        let live: BTreeMap<_, _> =
            self.live_units().into_iter().map(|(index, start)| (index, self.entry_name(start))).collect();
        self.excuse_defaults();
        let mut drafts = Vec::new();
        let mut plain_folders = BTreeMap::<String, (Output, Lineage)>::new();
        let mut kustomized = HashSet::new();
        let mut deployed_files = HashSet::new();
        let mut left_out = Vec::new();
        for (index, unit) in std::mem::take(&mut self.units).into_iter().enumerate() {
            let Some(reached_from) = live.get(&index).cloned() else { continue };
            let Unit { origin, folder, mut output, variant, unfollowed, deploys, replaceable, deployed_by } =
                unit;
            let lineage = Lineage { units: vec![index], deploys, replaceable };
            self.repository.problems.extend(unfollowed);
            match origin {
                Origin::PlainFile => {
                    let (all, of_all) = plain_folders.entry(folder).or_default();
                    of_all.units.extend(lineage.units);
                    of_all.deploys.extend(lineage.deploys);
                    all.build.resources.append(&mut output.build.resources);
                    all.build.files.append(&mut output.build.files);
                    all.plain_problems.append(&mut output.plain_problems);
                }
                Origin::LeftOut => {
                    self.repository
                        .left_out
                        .extend(output.files.iter().map(|file| self.path(file)).collect::<Vec<_>>());
                    self.repository.problems.extend(output.plain_problems);
                    left_out.append(&mut output.build.resources);
                }
                Origin::Kustomization => {
                    let is_stray =
                        parent(&folder).is_some_and(|above| is_in_kustomization(&mut self.builder, above));
                    drafts.push(Draft::new(Root { is_stray, lineage, ..self.root(&folder, output) }));
                }
                Origin::Variant(by) => {
                    let variant_of = Some(self.location.display(&folder));
                    let root = Root {
                        variant_of,
                        lineage,
                        installer: Installer::AnyForChart,
                        ..self.root(&folder, output)
                    };
                    drafts.push(Draft { by, is_release: true, ..Draft::new(root) });
                }
                Origin::Deployed { by, charts, .. } => {
                    let files = std::mem::take(&mut output.files);
                    if output.is_kustomized {
                        kustomized.extend(files);
                    } else {
                        deployed_files.extend(files);
                    }
                    let ignored = std::mem::take(&mut output.ignored).into_iter();
                    let unscanned = ignored.filter(|(path, _)| self.candidates.contains_key(path));
                    self.repository.problems.extend(unscanned.map(|(_, problem)| problem));
                    let deployers = deployed_by.into_iter().filter_map(|(object, parent)| {
                        Some(Deployer { object, environment: live.get(&parent)?.clone() })
                    });
                    let root = Root { lineage, deployers: deployers.collect(), ..self.root(&folder, output) };
                    if root.is_kustomized || !root.resources.is_empty() || !root.problems.is_empty() {
                        let is_release = !charts.is_empty();
                        drafts.push(Draft {
                            root,
                            by,
                            reached_from,
                            is_release,
                            is_in_variant: variant.is_some(),
                        });
                    }
                }
            }
        }
        for (folder, (output, lineage)) in plain_folders {
            drafts.push(Draft::new(Root { is_stray: true, lineage, ..self.root(&folder, output) }));
        }
        let is_plain = |(file, is_left_out): &(String, bool)| {
            deployed_files.contains(file) || !is_left_out && !kustomized.contains(file)
        };
        let plain_files = loose.into_iter().filter(is_plain).map(|(file, _)| self.path(&file)).collect();
        let mut problems = std::mem::take(&mut self.builder.loader.paths.problems);
        problems.extend(std::mem::take(&mut self.repository.problems));
        let mut roots = named(drafts);
        let is_unrendered = |root: &&Root| root.problems.iter().any(|it| it.kind == ProblemKind::NotRendered);
        self.repository.charts.extend(roots.iter().filter(is_unrendered).map(|root| root.folder.clone()));
        self.repository.charts.sort();
        self.repository.charts.dedup();
        unlisted::assign(&mut roots, &left_out);
        Repository { roots, problems: problems.into_iter().collect(), plain_files, ..self.repository }
    }

    fn path(&self, file: &str) -> PathBuf {
        self.location.display(file).into()
    }

    fn root(&self, folder: &str, output: Output) -> Root {
        let Output {
            build: Build { resources, mut problems, inputs, files, kept_out, .. },
            mut plain_problems,
            is_kustomized,
            is_applied_by_flux,
            hashed_names,
            installer,
            ..
        } = output;
        let is_broken = problems.iter().any(|problem| problem.kind.is_fatal());
        problems.append(&mut plain_problems);
        let folder = self.location.display(folder);
        Root {
            id: folder.clone(),
            name: folder.clone(),
            folder,
            is_kustomized,
            is_applied_by_flux,
            installer: installer.unwrap_or(Installer::AnyForFolder),
            is_broken,
            problems: problems.into_iter().collect(),
            hashed_names,
            resources,
            inputs,
            files,
            kept_out,
            ..Root::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeSet, HashMap};
    use std::path::Path;

    use super::*;
    use crate::api::Message;
    use crate::cli::input::object::Place;
    use crate::cli::repository::deployment::Origins;
    use crate::cli::repository::kustomize::Builder;
    use crate::cli::repository::loader::Loader;
    use crate::cli::repository::paths::Paths;
    use crate::cli::repository::{Location, Problem, WorkTree};

    fn location() -> Location {
        Location::of(Path::new(".")).unwrap()
    }

    /// Selects from `units`, of which the first deploys all others.
    fn select(mut units: Vec<Unit>, loose: &[(&str, bool)]) -> Repository {
        units[0].deploys = (1..units.len()).collect();
        let location = location();
        let files = WorkTree::unfiltered(&location);
        let finder = Finder {
            builder: Builder::new(Loader::new(Paths::new(&files, &location))),
            location: &location,
            excludes: &[],
            units,
            followed: 0,
            candidates: HashMap::new(),
            variants: HashMap::new(),
            deployed: HashMap::new(),
            origins: Origins::default(),
            repository: Repository::default(),
        };
        let loose = loose.iter().map(|(file, is_left_out)| ((*file).to_owned(), *is_left_out));
        finder.into_repository(loose.collect())
    }

    fn deployed(folder: &str, output: Output) -> Unit {
        Unit::new(Origin::Deployed { by: "web".to_owned(), parent: 0, charts: Vec::new() }, folder, output)
    }

    fn with_problem() -> Output {
        let place = Place { file: "web.yaml".into(), document: 1, line: 1 };
        let problem = Problem { kind: ProblemKind::Syntax, place, message: Message::new("it fails", "") };
        Output { plain_problems: BTreeSet::from([problem]), ..Output::default() }
    }

    #[test]
    fn a_deployed_folder_without_objects_is_a_root_only_if_it_is_built_or_has_a_problem() {
        let units = vec![
            Unit::new(Origin::LeftOut, "flux", Output::default()),
            deployed("built", Output { is_kustomized: true, ..Output::default() }),
            deployed("empty", Output::default()),
            deployed("failed", with_problem()),
        ];
        let folders: Vec<_> = select(units, &[]).roots.into_iter().map(|root| root.folder).collect();
        assert_eq!(folders, ["built", "failed"].map(|folder| location().display(folder)));
    }

    #[test]
    fn the_problem_of_a_left_out_manifest_belongs_to_no_root() {
        let repository = select(vec![Unit::new(Origin::LeftOut, "flux", with_problem())], &[]);
        assert!(repository.roots.is_empty());
        assert_eq!(repository.problems.len(), 1);
    }

    #[test]
    fn the_way_a_file_is_deployed_decides_whether_it_is_plain() {
        let with_file = |file: &str, is_kustomized| Output {
            files: vec![file.to_owned()],
            is_kustomized,
            ..Output::default()
        };
        let units = vec![
            Unit::new(Origin::LeftOut, "flux", Output::default()),
            deployed("direct", with_file("direct/a.yaml", false)),
            deployed("built", with_file("built/a.yaml", true)),
        ];
        let loose = [("direct/a.yaml", true), ("built/a.yaml", false), ("a.yaml", false), ("b.yaml", true)];
        let expected = ["direct/a.yaml", "a.yaml"].map(|file| PathBuf::from(location().display(file)));
        assert_eq!(select(units, &loose).plain_files, expected);
    }
}
