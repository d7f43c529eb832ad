//! Fields that hold a name or a namespace, as the files in `configurations` declare them for custom kinds.

use std::rc::Rc;

use crate::cli::input::yaml::Node;
use crate::cli::repository::resource::Resource;

/// What a field holds.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub enum Content {
    /// The name of an object of this kind.
    NameOf(String),
    Namespace,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Field {
    pub content: Content,
    /// The group and kind that have the field; empty for any.
    group: String,
    kind: String,
    pub path: String,
    /// Whether it is added where it is missing.
    pub create: bool,
}

impl Field {
    pub fn applies_to(&self, resource: &Resource) -> bool {
        ["", resource.kind()].contains(&self.kind.as_str())
            && ["", resource.group_and_version().0].contains(&self.group.as_str())
    }
}

/// The fields in one document of `configurations`.
pub fn configured(configuration: &Node) -> impl Iterator<Item = Rc<Field>> {
    let names = configuration.items_at(&["nameReference"]).iter().flat_map(|reference| {
        let named = reference.text_at(&["kind"]);
        reference.items_at(&["fieldSpecs"]).iter().map(|spec| (Content::NameOf(named.to_owned()), spec))
    });
    let namespaces = configuration.items_at(&["namespace"]).iter().map(|spec| (Content::Namespace, spec));
    names.chain(namespaces).map(|(content, spec)| {
        let [group, kind, path] = ["group", "kind", "path"].map(|key| spec.text_at(&[key]).to_owned());
        Rc::new(Field { content, group, kind, path, create: spec.get("create").is_some_and(Node::is_true) })
    })
}

/// Returns a new value for a field, or `None` to keep it.
pub type Change<'a> = dyn FnMut(&Node) -> Option<Node> + 'a;

/// Changes each value at a path such as `spec/containers/name`, entering the lists on the way. `\/` is a slash within a
/// key. `None` if nothing changes.
pub fn update(object: &Node, path: &str, create: bool, change: &mut Change<'_>) -> Option<Node> {
    /// No real field is deeper, and each created level takes stack.
    const MAX_STEPS: usize = 32;
    let path = path.replace(r"\/", "\0");
    let steps: Vec<_> = path.trim_start_matches('/').split('/').map(|step| step.replace('\0', "/")).collect();
    (steps.len() <= MAX_STEPS).then(|| descend(object, &steps, create, change)).flatten()
}

fn descend(node: &Node, steps: &[String], create: bool, change: &mut Change<'_>) -> Option<Node> {
    if node.is_list() {
        return node.with_children(|item| descend(item, steps, create, change));
    }
    let Some((step, rest)) = steps.split_first() else { return change(node) };
    let key = step.trim_end_matches("[]");
    let missing = (create && key == step && node.scalar().is_none()).then(|| node.with_entries([]));
    Some(node.with(key, descend(node.get(key).or(missing.as_ref())?, rest, create, change)?))
}
