//! Recognizes a Secret whose keys or values a tool fills in before it is applied.

use serde_json::Value;

use crate::api::Message;
use crate::cli::input::object::Object;
use crate::scan::SecretName;
use crate::scan::makers::Maker;
use crate::scan::unknown::{UNLISTED_KEYS, is_unknown};

/// A tool that replaces placeholders in a Secret's values.
#[derive(Clone, Copy)]
pub(crate) enum Filler {
    Flux,
    VaultPlugin,
    /// Whoever fills in a stub that its deployer writes only once.
    Other,
}

impl Filler {
    /// The tool that the manifest itself asks for.
    pub(super) fn of(secret: &Object) -> Option<Self> {
        let annotation = |name| secret.at(["metadata", "annotations", name]);
        if secret.kind() != "Secret" {
            return None;
        }

        let maps = ["data", "stringData"].into_iter().filter_map(|map| secret.value.get(map)?.as_object());
        let mut stubs = maps.clone().flatten().filter(|(_, value)| *value == "");
        if stubs.any(|(key, _)| secret.upkeep.leaves_to_others(&secret.value, key)) {
            return Some(Self::Other);
        }

        // The plugin finds `<key>` only at the path that the annotation names. `<path:…#key>` names its own.
        let has_path = annotation("avp.kubernetes.io/path").is_some();
        let is_ignored = annotation("avp.kubernetes.io/ignore").is_some_and(|value| value == "true");
        let is_filled =
            |text: &str| Self::VaultPlugin.fills(text.as_bytes()) && (has_path || text.contains("<path:"));
        let mut values = maps.flat_map(|map| map.values()).filter_map(Value::as_str);
        (!is_ignored && values.any(is_filled)).then_some(Self::VaultPlugin)
    }

    /// Whether `value` has one of the tool's placeholders.
    pub(super) fn fills(self, value: &[u8]) -> bool {
        match self {
            Self::Other => value.is_empty(),
            Self::Flux => value.windows(2).any(|pair| pair == b"${"),
            Self::VaultPlugin => value.iter().skip_while(|byte| **byte != b'<').any(|byte| *byte == b'>'),
        }
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Other => "whoever fills in its empty values",
            Self::Flux => "Flux's postBuild",
            Self::VaultPlugin => "the Argo CD Vault Plugin",
        }
    }
}

/// Why the Secret `name` cannot be checked, if one of its `makers` has a key that is not known, or may make another Secret.
pub(super) fn doubt_about_keys(name: &str, makers: &[&Maker]) -> Option<Message> {
    if let Some(tenant) = makers.iter().find(|maker| maker.database.is_some()) {
        let summary = format!(
            "only the Database of {} tells whether it delivers {}",
            tenant.object,
            SecretName::new("", name)
        );
        return Some(Message {
            summary: summary.into(),
            remedy: "add the manifest of that Database, or use --server".into(),
        });
    }

    let mut keys = makers.iter().flat_map(|maker| maker.keys.iter().flatten().chain(&maker.listed_keys));
    let cause = if keys.find(|key| is_unknown(key))? == UNLISTED_KEYS {
        "depends on a build step or an input that was skipped"
    } else {
        "has a key with a placeholder"
    };
    Some(Message {
        summary: format!("{} {cause}, so it cannot be checked", SecretName::new("", name)).into(),
        remedy: "check the rendered manifests instead".into(),
    })
}
