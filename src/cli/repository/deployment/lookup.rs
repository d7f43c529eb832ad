//! Looks up the fields of a deployer, and the objects that it refers to.

use crate::cli::input::yaml::Node;
use crate::cli::repository::resource::Resource;

/// Formats an object's kind, namespace and name, as in `Kustomization flux-system/apps`.
pub(crate) fn describe(object: &Resource) -> String {
    match object.namespace() {
        "" => object.describe(),
        namespace => format!("{} {namespace}/{}", object.kind(), object.name()),
    }
}

/// Returns the string at `path`, unless it is missing or empty.
pub(crate) fn stated<'a>(node: &'a Node, path: &[&str]) -> Option<&'a Node> {
    node.field(path).filter(|value| value.text().is_some_and(|text| !text.is_empty()))
}

/// Finds the ConfigMap or Secret that an entry of `owner`'s `substituteFrom` or `valuesFrom` refers to.
pub(crate) fn sibling<'a>(
    reference: &Node,
    owner: &Resource,
    siblings: &'a [Resource],
) -> Option<&'a Resource> {
    let wanted = (reference.text_at(&["kind"]), owner.namespace(), reference.text_at(&["name"]));
    siblings.iter().find(|other| (other.kind(), other.namespace(), other.name()) == wanted)
}
