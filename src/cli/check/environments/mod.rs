//! Reads the paths given to `check`, and evaluates each environment separately.
//!
//! A *root* is a set of objects that are applied together, such as a kustomize overlay. If several roots define the same
//! object, as `dev` and `prod` do, they are *alternatives*. Each alternative is a separate environment.
//!
//! The objects in all other roots and files are *shared objects*, and are added to every environment. The `merge` module
//! combines the results into one report.

mod merge;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::Path;

use self::merge::Merged;
use super::inventory::Inventory;
use super::report::{Entry, Report};
use crate::api::{Kind, Message};
use crate::cli::config::Config;
use crate::cli::exit::Failure;
use crate::cli::gaps::{self, Effect, Gaps};
use crate::cli::input::object::{Item, Object, Place};
use crate::cli::input::{self, Input};
use crate::cli::paths::{Folder, Named, require_one_environment};
use crate::cli::repository::{Repository, Root};
use crate::cli::server::Server;
use crate::rules::Installation;
use crate::rules::scan::roots;

const LEFT_OUT: Message = Message::new(
    "no kustomization includes this file, so it is not checked",
    "add it to the resources of a kustomization, or remove it",
);

/// All manifests read from the paths given to `check`.
#[derive(Default)]
pub struct Environments {
    /// The objects that all environments share.
    common: Inventory,
    installation: Installation,
    namespace: String,
    input: Input,
    /// The objects' previous versions, read from `--old` and grouped by kustomization. The map key is the kustomization's
    /// folder, relative to the `--old` path. Objects outside any kustomization have the key `""`.
    previous: BTreeMap<String, Vec<Object>>,
    /// The built kustomizations, each with its folder relative to the path on the command line.
    roots: Vec<(String, Root)>,
    /// The items read from files outside any kustomization. Used only if the input also has kustomizations. Otherwise the
    /// items go directly into `common`.
    plain: Vec<Item>,
    gaps: Gaps,
    /// Notes about the input as a whole.
    notes: Vec<Entry>,
}

impl Environments {
    /// `namespace` is the default for objects without `metadata.namespace`.
    pub fn new(installation: Installation, namespace: &str) -> Self {
        Self {
            common: Inventory::new(installation.clone(), namespace),
            installation,
            namespace: namespace.to_owned(),
            ..Self::default()
        }
    }

    /// Reads the previous versions of the objects from the path given to `--old`.
    pub fn read_previous(&mut self, path: &Named) -> Result<(), Failure> {
        let mut broken = Vec::new();
        let mut plain = Vec::new();
        let mut visit = |item| match item {
            Item::Object(object) if kind_of(&object).is_some() => plain.push(object),
            Item::Broken(place, problem) => broken.push(format!("{}:{}: {problem}", place.file, place.line)),
            Item::UnreadableFile(place, problem) => {
                broken.push(format!("{}: {problem}", place.file_and_line()));
            }
            _ => {}
        };

        match path {
            Named::File(file) => self.input.each(file, visit)?,
            Named::Folder(folder) => {
                let mut repository = folder.read();
                repository.require_within_limit()?;
                repository.roots.iter_mut().for_each(Root::require_all_files);
                read_plain(&mut self.input, folder, &repository, &mut visit)?;

                for root in repository.roots.iter().filter(|root| root.is_kustomized) {
                    let problems = root
                        .problems
                        .iter()
                        .filter(|it| Effect::of(it, Some(root), true) == Effect::Unreadable);
                    broken.extend(problems.map(|it| format!("{}: {}", it.place.file_and_line(), it.message)));
                    let ours = root.objects().filter(|object| kind_of(object).is_some());
                    self.previous.entry(below(folder, root)).or_default().extend(ours);
                }
            }
        }
        self.previous.entry(String::new()).or_default().extend(plain);

        let failure = |broken| {
            Failure::new(
                format!("--old: {broken}"),
                "fix that build, which is needed to read the previous versions of the objects",
            )
        };
        broken.first().map(failure).map_or(Ok(()), Err)
    }

    /// Reads the files and builds the kustomizations under `paths`.
    pub fn read(&mut self, paths: &[Named], config: &Config) -> Result<(), Failure> {
        let read = |path: &Named| path.folder().map(Folder::read).unwrap_or_default();
        let repositories: Vec<_> = paths.iter().map(read).collect();
        repositories.iter().try_for_each(Repository::require_within_limit)?;
        let has_roots =
            repositories.iter().flat_map(|repository| &repository.roots).any(|root| root.is_kustomized);

        let unused = paths.iter().zip(&repositories).filter(|(path, _)| path.folder().is_some());
        self.notes = gaps::unused_excludes(unused.map(|(_, it)| it.unused_excludes.as_slice()), config);
        if let Some(folder) = paths.iter().find_map(Named::folder) {
            // Every entry in the JSON report needs a file, but a note about a command-line flag has no file. Use the first
            // input folder instead.
            let place = Place { file: folder.path.to_string_lossy().into(), document: 1, line: 1 };
            for note in self.notes.iter_mut().filter(|note| !note.has_position()) {
                *note = Entry { findings: std::mem::take(&mut note.findings), ..Entry::at(&place) };
            }
        }

        let mut ids = HashSet::new();
        for (path, repository) in paths.iter().zip(repositories) {
            let mut visit = |item| if has_roots { self.plain.push(item) } else { self.common.add(item) };
            let folder = match path {
                Named::File(file) => {
                    self.input.each(file, visit)?;
                    continue;
                }
                Named::Folder(folder) => folder,
            };

            read_plain(&mut self.input, folder, &repository, &mut visit)?;
            Input::default().each_found(&repository.left_out, |item| match item {
                Item::Object(object) | Item::Patch(object, _) => visit(Item::Patch(object, LEFT_OUT)),
                _ => {}
            })?;

            // Skip problems in `plain_files`, the manifests outside any kustomization. `read_plain` has already reported
            // those problems.
            let plain: HashSet<&Path> = repository.plain_files.iter().map(AsRef::as_ref).collect();
            for problem in repository.problems.iter().filter(|it| !plain.contains(Path::new(&*it.place.file)))
            {
                match Effect::of(problem, None, true) {
                    Effect::Unreadable => {
                        visit(Item::UnreadableFile(problem.place.clone(), problem.message.clone()));
                    }
                    effect => self.gaps.insert(effect, problem, None),
                }
            }

            for mut root in
                repository.roots.into_iter().filter(|it| it.is_kustomized && ids.insert(folder.id_of(it)))
            {
                root.require_all_files();
                for problem in &root.problems {
                    self.gaps.insert(Effect::of(problem, Some(&root), true), problem, Some(&root.name));
                }
                if !root.is_broken {
                    self.roots.push((below(folder, &root), root));
                }
            }
        }

        Ok(())
    }

    /// Runs `check` on each environment and merges the reports. With `--server`, several environments are an error.
    pub fn evaluate(
        mut self,
        server: Option<Server>,
        check: impl Fn(Inventory, Option<Server>) -> Result<Report, Failure>,
    ) -> Result<Report, Failure> {
        let objects: Vec<_> = self.roots.iter().map(|(_, root)| self.objects_of(root)).collect();
        if server.is_some() {
            let named: Vec<_> = self.roots.iter().map(|(_, root)| root.name.as_str()).zip(&objects).collect();
            require_one_environment("--server", &named)?;
        }
        let roots = SplitRoots::new(std::mem::take(&mut self.roots), &objects);
        let mut merged = Merged::new(&self.namespace);

        // First check the shared objects alone. Without alternatives, they are the whole input.
        let (shared_inventory, copies) = self.take_shared_objects(&roots, &mut merged);
        merged.add_common(check(shared_inventory, server)?);

        // Then check each alternative, together with copies of the shared objects that it needs.
        for (folder, root) in &roots.alternatives {
            let inventory = self.inventory_of_alternative(folder, root, &copies);
            merged.add_root(check(inventory, None)?, &root.name);
        }

        let notes = self.gaps.notes(false, false).into_iter().map(gaps::at_first_cause);
        Ok(merged.finish(self.gaps.errors().chain(notes).chain(self.notes)))
    }

    /// Collects the plain files and the shared roots into one inventory. If there are alternatives, also returns copies of
    /// these objects for them. Tells `merged` which root has built each object.
    fn take_shared_objects(&mut self, roots: &SplitRoots, merged: &mut Merged) -> (Inventory, Shared) {
        // The report names a root only if the input has something else to tell it from.
        let sources = roots.shared.len() + roots.alternatives.len() + usize::from(!self.plain.is_empty());
        let names_roots = sources > 1;
        let needs_copies = !roots.alternatives.is_empty();

        let mut inventory = std::mem::take(&mut self.common);
        let mut copies = Shared::default();
        for item in std::mem::take(&mut self.plain) {
            if needs_copies && let Item::Object(object) = &item {
                copies.insert(object, false, &self.namespace);
            }
            inventory.add(item);
        }

        for root in &roots.shared {
            let is_sample = root.variant_of.is_some();
            for object in root.objects() {
                if names_roots {
                    merged.set_root(&object, &root.name);
                }
                if needs_copies {
                    copies.insert(&object, is_sample, &self.namespace);
                }
                inventory.add_object(object, is_sample);
            }
        }

        self.add_previous(&mut inventory, "");
        (inventory, copies)
    }

    /// Collects the objects of one environment: those of `root`, which is built from `folder`, and the shared ones it needs.
    fn inventory_of_alternative(&self, folder: &str, root: &Root, shared: &Shared) -> Inventory {
        let own: Vec<_> = root.objects().collect();
        let mut inventory = Inventory::new(self.installation.clone(), &self.namespace);
        for (object, is_sample) in shared.relevant_to(&own, &self.namespace) {
            inventory.add_object(object.clone(), *is_sample);
        }
        // The check of the shared objects has already counted those that are skipped.
        inventory.skipped = 0;
        for object in own {
            inventory.add_object(object, root.variant_of.is_some());
        }
        self.add_previous(&mut inventory, folder);
        inventory
    }

    fn objects_of(&self, root: &Root) -> roots::Inventory {
        let mut objects = roots::Inventory::default();
        root.variant_of.iter().for_each(|chart| objects.insert_variant_of(chart));
        root.objects().for_each(|object| objects.insert(&object.value, &self.namespace, &root.hashed_names));
        objects
    }

    /// Adds the objects' previous versions, read from `--old`, to `inventory`. Several overlays may have a previous version
    /// of the same object. In that case, the version from the overlay in `folder` is used.
    fn add_previous(&self, inventory: &mut Inventory, folder: &str) {
        let others = self.previous.iter().filter(|(other, _)| *other != folder).map(|(_, objects)| objects);
        others
            .chain(self.previous.get(folder))
            .flatten()
            .for_each(|object| inventory.add_previous(object.clone()));
    }
}

/// The built kustomizations, split by whether another one defines any of the same objects.
struct SplitRoots {
    /// The roots that are part of every environment.
    shared: Vec<Root>,
    /// The roots that are an environment each, with their folders.
    alternatives: Vec<(String, Root)>,
}

impl SplitRoots {
    /// `objects` has the objects of each of `all`, in the same order.
    fn new(all: Vec<(String, Root)>, objects: &[roots::Inventory]) -> Self {
        let flags = roots::Inventory::have_alternatives(objects.iter());
        let mut shared = Vec::new();
        let mut alternatives = Vec::new();
        for ((folder, root), has_alternative) in all.into_iter().zip(flags) {
            if has_alternative {
                alternatives.push((folder, root));
            } else {
                shared.push(root);
            }
        }
        Self { shared, alternatives }
    }
}

/// The objects that are added to every environment (such as `dev` and `prod`), grouped by namespace. Instances, Databases
/// and Tenants form one group with the key `None`, because they can conflict across namespaces.
#[derive(Default)]
struct Shared {
    /// Each object, with whether it comes from a chart that nothing deploys.
    objects: HashMap<Option<String>, Vec<(Object, bool)>>,
    /// The namespaces that have a contract.
    with_contract: HashSet<Option<String>>,
}

impl Shared {
    fn insert(&mut self, object: &Object, is_sample: bool, namespace: &str) {
        let scope = scope(object, namespace);
        if kind_of(object) == Some(Kind::SecretContract) {
            self.with_contract.insert(scope.clone());
        }
        self.objects.entry(scope).or_default().push((object.clone(), is_sample));
    }

    /// Selects the shared objects that are needed to evaluate one overlay. An object is shared if it belongs to every
    /// environment. `own` holds the overlay's objects.
    fn relevant_to(
        &self,
        own: &[Object],
        namespace: &str,
    ) -> impl Iterator<Item = &(Object, bool)> + use<'_> {
        let scopes = own.iter().map(|object| (scope(object, namespace), kind_of(object).is_some()));
        let scopes = scopes.filter(|(scope, is_ours)| *is_ours || self.with_contract.contains(scope));
        let mut scopes: BTreeSet<_> = scopes.map(|(scope, _)| scope).collect();
        // Always include the PostgreSQL kinds, because a contract may refer to the Secret of a PostgreSQLTenant.
        if !scopes.is_empty() {
            scopes.insert(None);
        }
        scopes.into_iter().filter_map(|scope| self.objects.get(&scope)).flatten()
    }
}

fn scope(object: &Object, namespace: &str) -> Option<String> {
    let is_claim = kind_of(object).is_some_and(|kind| kind != Kind::SecretContract);
    if is_claim { None } else { Some(object.namespace().unwrap_or(namespace).to_owned()) }
}

fn kind_of(object: &Object) -> Option<Kind> {
    Kind::of(object.api_version(), object.kind())
}

fn read_plain(
    input: &mut Input,
    folder: &Folder,
    repository: &Repository,
    mut visit: impl FnMut(Item),
) -> Result<(), Failure> {
    if Folder::is_empty(repository) {
        visit(input::empty_path(&folder.path));
    }
    input.each_found(&repository.plain_files, visit)
}

/// The folder of the kustomization `root`, relative to the folder given on the command line.
fn below(folder: &Folder, root: &Root) -> String {
    let path = Path::new(&root.folder);
    path.strip_prefix(&folder.path).unwrap_or(path).to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests;
