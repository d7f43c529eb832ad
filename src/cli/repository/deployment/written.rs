//! Tells whether the manifest of a ConfigMap or a Secret shows all the keys that it will have in the cluster.

use std::collections::HashSet;

use crate::cli::repository::resource::Resource;
use crate::scan::makers::{Maker, Reach, is_maker_kind};
use crate::scan::unknown::is_unknown;
use crate::scan::{ObjectRef, SecretName};

/// The Secrets into which something other than their own manifest writes, in any folder. An empty namespace may be any.
#[derive(Default)]
pub(crate) struct Written(HashSet<SecretName>);

impl Written {
    /// Records the Secrets that `object` writes into.
    pub(crate) fn add(&mut self, object: &Resource) {
        for maker in makers(object).iter().filter(|maker| !maker.is_plain()) {
            let is_placed = maker.reach == Reach::Namespace && !is_unknown(&maker.target().namespace);
            self.0.insert(if is_placed { maker.target() } else { SecretName::new("", &maker.secret) });
        }
    }

    /// Whether `source` may get a key that its manifest does not name.
    pub(super) fn may_add_keys(&self, source: &Resource) -> bool {
        let mut entries = ["data", "stringData"].iter().flat_map(|map| source.node.entries_at(&[map]));
        if entries.any(|(key, _)| is_unknown(key)) {
            return true;
        }

        let is_written = |namespace: &str| self.0.contains(&SecretName::new(namespace, source.name()));
        source.kind() == "Secret"
            && (is_written(source.namespace())
                || is_written("")
                || makers(source).iter().any(|maker| maker.is_plain() && maker.keys.is_none()))
    }
}

fn makers(object: &Resource) -> Vec<Maker> {
    if !is_maker_kind(object.kind()) {
        return Vec::new();
    }
    let value = object.node.to_value();
    Maker::of_object(&value, &ObjectRef::new(&value, "", 0))
}
