//! Builds the folder of a Flux Kustomization, with the steps of kustomize-controller in their order. Each step can fail.

use std::collections::HashSet;
use std::path::Path;
use std::rc::Rc;

use super::artifact::Artifact;
use super::dry_run;
use super::output::Output;
use super::shared::Shared;
use super::source::{Flux, Source};
use crate::api::Message;
use crate::cli::budget;
use crate::cli::input::object::Place;
use crate::cli::input::source::KUSTOMIZATION_NAMES;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::kustomize::{Builder, Kustomization};
use crate::cli::repository::problem::{Problem, ProblemKind, reclassify};
use crate::cli::repository::resource::Resource;
use crate::cli::repository::segments::{below, join, joined_lexically};
use crate::rules::plausibility::is_sops_ciphertext;
use crate::scan::handling::{FLUX_FORCE, is_decryption_disabled};

const NOT_A_KUSTOMIZATION: Message =
    Message::new("Flux takes a file of this name for a kustomization, and fails", "rename the file");
const COMPONENT: Message = Message::new(
    "Flux lists this Component as a resource, because it deploys a folder above that has no kustomization",
    "add a kustomization.yaml there, or move the Component",
);
const NO_PLUGINS: Message = Message::new(
    "Flux runs neither Helm nor a plugin in a kustomization",
    "use a HelmRelease for a chart, and spec.decryption for SOPS",
);
const NOT_DECRYPTED: Message = Message::new(
    "Flux may not decrypt the file on this line",
    "list it under envs or patches, in a kustomization that is included under resources or components",
);

/// `is_sure` is false if a step that the scan has skipped may change the Kustomization's settings.
pub(super) fn build(
    source: &Source,
    flux: &Flux,
    is_sure: bool,
    builder: &mut Builder<'_>,
    shared: &mut Shared,
) -> Output {
    let mut output = shared.get(source, |rules| {
        let artifact = Artifact { packing: &flux.packing, rules };
        let mut inputs = Inputs { builder, artifact, found: Output::default() };
        let kustomization = Rc::new(inputs.find_or_generate(source).edited(&flux.edits));
        inputs.check(&kustomization);

        let Output { build, files, kustomizations, ignored, .. } = inputs.found;
        let built = Output::of_kustomization(builder.build_on(build, &kustomization));
        Output { files, kustomizations, ignored, ..built }
    });

    let build = &mut output.build;
    for object in &mut build.resources {
        object.handling = source.handling;
        decrypt(object);
        if object.kind() == "Secret" {
            mark_updates(object);
        }
    }

    let written: Vec<_> = build.resources.iter().map(|object| object.node.clone()).collect();
    let mut failures =
        flux.variables.as_ref().map_or_default(|it| it.substitute(build, &source.path, &mut shared.scalars));
    for (object, written) in build.resources.iter().zip(&written) {
        failures.extend(dry_run::refusals(object, written, &source.common_metadata));
    }

    // What a skipped step may mend only keeps the root from being evaluated.
    let may_mend = |it: &Problem| it.kind == ProblemKind::Plugin || it.kind.is_of_replacements();
    if !is_sure || build.problems.iter().any(may_mend) {
        reclassify(&mut failures, ProblemKind::Invalid, ProblemKind::MayFail);
    }
    build.problems.append(&mut failures);
    output
}

/// Compares what a build needs with what the artifact has.
struct Inputs<'r, 'a> {
    builder: &'r mut Builder<'a>,
    artifact: Artifact<'r>,
    /// The problems, and the paths that Flux takes or leaves out.
    found: Output,
}

impl Inputs<'_, '_> {
    /// Returns the folder's kustomization. Without one, Flux lists all YAML files below the folder, and each subfolder that has
    /// a kustomization as a whole.
    fn find_or_generate(&mut self, Source { path, folder: top, .. }: &Source) -> Kustomization {
        let location = self.builder.loader.paths.location;
        if let Some(written) =
            joined_lexically(location.source_root(), path.text_at(&[])).filter(|it| it != top)
        {
            self.require(written, path);
        }

        let entry = |file: &str, path: &str| {
            Node::in_file(location.display(file)).with_text(below(path, top).unwrap_or(path))
        };
        let mut resources = Vec::new();
        let mut pending = vec![(top.clone(), FileKind::Folder)];
        while let Some((path, kind)) = pending.pop() {
            let is_yaml = Path::new(&path).extension().is_some_and(|it| it == "yaml" || it == "yml");
            if kind == FileKind::File && is_yaml && self.takes(&path, &path) {
                resources.push(entry(&path, &path));
                self.found.files.push(path);
            } else if kind == FileKind::Folder
                && let Some(file) = self.kustomization_file(&path)
                && self.takes(&file, &path)
            {
                let entry = entry(&file, &path);
                self.found.kustomizations.push(path.clone());
                match self.builder.kustomization(&path) {
                    None => self.fail(&entry, NOT_A_KUSTOMIZATION),
                    // Flux writes this file again, from the fields that it knows.
                    Some(own) if path == *top => return own.without_unknown_fields(),
                    Some(base) if base.is_component() => self.fail(&entry, COMPONENT),
                    Some(_) => resources.push(entry),
                }
            } else if kind == FileKind::Folder {
                let inside = self.builder.loader.paths.list(&path).into_iter().rev();
                pending.extend(inside.map(|(name, kind)| (join(&path, &name), kind)));
            }
        }

        let fields = path.with_entries([("resources".into(), path.with_items(resources))]);
        Kustomization { folder: top.clone(), fields, ..Kustomization::default() }
    }

    /// Whether the artifact has `file`. If not, records that Flux leaves `path` out.
    fn takes(&mut self, file: &str, path: &str) -> bool {
        let Some(omission) = self.artifact.omission(&mut self.builder.loader, file) else { return true };
        self.found.ignored.insert(path.to_owned(), omission);
        false
    }

    /// The path of a folder's kustomization, with its links.
    fn kustomization_file(&mut self, folder: &str) -> Option<String> {
        let mut files = KUSTOMIZATION_NAMES.iter().map(|name| join(folder, name));
        files.find(|file| matches!(self.builder.loader.paths.resolve("", file), Ok((_, FileKind::File))))
    }

    /// Reports what `top` and the kustomizations that it includes need, but what Flux does not have, run or decrypt.
    fn check(&mut self, top: &Rc<Kustomization>) {
        let mut seen = HashSet::new();
        // Each kustomization comes with whether Flux finds it when it decrypts files.
        let mut pending = vec![(Rc::clone(top), true)];
        while let Some((kustomization, is_decrypted)) = pending.pop() {
            kustomization.charts().for_each(|chart| self.fail(chart, NO_PLUGINS));

            for (field, entry) in kustomization.paths().into_iter().take_while(|_| budget::spend(1).is_ok()) {
                let Some(path) = joined_lexically(&kustomization.folder, entry.text_at(&[])) else {
                    continue;
                };
                let Ok((real, kind)) = self.builder.loader.paths.resolve("", &path) else { continue };
                if kind == FileKind::File {
                    self.require(path, &entry);
                    self.check_file(&real, field, is_decrypted, &entry);
                } else if let Some(file) = self.kustomization_file(&path) {
                    self.require(file, &entry);
                    let included = self.builder.kustomization(&real).filter(|_| seen.insert(real));
                    pending.extend(included.map(|it| (it, is_decrypted && field != "bases")));
                }
            }
        }
    }

    /// Fails the build unless the artifact has `file`, which `entry` names.
    fn require(&mut self, file: String, entry: &Node) {
        let Some(Problem { kind, place, message }) = self.artifact.omission(&mut self.builder.loader, &file)
        else {
            return;
        };
        let summary =
            format!("Flux does not get the file on this line ({}: {})", place.file, message.summary);
        let kind = if kind == ProblemKind::MayFail { kind } else { ProblemKind::Missing };
        self.found.build.report(kind, entry, Message { summary: summary.into(), ..message });
        self.builder.loader.paths.missing.insert(Place::of(entry), file);
    }

    /// Reports a `file` that configures a plugin, or that is encrypted where Flux does not look.
    fn check_file(&mut self, file: &str, field: &str, is_decrypted: bool, entry: &Node) {
        let loader = &mut self.builder.loader;
        let is_plugin = |it: &Node| {
            it.text_at(&["apiVersion"]) != "builtin" || it.text_at(&["kind"]) == "HelmChartInflationGenerator"
        };
        let is_missed = matches!(
            (field, is_decrypted),
            ("env" | "patchesStrategicMerge", _) | ("envs" | "patches", false)
        );
        if is_missed && loader.text(file).is_ok_and(|text| is_sops_ciphertext(&text)) {
            self.found.build.report(ProblemKind::Plugin, entry, NOT_DECRYPTED);
        } else if field == "generators"
            && loader.parse(file).documents.iter().any(|tree| is_plugin(&tree.node))
        {
            self.fail(entry, NO_PLUGINS);
        }
    }

    fn fail(&mut self, node: &Node, message: Message) {
        self.found.build.report(ProblemKind::Invalid, node, message);
    }
}

/// Flux decrypts patches and env files before the build, but an encrypted manifest afterwards, with all that was added to it.
fn decrypt(object: &mut Resource) {
    let Some(own) = object.encrypted.first().filter(|_| object.is_encrypted) else { return };
    let built = object.node.to_value();
    object.handling.lacks_decryption |= is_decryption_disabled(&built);
    object.encrypted.extend(own.additions(&built).map(Rc::new));
}

/// Makes the manifest of a Secret show how Flux updates it.
fn mark_updates(secret: &mut Resource) {
    if secret.is_skipped_by_flux() {
        // Someone else decides its keys, as for any empty Secret.
        secret.node = secret.node.without("data").without("stringData");
    } else if secret.handling.is_forced {
        secret.node = secret
            .node
            .with_field(&["metadata", "annotations", FLUX_FORCE], secret.node.with_text("enabled"));
    }
}
