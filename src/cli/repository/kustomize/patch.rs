//! Applies the entries of `patches`, `patchesStrategicMerge` and `patchesJson6902` to the objects that they name.

use std::rc::Rc;

use super::build::{Build, Stop, check_size};
use super::merge::{Mismatch, merge};
use super::select::Target;
use super::{Builder, Kustomization, json_patch};
use crate::api::Message;
use crate::cli::input::yaml::{Dialect, Node};
use crate::cli::repository::loader::Parsed;
use crate::cli::repository::problem::{ProblemKind, message, reclassify};
use crate::cli::repository::resource::Resource;

const NO_PATCH: Message = Message::new("a patch needs either path or patch", "");
const INVALID_TARGET: Message =
    Message::new("the target of this patch has an invalid regular expression or selector", "");
const NO_TARGET: Message =
    Message::new("a JSON patch needs a target", "add one with the kind and name of the object");
const SEVERAL_PATCHES: Message =
    Message::new("a patch with a target must be one document", "give each its own entry");

impl Builder<'_> {
    /// Applies the patches that are listed in the kustomization's `field`. A patch that does not apply is reported and
    /// skipped.
    pub(super) fn apply_patches(
        &mut self,
        build: &mut Build,
        kustomization: &Kustomization,
        field: &str,
    ) -> Result<(), Stop> {
        for entry in kustomization.list(field) {
            let has_placeholder = ["${", "{{"].iter().any(|mark| entry.text_at(&["patch"]).contains(mark));
            let earlier = has_placeholder.then(|| build.problems.clone());
            self.apply_patch(build, kustomization, field, entry)?;

            if let Some(earlier) = earlier {
                let mut added = &build.problems - &earlier;
                reclassify(&mut added, ProblemKind::Patch, ProblemKind::UnfilledPatch);
                build.problems = &earlier | &added;
            }
        }
        Ok(())
    }

    fn apply_patch(
        &mut self,
        build: &mut Build,
        kustomization: &Kustomization,
        field: &str,
        entry: &Node,
    ) -> Result<(), Stop> {
        // If this older field renames an object, kustomize forgets the former name, and so updates no reference to it.
        let remembers_names = field != "patchesJson6902";
        build.steps.spend(entry.weight() / 64, entry)?;
        let Some(patch) = self.load_patch(build, &kustomization.folder, field, entry) else { return Ok(()) };

        let target = match entry.get("target").filter(|target| target.is_map()) {
            None => None,
            Some(written) => {
                let Some(target) = Target::new(written, &mut self.patterns) else {
                    build.report(ProblemKind::Patch, written, INVALID_TARGET);
                    return Ok(());
                };
                Some(target)
            }
        };

        let operations = patch.documents.first().map(|tree| &tree.node).filter(|node| node.is_list());
        match (operations, target, patch.merge_patches().as_slice()) {
            (Some(operations), Some(target), _) => {
                apply_json(build, operations, &target, remembers_names)?;
            }
            (Some(_), None, _) => build.report(ProblemKind::Patch, entry, NO_TARGET),
            (None, Some(_), []) => {}
            (None, Some(target), [patch]) => {
                apply_merge(build, patch, entry, |object| target.selects(object))?;
            }
            (None, Some(_), _) => build.report(ProblemKind::Patch, entry, SEVERAL_PATCHES),
            (None, None, patches) => {
                patches.iter().try_for_each(|patch| apply_by_name(build, patch, entry))?;
            }
        }
        Ok(())
    }

    fn load_patch(
        &mut self,
        build: &mut Build,
        folder: &str,
        field: &str,
        entry: &Node,
    ) -> Option<Rc<Parsed>> {
        let Some(source) = PatchSource::of(entry) else {
            build.report(ProblemKind::Patch, entry, NO_PATCH);
            return None;
        };

        let mut parse = |dialect| match source {
            PatchSource::File(path) => self.parse_as(build, folder, path, dialect),
            PatchSource::Inline(text) => {
                // Only in this field does kustomize trim a patch, so that a tab on its last line does no harm.
                let written = text.text_at(&[]);
                let text = text.with_text(if field == "patches" { written.trim_end() } else { written });
                let parsed = self.loader.parse_inline(&text, dialect);
                build.problems.extend(parsed.problems.iter().cloned());
                Some(parsed)
            }
        };

        // Kustomize parses a strategic merge patch like a resource, but converts a JSON patch to JSON as kubectl would.
        let patch = parse(Dialect::Kustomize)?;
        let is_json_patch = patch.documents.first().is_some_and(|tree| tree.node.is_list());
        if is_json_patch { parse(Dialect::Kubectl) } else { Some(patch) }
    }
}

/// The field that holds a patch, or the path of its file.
#[derive(Clone, Copy)]
enum PatchSource<'a> {
    File(&'a Node),
    Inline(&'a Node),
}

impl<'a> PatchSource<'a> {
    /// Returns `None` if `entry` has neither a path nor a patch, or both.
    fn of(entry: &'a Node) -> Option<Self> {
        let given =
            |field| entry.get(field).filter(|value| value.text().is_some_and(|text| !text.is_empty()));
        match (entry.text(), given("path"), given("patch")) {
            (Some(text), ..) if text.contains(": ") || text.contains('\n') => Some(Self::Inline(entry)),
            (Some(_), ..) => Some(Self::File(entry)),
            (None, Some(path), None) => Some(Self::File(path)),
            (None, None, Some(text)) => Some(Self::Inline(text)),
            _ => None,
        }
    }
}

fn apply_json(
    build: &mut Build,
    operations: &Node,
    target: &Target,
    remembers_names: bool,
) -> Result<(), Stop> {
    build.visit_all(1, operations)?;
    let mut failures = Vec::new();
    for object in build.resources.iter_mut().filter(|object| target.selects(object)) {
        match json_patch::apply(&object.node, operations.items(), &mut build.steps)? {
            Ok(patched) => {
                if remembers_names {
                    object.remember_id();
                }
                object.node = patched;
            }
            Err((operation, reason)) => failures.push((operation, does_not_apply(object, &reason.summary))),
        }
    }

    if let Some((operation, message)) = failures.into_iter().next() {
        build.report_failure(ProblemKind::Patch, operation, message);
    }
    Ok(())
}

/// Applies a strategic merge patch that has no `target`. The patch's own kind and name must match exactly one object.
fn apply_by_name(build: &mut Build, patch: &Resource, entry: &Node) -> Result<(), Stop> {
    let api_version = patch.api_version();
    let id = patch.id();
    let is_named = |object: &Resource| object.is_named_by(api_version, id);
    let how_many = match build.resources.iter().filter(|object| is_named(object)).count() {
        1 => return apply_merge(build, patch, entry, is_named),
        0 => "no object",
        _ => "several objects",
    };
    let summary = format!("the patch for {} matches {how_many}", patch.describe());
    let remedy = "check its apiVersion, kind, name and namespace";
    build.report_failure(ProblemKind::Patch, &patch.node, message(summary, remedy));
    build.visit_all(1, entry)
}

fn apply_merge(
    build: &mut Build,
    patch: &Resource,
    entry: &Node,
    selects: impl Fn(&Resource) -> bool,
) -> Result<(), Stop> {
    build.visit_all(1, entry)?;
    let allows = |option| entry.field(&["options", option]).is_some_and(Node::is_true);
    let may_rename = allows("allowNameChange");
    let may_change_kind = allows("allowKindChange");

    // Remove apiVersion, kind, namespace and name from the patch, so that it cannot change them. The options
    // `allowKindChange` and `allowNameChange` make exceptions.
    let mut changes = patch.node.without("apiVersion");
    if !may_change_kind {
        changes = changes.without("kind");
    }
    if let Some(metadata) = patch.node.get("metadata").filter(|metadata| metadata.is_map()) {
        let metadata = metadata.without("namespace");
        changes = changes.with("metadata", if may_rename { metadata } else { metadata.without("name") });
    }

    let mut kept = Vec::with_capacity(build.resources.len());
    let mut failure = None;
    for mut object in std::mem::take(&mut build.resources) {
        if selects(&object) {
            // Charge the merge against the work limit. The object's size counts less than the patch's, because a merge
            // usually copies few of the object's nodes.
            build.steps.spend(changes.weight() / 64 + object.node.weight() / 1024, entry)?;

            let built_in_kind = object.is_built_in().then(|| object.kind());
            match merge(&object.node, &changes, built_in_kind) {
                Ok(None) => continue,
                // Kustomize ignores `$patch: replace` on the object itself.
                Ok(Some(_)) if changes.text_at(&["$patch"]) == "replace" => {}
                Ok(Some(merged)) => {
                    check_size(&merged, entry)?;
                    if may_rename || may_change_kind {
                        object.remember_id();
                    }
                    object.node = merged;
                    object.encrypted.extend(patch.encrypted.iter().cloned());
                }
                Err(Mismatch(part)) => {
                    failure.get_or_insert_with(|| {
                        (part, does_not_apply(&object, "this value has the wrong type"))
                    });
                }
            }
        }
        kept.push(object);
    }

    build.resources = kept;

    if let Some((part, message)) = failure {
        build.report_failure(ProblemKind::Patch, part, message);
    }
    Ok(())
}

fn does_not_apply(object: &Resource, reason: &str) -> Message {
    message(format!("the patch does not apply to {}: {reason}", object.describe()), "fix or remove the patch")
}
