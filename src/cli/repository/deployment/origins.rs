//! Decides whether a path in a Flux or Argo CD object is a path in this repository.
//!
//! Only the files are consulted, never Git's remotes, so that every clone and fork gives the same result. A source is another
//! repository if its URL is not the one that Flux was bootstrapped from, or if its paths fit much worse than those of another
//! source. Where the files cannot tell, a path that exists here is taken to be local.

use std::collections::{BTreeSet, HashMap, HashSet};

use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::paths::{Paths, Unresolved};
use crate::cli::repository::resource::Resource;
use crate::cli::repository::segments::join;

/// The name of the source that `flux bootstrap` creates for the repository that it is run on.
pub(crate) const BOOTSTRAP: &str = "flux-system";

/// The repository that a path belongs to.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Origin {
    /// The repository that Flux was bootstrapped from.
    Bootstrap,
    /// A Flux source whose URL differs from that of the bootstrap.
    OtherUrl(String),
    /// Any other source, by its URL or else by its kind and name.
    Named(String),
}

impl Origin {
    pub(crate) fn of_url(url: &str) -> Self {
        Self::Named(repository_name(url).unwrap_or_else(|| url.to_owned()))
    }
}

pub(crate) enum Located {
    Found(String, FileKind),
    /// The path is in this repository, but does not exist.
    Missing(String),
    /// The path is in another repository, or is not known.
    Elsewhere,
}

#[derive(Default)]
struct Evidence {
    found: HashSet<String>,
    missing: HashSet<String>,
}

#[derive(Default)]
pub(crate) struct Origins {
    /// The URLs and specs of the GitRepositories with each name. Clusters often use the same name.
    urls: HashMap<String, BTreeSet<Option<String>>>,
    packings: HashMap<String, Option<Node>>,
    /// The tag, range of tags or commit of the GitRepositories with each name. `None` unless all have the same.
    pins: HashMap<String, Option<String>>,
    evidence: HashMap<Origin, Evidence>,
    /// The highest number of existing paths that any source has.
    most_found: usize,
}

impl Origins {
    /// Records the URL of a GitRepository or a FluxInstance. Ignores other objects.
    pub(crate) fn add_source(&mut self, object: &Resource) {
        let (name, spec) = match (object.group_and_version().0, object.kind()) {
            ("source.toolkit.fluxcd.io", "GitRepository") => (object.name(), object.node.get("spec")),
            ("fluxcd.controlplane.io", "FluxInstance") => (BOOTSTRAP, object.node.field(&["spec", "sync"])),
            _ => return,
        };
        let Some(spec) = spec.filter(|spec| spec.get("url").is_some()) else { return };

        let is_git = object.kind() == "GitRepository" || spec.text_at(&["kind"]) == "GitRepository";
        let url = if is_git { repository_name(spec.text_at(&["url"])) } else { None };
        self.urls.entry(name.to_owned()).or_default().insert(url);

        let pin = ["commit", "semver", "tag"].into_iter().find_map(|it| spec.field(&["ref", it])?.scalar());
        let known = self.pins.entry(name.to_owned()).or_insert_with(|| pin.clone());
        if *known != pin {
            *known = None;
        }

        // A FluxInstance can set its source's `ignore` only with a patch, which is not followed.
        let mut patches = object.node.items_at(&["spec", "kustomize", "patches"]).iter();
        let is_patched = patches.any(|it| it.text_at(&["patch"]).contains("ignore"));
        let known = self.packings.entry(name.to_owned()).or_insert_with(|| Some(spec.clone()));
        if is_patched || known.as_ref().is_some_and(|known| known.get("ignore") != spec.get("ignore")) {
            *known = None;
        }
    }

    /// Returns the repository that a Flux `sourceRef` refers to.
    pub(crate) fn of_reference(&self, reference: &Node) -> Origin {
        let kind = reference.text_at(&["kind"]);
        let name = reference.text_at(&["name"]);
        if kind == "GitRepository" && name == BOOTSTRAP {
            return Origin::Bootstrap;
        }

        let urls = self.urls.get(name).filter(|urls| kind == "GitRepository" && urls.len() == 1);
        let Some(url) = urls.and_then(|urls| urls.first()?.clone()) else {
            return Origin::Named(format!("{kind} {name}"));
        };
        match self.urls.get(BOOTSTRAP) {
            Some(own) if own.contains(&Some(url.clone())) => Origin::Bootstrap,
            Some(own) if !own.contains(&None) => Origin::OtherUrl(url),
            _ => Origin::Named(url),
        }
    }

    /// Returns the `spec` of the GitRepository `name`, if all with that name agree on its `ignore`.
    pub(crate) fn packing_of(&self, name: &str) -> Option<&Node> {
        self.packings.get(name)?.as_ref()
    }

    /// Returns the tag or commit of the GitRepository that a `sourceRef` refers to, if all with that name agree on it.
    pub(crate) fn pin_of(&self, reference: &Node) -> Option<&str> {
        if reference.text_at(&["kind"]) != "GitRepository" {
            return None;
        }
        self.pins.get(reference.text_at(&["name"]))?.as_deref()
    }

    /// Records whether a path that an object names in `origin` exists here.
    pub(crate) fn add_path(&mut self, paths: &mut Paths<'_>, origin: Origin, path: &str) {
        let resolved = resolve(paths, &origin, path);
        let evidence = self.evidence.entry(origin).or_default();
        match resolved {
            Located::Found(path, _) => drop(evidence.found.insert(path)),
            Located::Missing(path) => drop(evidence.missing.insert(path)),
            Located::Elsewhere => {}
        }
        self.most_found = self.most_found.max(evidence.found.len());
    }

    /// Whether the recorded paths show that `origin` is this repository.
    pub(crate) fn is_local(&self, origin: &Origin) -> bool {
        let count =
            |origin| self.evidence.get(origin).map_or((0, 0), |it| (it.found.len(), it.missing.len()));
        let (found, missing) = count(origin);
        if found == 0 {
            return false;
        }
        let fits_worse = missing >= found && self.most_found > found;
        match origin {
            Origin::Bootstrap => true,
            // A repository that was renamed has two URLs. The other URL then names more of it than the bootstrap does.
            Origin::OtherUrl(_) => !fits_worse && found > count(&Origin::Bootstrap).0,
            Origin::Named(_) => !fits_worse,
        }
    }

    pub(crate) fn locate(&self, paths: &mut Paths<'_>, origin: &Origin, path: &str) -> Located {
        if self.is_local(origin) { resolve(paths, origin, path) } else { Located::Elsewhere }
    }
}

fn resolve(paths: &mut Paths<'_>, origin: &Origin, path: &str) -> Located {
    if path.contains("${") || path.contains("{{") {
        return Located::Elsewhere;
    }
    let top = paths.location.source_root();
    match paths.resolve(top, path.trim_start_matches('/')) {
        // Every repository and every branch has a top-level folder, so that folder proves nothing.
        Ok((folder, _)) if folder == top && *origin != Origin::Bootstrap => Located::Elsewhere,
        Ok((path, kind)) => Located::Found(path, kind),
        Err(Unresolved::Outside) => Located::Elsewhere,
        Err(Unresolved::Missing) => {
            let steps = path.split('/').filter(|step| !matches!(*step, "" | "."));
            Located::Missing(steps.fold(top.to_owned(), |folder, step| join(&folder, step)))
        }
    }
}

/// Returns the owner and name in a Git URL, which are the same for SSH, HTTPS and most mirrors. `None` for a placeholder.
fn repository_name(url: &str) -> Option<String> {
    if url.contains("${") || url.contains("{{") {
        return None;
    }
    let url = url.trim_end_matches('/').trim_end_matches(".git").to_lowercase();
    // Azure Repos has `_git` before the name, but only for HTTPS.
    let mut steps = url.rsplit(['/', ':']).filter(|step| *step != "_git");
    let name = steps.next()?;
    Some(format!("{}/{name}", steps.next().unwrap_or_default()))
}
