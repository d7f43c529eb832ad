//! Builds the folder of a Flux Kustomization, with the steps of kustomize-controller in their order. Each step can fail.

use std::collections::HashSet;
use std::path::Path;
use std::rc::Rc;

use super::artifact::{Artifact, LINK};
use super::dry_run;
use super::output::Output;
use super::shared::Shared;
use super::source::{Flux, Source};
use crate::api::Message;
use crate::cli::input::object::Place;
use crate::cli::input::source::KUSTOMIZATION_NAMES;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::kustomize::{Build, Builder, Kustomization, Stop};
use crate::cli::repository::loader::Loader;
use crate::cli::repository::problem::{Problem, ProblemKind, message};
use crate::cli::repository::resource::Resource;
use crate::cli::repository::segments::{below, join, joined_lexically};
use crate::scan::handling::is_decryption_disabled;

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
    Flux { edits, variables, packing }: &Flux,
    is_sure: bool,
    builder: &mut Builder<'_>,
    shared: &mut Shared,
) -> Output {
    let mut output = shared.get(source, |rules| {
        let mut artifact = Artifact { packing, rules };
        let mut found = Output::default();
        let kustomization = find_or_generate(builder, &mut artifact, source, &mut found).edited(edits);

        let mut build = builder.build_on(std::mem::take(&mut found.build), &kustomization);
        if packing.is_from_git && is_behind_link(source, &builder.loader) {
            build.report(ProblemKind::Invalid, &source.path, LINK);
        }
        if let Err(stop) = check_inputs(builder, &mut artifact, kustomization, &mut build) {
            build.stop(stop);
        }
        let Output { files, kustomizations, ignored, .. } = found;
        Output { files, kustomizations, ignored, ..Output::of_kustomization(build) }
    });

    for object in &mut output.build.resources {
        object.handling = source.handling;
        decrypt(object);
    }

    let written: Vec<_> = output.build.resources.iter().map(|object| object.node.clone()).collect();
    let mut failures =
        match variables.as_ref().map(|it| it.substitute(&mut output.build, &source.path)).transpose() {
            Ok(failures) => failures.unwrap_or_default(),
            Err(stop) => {
                output.build.stop(stop);
                return output;
            }
        };

    for (object, written) in output.build.resources.iter().zip(&written) {
        let refusals = dry_run::refusals(object, written, &source.common_metadata);
        failures.extend(refusals.certain);
        output.unsubstituted.extend(refusals.unsubstituted);
    }

    // What a skipped step may mend only keeps the root from being evaluated.
    let is_sure = is_sure && !output.build.may_change_fields();
    if !is_sure {
        failures.append(&mut output.unsubstituted);
    }
    let kind = if is_sure { ProblemKind::Invalid } else { ProblemKind::Plugin };
    output.build.problems.extend(failures.into_iter().map(|failure| failure.into_kind(kind)));
    output
}

/// Returns the folder's kustomization. Without one, Flux lists all YAML files below the folder, and each subfolder that has a
/// kustomization as a whole. Records in `found` what that takes and what it leaves out.
fn find_or_generate(
    builder: &mut Builder<'_>,
    artifact: &mut Artifact<'_>,
    source: &Source,
    found: &mut Output,
) -> Kustomization {
    let top = &source.folder;
    let location = builder.loader.paths.location;
    let at = |file: &str| Node::in_file(location.display(file));
    let mut resources = Vec::new();
    let mut pending = vec![top.clone()];

    while let Some(folder) = pending.pop() {
        if let Some(file) = kustomization_file(&mut builder.loader, &folder) {
            if let Some(omission) = artifact.omission(&mut builder.loader, &file) {
                found.ignored.insert(folder.clone(), omission);
            } else {
                found.kustomizations.push(folder.clone());
                match builder.kustomization(&folder) {
                    None => found.build.report(ProblemKind::Invalid, &at(&file), NOT_A_KUSTOMIZATION),
                    // Flux writes this file again, from the fields that it knows.
                    Some(own) if folder == *top => return own.without_unknown_fields(),
                    Some(it) if it.is_component() => {
                        found.build.report(ProblemKind::Invalid, &at(&file), COMPONENT)
                    }
                    Some(_) => resources.push(at(&file).with_text(below(&folder, top).unwrap_or_default())),
                }
                continue;
            }
        }

        let mut folders = Vec::new();
        for (name, kind) in builder.loader.paths.list(&folder) {
            let path = join(&folder, &name);
            let is_yaml = Path::new(&name).extension().is_some_and(|it| it == "yaml" || it == "yml");
            if kind == FileKind::Folder {
                folders.push(path);
            } else if kind != FileKind::File || !is_yaml {
            } else if let Some(omission) = artifact.omission(&mut builder.loader, &path) {
                found.ignored.insert(path, omission);
            } else {
                resources.push(at(&path).with_text(below(&path, top).unwrap_or_default()));
                found.files.push(path);
            }
        }
        pending.extend(folders.into_iter().rev());
    }

    let fields = source.path.with_entries([("resources".into(), source.path.with_items(resources))]);
    Kustomization { folder: top.clone(), fields, ..Kustomization::default() }
}

fn is_behind_link(source: &Source, loader: &Loader<'_>) -> bool {
    let written = joined_lexically(loader.paths.location.source_root(), source.path.text_at(&[]));
    written.is_some_and(|path| path != source.folder)
}

/// The path of a folder's kustomization, with its links.
fn kustomization_file(loader: &mut Loader<'_>, folder: &str) -> Option<String> {
    let mut files = KUSTOMIZATION_NAMES.iter().map(|name| join(folder, name));
    files.find(|file| matches!(loader.paths.resolve("", file), Ok((_, FileKind::File))))
}

/// Reports what `top` and the kustomizations that it includes need, but what Flux does not have, run or decrypt.
fn check_inputs(
    builder: &mut Builder<'_>,
    artifact: &mut Artifact<'_>,
    top: Kustomization,
    build: &mut Build,
) -> Result<(), Stop> {
    let mut seen = HashSet::new();
    // Each kustomization comes with whether Flux finds it when it decrypts files.
    let mut pending = vec![(Rc::new(top), true)];
    while let Some((kustomization, is_decrypted)) = pending.pop() {
        kustomization.charts().for_each(|chart| build.report(ProblemKind::Invalid, chart, NO_PLUGINS));

        for (field, entry) in kustomization.paths() {
            build.steps.spend(1, &entry)?;
            let Some(path) = joined_lexically(&kustomization.folder, entry.text_at(&[])) else { continue };
            let Ok((real, kind)) = builder.loader.paths.resolve("", &path) else { continue };
            if kind != FileKind::Folder {
                require(&mut builder.loader, artifact, path, &entry, build);
                check_file(&mut builder.loader, &real, (field, is_decrypted), &entry, build);
                continue;
            }

            if let Some(file) = kustomization_file(&mut builder.loader, &path) {
                require(&mut builder.loader, artifact, file, &entry, build);
            }
            let included = builder.kustomization(&real).filter(|_| seen.insert(real.clone()));
            pending.extend(included.map(|it| (it, is_decrypted && field != "bases")));
        }
    }
    Ok(())
}

/// Fails the build unless the artifact has `file`, which `entry` names.
fn require(
    loader: &mut Loader<'_>,
    artifact: &mut Artifact<'_>,
    file: String,
    entry: &Node,
    build: &mut Build,
) {
    let Some(Problem { place, message: cause, .. }) = artifact.omission(loader, &file) else { return };
    let summary = format!("Flux does not get the file on this line ({}: {})", place.file, cause.summary);
    build.report(ProblemKind::Missing, entry, Message { remedy: cause.remedy, ..message(summary, "") });
    loader.paths.missing.insert(Place::of(entry), file);
}

/// Reports a `file` that is a plugin's configuration, or that is encrypted where Flux does not look.
fn check_file(loader: &mut Loader<'_>, file: &str, listing: (&str, bool), entry: &Node, build: &mut Build) {
    let is_plugin = |it: &Node| {
        it.text_at(&["apiVersion"]) != "builtin" || it.text_at(&["kind"]) == "HelmChartInflationGenerator"
    };
    let is_encrypted = |text: String| text.contains("mac: ENC[") || text.contains("sops_mac=ENC[");
    match listing {
        ("generators", _) if loader.parse(file).documents.iter().any(|tree| is_plugin(&tree.node)) => {
            build.report(ProblemKind::Invalid, entry, NO_PLUGINS);
        }
        ("env" | "patchesStrategicMerge", _) | ("envs" | "patches", false)
            if loader.text(file).is_ok_and(is_encrypted) =>
        {
            build.report(ProblemKind::Plugin, entry, NOT_DECRYPTED);
        }
        _ => {}
    }
}

/// Flux decrypts patches and env files before the build, but an encrypted manifest afterwards, with all that was added to it.
fn decrypt(object: &mut Resource) {
    let Some(own) = object.encrypted.first().filter(|_| object.is_encrypted) else { return };
    let built = object.node.to_value();
    object.handling.lacks_decryption |= is_decryption_disabled(&built);
    object.encrypted.extend(own.additions(&built).map(Rc::new));
}
