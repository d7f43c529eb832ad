//! Finds the *roots* of a repository. A root is a set of objects that are applied together, such as one overlay's output.
//!
//! First, this module builds each kustomization and manifest that no kustomization includes. These are the *candidates*. The
//! output may contain Flux or Argo CD objects that deploy other folders. Those folders are built next, recursively. The
//! result of any build is a *unit*.
//!
//! Finally, the roots are selected from the units. A candidate is dropped if Flux or Argo CD deploys it as part of a folder.
//! That folder's build is more accurate, because it has the namespace, patches and variables that Flux or Argo CD adds.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::PathBuf;
use std::rc::Rc;

use super::chart::state::Renderer;
use super::deployment::{Deployment, Output};
use super::files::Files;
use super::glob::Exclude;
use super::graph::sources_first;
use super::kustomize::{Build, Builder, finish};
use super::lineage::Lineage;
use super::loader::Loader;
use super::location::Location;
use super::naming::{Draft, named};
use super::paths::{Found, Paths, Unresolved};
use super::plain::{self, Plain};
use super::problem::{PATH_MISSING, Problem, ProblemKind};
use super::resource::Resource;
use super::root::{Repository, Root};
use super::segments::{join, parent};
use super::survey::{is_in_kustomization, survey};
use super::{argo, flux, unlisted};
use crate::api::Message;

/// How many times one folder may be built with different settings. Without a limit, Flux Kustomizations that use variables
/// could generate new Kustomizations endlessly.
const MAX_DEPLOYMENTS: usize = 1_000;
const TOO_MANY_DEPLOYMENTS: Message = Message::new(
    "the folder is deployed in more than 1,000 different ways",
    "check whether Kustomizations or Applications create each other in a loop",
);
const OTHER_REPOSITORY: Message = Message::new("this path is not in the repository, or is not known yet", "");

enum Origin {
    Kustomization,
    PlainFile,
    /// A manifest that is in or below a kustomization's folder, but that no kustomization lists. Its objects are not
    /// scanned.
    ///
    /// Flux Kustomizations in such a manifest are often applied by hand, so the folders that they deploy are still built.
    LeftOut,
    /// A folder that Flux or Argo CD deploys. Holds the kind and name of the deploying object.
    Deployed(String),
}

/// A built kustomization, manifest or deployed folder. It may be selected as a [`Root`]: a set of objects that are applied
/// together.
struct Unit {
    origin: Origin,
    folder: String,
    output: Output,
    hashed_names: BTreeMap<String, String>,
    /// The folders that the Flux and Argo CD objects in `output` deploy, as indices into `Finder::units`.
    deploys: Vec<usize>,
    /// The folders that the Flux and Argo CD objects in `output` deploy, but that were not found in this repository.
    unfollowed: Vec<Deployment>,
}

struct Finder<'a> {
    builder: Builder<'a>,
    location: &'a Location,
    excludes: &'a [Exclude],
    units: Vec<Unit>,
    /// The kustomizations and manifests that nothing includes. Maps the kustomization's folder, or the manifest's path, to
    /// an index into `units`.
    candidates: HashMap<String, usize>,
    /// The folders that Flux or Argo CD deploys. Maps a folder and its settings to an index into `units`.
    deployed: HashMap<String, HashMap<String, usize>>,
    /// The Flux `sourceRef`s and Argo CD `repoURL`s that probably mean this repository. A source is added when an object
    /// deploys a path from that source, and the path exists here.
    own_sources: HashSet<String>,
    repository: Repository,
}

pub fn find(
    files: &dyn Files,
    location: &Location,
    excludes: &[Exclude],
    renderer: Option<Rc<Renderer>>,
) -> Repository {
    let mut loader = Loader::new(Paths::new(files, location));
    loader.charts.renderer = renderer;
    let mut finder = Finder {
        builder: Builder::new(loader),
        location,
        excludes,
        units: Vec::new(),
        candidates: HashMap::new(),
        deployed: HashMap::new(),
        own_sources: HashSet::new(),
        repository: Repository::default(),
    };
    let loose = finder.add_candidates();
    finder.follow_deployments();
    let live = finder.live_units();
    finder.into_repository(&live, loose)
}

impl Finder<'_> {
    fn add(
        &mut self,
        origin: Origin,
        folder: &str,
        mut output: Output,
        deployment: Option<&Deployment>,
    ) -> usize {
        let mut hashed_names = BTreeMap::new();
        let finished =
            if output.is_kustomized { finish(&mut output.build, &mut hashed_names) } else { Ok(()) };
        if let Err(stop) =
            finished.and_then(|()| deployment.map_or(Ok(()), |by| by.post_process(&mut output.build)))
        {
            output.build.stop(stop);
        }
        let folder = folder.to_owned();
        self.units.push(Unit {
            origin,
            folder,
            output,
            hashed_names,
            deploys: Vec::new(),
            unfollowed: Vec::new(),
        });
        self.units.len() - 1
    }

    /// Builds each kustomization and manifest that no kustomization includes, and adds the results to `units`.
    ///
    /// Returns the files that no kustomization lists, as (path, flag). The flag is true if the file is in or below a
    /// kustomization's folder.
    fn add_candidates(&mut self) -> Vec<(String, bool)> {
        let survey = survey(&mut self.builder, self.excludes);
        self.repository.unused_excludes = survey.unused_excludes;
        for top in survey.tops {
            let build = Build::clone(&self.builder.build(&top));
            let output = Output { build, is_kustomized: true, ..Output::default() };
            let index = self.add(Origin::Kustomization, &top.folder, output, None);
            self.candidates.insert(top.folder.clone(), index);
        }
        let (mut loose, mut charts, mut seen) = (Vec::new(), BTreeSet::new(), HashSet::new());
        for Found { folder, file } in survey.loose.into_iter().filter(|found| seen.insert(found.file.clone()))
        {
            let is_left_out = is_in_kustomization(&mut self.builder, &folder);
            match plain::read_loose(&mut self.builder.loader, &file) {
                Plain::Manifest { objects, problems } => {
                    let mut output =
                        Output { plain_problems: problems.into_iter().collect(), ..Output::default() };
                    output.build.resources = objects;
                    output.files.push(file.clone());
                    let origin = if is_left_out { Origin::LeftOut } else { Origin::PlainFile };
                    let index = self.add(origin, &folder, output, None);
                    self.candidates.insert(file.clone(), index);
                }
                Plain::ChartTemplate(chart) => drop(charts.insert(self.location.display(&chart))),
                Plain::Unreadable(problems) => self.repository.problems.extend(problems),
                Plain::Other => {}
            }
            loose.push((file, is_left_out));
        }
        self.repository.charts = charts.into_iter().collect();
        loose
    }

    /// Builds each folder that a Flux or Argo CD object deploys, and appends the result to `units`. A result may contain
    /// more Flux or Argo CD objects, so the loop also visits the new units.
    fn follow_deployments(&mut self) {
        let mut index = 0;
        while let Some(unit) = self.units.get(index) {
            let mut objects = unit.output.build.resources.clone();
            if matches!(unit.origin, Origin::LeftOut) {
                objects.retain(flux::is_kustomization);
            }
            let (mut deploys, mut unfollowed) = (Vec::new(), Vec::new());
            for deployment in find_deployments(&mut self.builder, &objects) {
                match &deployment.folder {
                    Ok(folder) => deploys.extend(self.deploy(&deployment, folder)),
                    Err(_) => unfollowed.push(deployment),
                }
            }
            if let Some(unit) = self.units.get_mut(index) {
                (unit.deploys, unit.unfollowed) = (deploys, unfollowed);
            }
            index += 1;
        }
    }

    fn deploy(&mut self, deployment: &Deployment, folder: &str) -> Option<usize> {
        self.own_sources.insert(deployment.source.clone());
        if self.excludes.iter().any(|exclude| exclude.covers(folder, &self.location.folder)) {
            return None;
        }
        let (known, settings) = (self.deployed.entry(folder.to_owned()).or_default(), deployment.settings());
        if let Some(index) = known.get(&settings) {
            return Some(*index);
        }
        if known.len() >= MAX_DEPLOYMENTS {
            self.repository.problems.push(Problem::at(
                ProblemKind::Limit,
                &deployment.path,
                TOO_MANY_DEPLOYMENTS,
            ));
            return None;
        }
        if let Err(problem) = self.builder.loader.keep(folder, settings.len()) {
            self.repository.problems.push(problem);
            return None;
        }
        known.insert(settings, self.units.len());
        let output = deployment.build(&mut self.builder, folder);
        Some(self.add(Origin::Deployed(deployment.by.clone()), folder, output, Some(deployment)))
    }

    /// Returns the builds that `unit` makes redundant, as indices into `units`. When Flux or Argo CD deploys a folder, the
    /// folder's kustomizations and manifests need no separate report. Empty if `unit` is not such a folder.
    fn replaced_by(&self, unit: &Unit) -> Vec<usize> {
        let is_deployed = matches!(unit.origin, Origin::Deployed(_));
        let paths = unit.output.files.iter().chain(&unit.output.kustomizations).filter(|_| is_deployed);
        paths.filter_map(|path| self.candidates.get(path).copied()).collect()
    }

    /// Selects the builds to report. Omits a build if Flux or Argo CD already deploys its files as part of a folder.
    ///
    /// Returns a map from the build's index in `units` to its entry folder. For example, if a Flux Kustomization in
    /// `clusters/production` deploys `apps`, the entry folder of `apps` is `clusters/production`.
    fn live_units(&self) -> BTreeMap<usize, String> {
        let covers: Vec<_> = self.units.iter().map(|unit| self.replaced_by(unit)).collect();
        let edges =
            self.units.iter().zip(&covers).map(|(unit, replaced)| [&unit.deploys[..], replaced].concat());
        let (mut live, mut replaced) = (BTreeMap::new(), HashSet::new());
        for start in sources_first(&edges.collect::<Vec<_>>()) {
            let Some(unit) = self.units.get(start) else { continue };
            if matches!(unit.origin, Origin::Deployed(_)) || replaced.contains(&start) {
                continue;
            }
            // A folder can deploy itself: `flux bootstrap` adds a Flux Kustomization that points to its own folder. The
            // folder then has two builds. Keep only the one that has Flux's settings and variables.
            let is_own = |index: &usize| covers.get(*index).is_some_and(|replaced| replaced.contains(&start));
            let mut pending: Vec<usize> = unit.deploys.iter().copied().filter(is_own).collect();
            if pending.is_empty() {
                pending.push(start);
            }
            while let Some(index) = pending.pop() {
                if let Entry::Vacant(entry) = live.entry(index) {
                    entry.insert(unit.folder.clone());
                    replaced.extend(covers.get(index).into_iter().flatten().copied());
                    pending.extend(self.units.get(index).into_iter().flat_map(|unit| &unit.deploys));
                }
            }
        }
        live.retain(|index, _| !replaced.contains(index));
        live
    }

    fn into_repository(mut self, live: &BTreeMap<usize, String>, loose: Vec<(String, bool)>) -> Repository {
        let mut drafts = Vec::new();
        let (mut plain_folders, mut kustomized) =
            (BTreeMap::<String, (Output, Lineage)>::new(), HashSet::new());
        let (mut deployed_files, mut left_out) = (HashSet::new(), Vec::new());
        for (index, unit) in std::mem::take(&mut self.units).into_iter().enumerate() {
            let Some(reached_from) = live.get(&index) else { continue };
            let Unit { origin, folder, mut output, hashed_names, unfollowed, deploys } = unit;
            let lineage = Lineage { units: vec![index], deploys };
            drafts.extend(
                unfollowed.into_iter().filter_map(|deployment| self.unfollowed(deployment, reached_from)),
            );
            match origin {
                Origin::PlainFile => {
                    let (all, of_all) = plain_folders.entry(folder).or_default();
                    of_all.units.extend(lineage.units);
                    of_all.deploys.extend(lineage.deploys);
                    all.build.resources.append(&mut output.build.resources);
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
                    drafts.push(Draft::new(Root {
                        is_stray,
                        hashed_names,
                        lineage,
                        ..self.root(&folder, output)
                    }));
                }
                Origin::Deployed(by) => {
                    let files = std::mem::take(&mut output.files);
                    if output.is_kustomized { &mut kustomized } else { &mut deployed_files }.extend(files);
                    let root = Root { hashed_names, lineage, ..self.root(&folder, output) };
                    if root.is_kustomized || !root.resources.is_empty() || !root.problems.is_empty() {
                        drafts.push(Draft { root, by, reached_from: self.location.display(reached_from) });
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
            is_broken,
            problems: problems.into_iter().collect(),
            resources,
            inputs,
            files,
            kept_out,
            ..Root::default()
        }
    }

    /// Handles a Flux or Argo CD object whose `path` was not found.
    ///
    /// If the object is known to deploy from this repository, the missing path is an error: returns a failed build.
    /// Otherwise the path may be in another repository: reports it as skipped, and returns `None`.
    fn unfollowed(&mut self, deployment: Deployment, reached_from: &str) -> Option<Draft> {
        let Deployment { by, source, path, folder, .. } = deployment;
        let written = path.text().unwrap_or_default();
        if folder != Err(Unresolved::Missing) || !self.own_sources.contains(&source) || written.contains("${")
        {
            self.repository.problems.push(Problem::at(ProblemKind::Remote, &path, OTHER_REPOSITORY));
            return None;
        }
        let steps = written.split('/').filter(|step| !matches!(*step, "" | "."));
        let folder = steps.fold(self.location.source_root().to_owned(), |folder, step| join(&folder, step));
        if self.excludes.iter().any(|exclude| exclude.covers(&folder, &self.location.folder)) {
            return None;
        }
        let mut output = Output::default();
        output.build.report(ProblemKind::Missing, &path, PATH_MISSING);
        let root = self.root(&folder, output);
        Some(Draft { root, by, reached_from: self.location.display(reached_from) })
    }
}

/// Returns the folders that the Flux and Argo CD objects among `objects` deploy, each with its settings.
fn find_deployments(builder: &mut Builder<'_>, objects: &[Resource]) -> Vec<Deployment> {
    let paths = &mut builder.loader.paths;
    let mut found = Vec::new();
    for object in objects {
        if flux::is_kustomization(object) {
            found.extend(flux::deployment(paths, object, objects));
        } else if object.group_and_version().0 == "argoproj.io" {
            found.extend(argo::deployments(paths, object));
        }
    }
    found
}
