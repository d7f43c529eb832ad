//! Applies the fields of a kustomization that change every object: namespace, prefix, suffix, labels and annotations.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::build::{Build, Stop};
use super::fields::{Content, Field, update};
use crate::cli::input::yaml::Node;
use crate::cli::repository::resource::Resource;

/// The cost of changing one object, charged against the build's work limit.
const STEPS: usize = 10;

/// Which parts of an object get new labels or annotations. Each variant includes the ones before it: `Selectors` changes the
/// metadata, the templates and the selector.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    Metadata,
    Templates,
    Selectors,
}

pub(crate) fn apply(build: &mut Build, fields: &Node) -> Result<(), Stop> {
    let text = |field| {
        fields.get(field).and_then(|node| Some((node, node.scalar().filter(|text| !text.is_empty())?)))
    };

    if let Some((node, namespace)) = text("namespace") {
        build.visit_all(STEPS + build.fields.len(), node)?;
        let namespace = node.with_text(&namespace);
        for resource in build.resources.iter_mut().filter(|resource| !resource.keeps_namespace) {
            set_namespace(resource, &namespace);
            for field in build.fields.iter().filter(|field| field.content == Content::Namespace) {
                if field.applies_to(resource)
                    && let Some(node) =
                        update(&resource.node, &field.path, field.create, &mut |_| Some(namespace.clone()))
                {
                    resource.node = node;
                }
            }
        }
    }

    for (field, is_prefix) in [("namePrefix", true), ("nameSuffix", false)] {
        if let Some((node, affix)) = text(field) {
            build.visit_all(STEPS + affix.len() + build.fields.len(), node)?;
            let affix = Rc::from(affix);
            for resource in &mut build.resources {
                add_affix(resource, &affix, is_prefix, &build.fields);
            }
        }
    }

    for entry in fields.items_at(&["labels"]) {
        let is_set = |option| entry.get(option).is_some_and(Node::is_true);
        let reach = if is_set("includeSelectors") {
            Reach::Selectors
        } else if is_set("includeTemplates") {
            Reach::Templates
        } else {
            Reach::Metadata
        };
        add_pairs(build, entry.get("pairs"), "labels", reach)?;
    }
    add_pairs(build, fields.get("commonLabels"), "labels", Reach::Selectors)?;
    add_pairs(build, fields.get("commonAnnotations"), "annotations", Reach::Templates)
}

fn set_namespace(resource: &mut Resource, namespace: &Node) {
    resource.remember_id();
    if (resource.api_version(), resource.kind()) == ("v1", "Namespace") {
        resource.node = resource.node.with_field(&["metadata", "name"], namespace.clone());
    } else if !resource.is_cluster_scoped() && Some(resource.namespace()) != namespace.text() {
        resource.node = resource.node.with_field(&["metadata", "namespace"], namespace.clone());
    }
}

fn add_affix(resource: &mut Resource, affix: &Rc<str>, is_prefix: bool, fields: &BTreeSet<Rc<Field>>) {
    if matches!(resource.kind(), "Namespace" | "CustomResourceDefinition" | "APIService") {
        return;
    }

    let affixed = |name: &str| if is_prefix { format!("{affix}{name}") } else { format!("{name}{affix}") };
    resource.rename(&affixed(resource.name()));
    let content = if is_prefix { Content::Prefixed } else { Content::Suffixed };
    for field in fields.iter().filter(|field| field.content == content && field.path != "metadata/name") {
        let mut change = |name: &Node| Some(name.with_text(&affixed(name.text()?)));
        if field.applies_to(resource)
            && let Some(node) = update(&resource.node, &field.path, false, &mut change)
        {
            resource.node = node;
        }
    }

    let history = Rc::make_mut(&mut resource.history);
    let earlier = if is_prefix { &mut history.prefixes } else { &mut history.suffixes };
    earlier.push(Rc::clone(affix));
}

/// Adds `pairs` to the `labels` or `annotations` of every object.
fn add_pairs(build: &mut Build, pairs: Option<&Node>, map: &str, reach: Reach) -> Result<(), Stop> {
    let Some(pairs) = pairs.filter(|pairs| !pairs.entries().is_empty()) else { return Ok(()) };
    build.visit_all(STEPS + pairs.entries().len(), pairs)?;

    for resource in &mut build.resources {
        let mut paths = vec![vec!["metadata", map]];
        let kind = if resource.is_built_in() { resource.kind() } else { "" };
        if reach >= Reach::Templates {
            paths.extend(templates(kind).iter().map(|template| [template, &["metadata", map][..]].concat()));
        }
        if reach == Reach::Selectors {
            paths.extend(selector(kind).map(<[_]>::to_vec));
        }

        for path in paths {
            let old = resource.node.field(&path).unwrap_or(pairs);
            let merged = old.with_entries(old.entries().iter().chain(pairs.entries()).cloned());
            resource.node = resource.node.with_field(&path, merged);
        }
    }
    Ok(())
}

fn templates(kind: &str) -> &'static [&'static [&'static str]] {
    match kind {
        "Deployment" | "ReplicaSet" | "DaemonSet" | "StatefulSet" | "Job" | "ReplicationController" => {
            &[&["spec", "template"]]
        }
        "CronJob" => &[&["spec", "jobTemplate"], &["spec", "jobTemplate", "spec", "template"]],
        _ => &[],
    }
}

fn selector(kind: &str) -> Option<&'static [&'static str]> {
    match kind {
        "Deployment" | "ReplicaSet" | "DaemonSet" | "StatefulSet" => {
            Some(&["spec", "selector", "matchLabels"])
        }
        "Service" | "ReplicationController" => Some(&["spec", "selector"]),
        _ => None,
    }
}

/// Adds labels or annotations to the objects of `kind`. An empty `kind` selects all objects.
pub(crate) fn add_to_metadata(
    build: &mut Build,
    pairs: Option<&Node>,
    field: &str,
    kind: &str,
) -> Result<(), Stop> {
    let Some(pairs) = pairs else { return Ok(()) };
    build.visit_all(STEPS + pairs.entries().len(), pairs)?;
    let path = ["metadata", field];
    for resource in build.resources.iter_mut().filter(|it| kind.is_empty() || it.kind() == kind) {
        let entries = resource.node.entries_at(&path).iter().chain(pairs.entries()).cloned();
        resource.node = resource.node.with_field(&path, pairs.with_entries(entries));
    }
    Ok(())
}
