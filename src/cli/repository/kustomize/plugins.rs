//! Emulates KSOPS and a few built-in transformers, whose effect on Secrets is known without running them.

use std::rc::Rc;

use super::build::{Build, Stop};
use super::generate::add_or_merge;
use super::replacements::INERT_KINDS;
use super::{Builder, Kustomization, transform};
use crate::api::Message;
use crate::cli::input::yaml::Node;
use crate::cli::repository::files::FileKind;
use crate::cli::repository::loader::Parsed;
use crate::cli::repository::problem::ProblemKind;
use crate::cli::repository::resource::Resource;

/// The annotations with which a generator plugin asks for a hash suffix, and for merging into an existing object.
const NEEDS_HASH: &str = "kustomize.config.k8s.io/needs-hash";
const BEHAVIOR: &str = "kustomize.config.k8s.io/behavior";

const TRANSFORMER: Message = Message::new("a transformer is not run", "");

impl Builder<'_> {
    pub(super) fn run_transformers(
        &mut self,
        build: &mut Build,
        kustomization: &Kustomization,
    ) -> Result<(), Stop> {
        for entry in kustomization.list("transformers") {
            build.steps.spend(1, entry)?;
            let parsed = if entry.text().is_some_and(|text| text.contains('\n')) {
                Rc::new(Parsed::inline(entry))
            } else {
                self.parse_if_file(&kustomization.folder, entry).unwrap_or_default()
            };

            let mut is_emulated = !parsed.documents.is_empty() && parsed.problems.is_empty();
            for transformer in &parsed.documents {
                is_emulated &= run_builtin(build, &transformer.node)?;
            }

            if is_emulated {
                parsed
                    .documents
                    .iter()
                    .filter_map(|tree| tree.node.origin())
                    .for_each(|it| build.mark_read(&*it.file));
            } else {
                let kind = if reaches_no_secret(build, &parsed) {
                    ProblemKind::Selection
                } else {
                    ProblemKind::Plugin
                };
                build.report(kind, entry, TRANSFORMER);
            }
        }
        Ok(())
    }

    /// Adds the files of a KSOPS generator to the build without decrypting them. Returns false if the generator is not
    /// KSOPS, or does more than can be emulated this way.
    pub(super) fn add_ksops_files(
        &mut self,
        build: &mut Build,
        folder: &str,
        generator: &Node,
    ) -> Result<bool, Stop> {
        if (generator.text_at(&["apiVersion"]), generator.text_at(&["kind"])) != ("viaduct.ai/v1", "ksops") {
            return Ok(false);
        }

        let mut is_emulated = generator.get("secretFrom").is_none();
        for entry in generator.items_at(&["files"]) {
            let parsed = self.parse_if_file(folder, entry);
            if parsed.is_none_or(|parsed| parsed.objects().0.iter().all(is_usable_encrypted)) {
                let known = build.resources.len();
                self.add_resource(build, folder, entry)?;
                for mut object in build.resources.split_off(known) {
                    // The real suffix depends on the decrypted values. Ours differs, but equally in all references.
                    object.needs_hash =
                        matches!(annotation(&object, NEEDS_HASH).as_str(), "true" | "True" | "TRUE" | "1");
                    let behavior = annotation(&object, BEHAVIOR);
                    build.visit_all(1, entry)?;
                    add_or_merge(build, object, &behavior, entry)?;
                }
            } else {
                is_emulated = false;
            }
        }
        Ok(is_emulated && generator.get("files").is_some())
    }

    pub(super) fn parse_if_file(&mut self, folder: &str, entry: &Node) -> Option<Rc<Parsed>> {
        match self.loader.paths.resolve(folder, entry.text()?) {
            Ok((file, FileKind::File)) => Some(self.loader.parse(&file)),
            _ => None,
        }
    }
}

/// Whether the transformers are built in, and all objects that they can change neither use nor make a Secret.
fn reaches_no_secret(build: &Build, transformers: &Parsed) -> bool {
    let documents = &transformers.documents;
    !documents.is_empty()
        && documents.iter().all(|tree| tree.node.text_at(&["apiVersion"]) == "builtin")
        && build.problems.is_empty()
        && build.resources.iter().all(|object| INERT_KINDS.contains(&object.kind()))
}

/// Whether a SOPS-encrypted object can be added to the build without decrypting it.
///
/// Its apiVersion, kind, name and namespace must be in plain text, and so must its instructions to kustomize.
fn is_usable_encrypted(object: &Resource) -> bool {
    let identity = [object.api_version(), object.kind(), object.name()];
    let others =
        [object.namespace().to_owned(), annotation(object, NEEDS_HASH), annotation(object, BEHAVIOR)];
    identity.iter().all(|text| !text.is_empty() && !text.starts_with("ENC["))
        && others.iter().all(|text| !text.starts_with("ENC["))
}

fn annotation(object: &Resource, name: &str) -> String {
    object.node.field(&["metadata", "annotations", name]).and_then(Node::scalar).unwrap_or_default()
}

/// Emulates a built-in transformer. Returns false if the transformer is not supported.
///
/// Only label and annotation transformers are applied. They matter because patches can select objects by label or
/// annotation, and some annotations make an operator create a Secret.
fn run_builtin(build: &mut Build, transformer: &Node) -> Result<bool, Stop> {
    let field = match (transformer.text_at(&["apiVersion"]), transformer.text_at(&["kind"])) {
        ("builtin", "ImageTagTransformer" | "ReplicaCountTransformer") => return Ok(true),
        ("builtin", "LabelTransformer") => "labels",
        ("builtin", "AnnotationsTransformer") => "annotations",
        _ => return Ok(false),
    };
    let path = format!("metadata/{field}");
    let specs = transformer.items_at(&["fieldSpecs"]).iter().filter(|spec| spec.text_at(&["path"]) == path);
    for spec in specs {
        let kind = spec.text_at(&["kind"]);
        transform::add_to_metadata(build, transformer.get(field), field, kind)?;
    }
    Ok(true)
}
