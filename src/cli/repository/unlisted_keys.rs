//! Marks a maker as having further keys that are not known.

use serde_json::json;

use super::resource::Resource;
use super::root::Root;
use crate::api::Kind;
use crate::cli::input::yaml::Node;
use crate::scan::makers::rows_of;
use crate::scan::unknown::UNLISTED_KEYS;

/// Adds [`UNLISTED_KEYS`] to the keys at `path`, which is one of the `key_lists` of the object's kind.
pub(super) fn with_unlisted_keys(object: &Node, path: &[&str]) -> Node {
    let Some(list) = object.field(path) else { return object.clone() };
    let extended = if path == ["spec", "data"] {
        let item = list.with_value(json!({"secretKey": UNLISTED_KEYS}));
        list.with_items(list.items().iter().cloned().chain([item]))
    } else {
        list.with(UNLISTED_KEYS, list.with_text(""))
    };
    object.with_field(path, extended)
}

impl Root {
    /// Makes the content of the root's Secrets unknown if a skipped step may change it.
    pub(crate) fn mark_changeable_secrets(&mut self) {
        if !self.unknowns.may_change_fields() {
            return;
        }

        // A changed contract may ask for other keys, or for another Secret.
        let is_contract = |object: &Resource| object.kind() == Kind::SecretContract.as_str();
        let affects_all = self.may_change_any_object
            || self.resources.iter().any(|it| it.is_replaceable && is_contract(it));
        for object in self.resources.iter_mut().filter(|it| affects_all || it.is_replaceable) {
            if object.kind() == "Secret" {
                object.node =
                    object.node.with_field(&["stringData", UNLISTED_KEYS], object.node.with_text(""));
                continue;
            }
            let listed = rows_of(object.kind())
                .flat_map(|row| row.key_lists)
                .find(|path| object.node.field(path).is_some());
            if let Some(path) = listed {
                object.node = with_unlisted_keys(&object.node, path);
            }
        }
    }
}
