//! Describes which tool applies an object, and how.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use super::pointer::value_at;
use super::redraw::Redrawn;
use super::sops::Encrypted;
use super::{ObjectRef, redact, steps, word, word_at};
use crate::api::postgresql_tenant::delivery::placeholders;
use crate::go::quote::quote_bounded;

pub(crate) const FLUX_FORCE: &str = "kustomize.toolkit.fluxcd.io/force";
pub(super) const ARGO_SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";

/// How the Flux Kustomization that deploys an object treats it. All is false if no Kustomization is known to deploy it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Handling {
    /// The Kustomization has `force: true`.
    pub(crate) is_forced: bool,
    /// The Kustomization has no `decryption`, or the object opts out of it.
    pub(crate) lacks_decryption: bool,
    /// The Kustomization's `postBuild` takes a placeholder in a Tenant's `delivery.keys` for its own variable.
    pub(crate) loses_placeholders: bool,
}

/// The tool that applies a root. It decides what hooks and waves mean.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Installer {
    /// Hooks and waves mean nothing, as in a Flux Kustomization.
    #[default]
    Unordered,
    Helm,
    ArgoCd,
    /// Nothing deploys the chart. Helm is assumed, except for objects with annotations of Argo CD.
    AnyForChart,
    /// Nothing deploys the folder. Only annotations of Argo CD count.
    AnyForFolder,
    /// Like `AnyForChart`, for files from the command line. They may hold several releases.
    Unknown,
}

/// How one manifest reaches the cluster.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Deployment<'a> {
    /// The kind and name of the object that applies the manifest. Empty if none is known.
    pub(crate) by: &'a str,
    pub(crate) handling: Handling,
    /// Whether the object is a Secret that SOPS encrypted, and that is applied without decryption.
    pub(crate) stays_encrypted: bool,
    /// The documents of SOPS that the object comes from.
    pub(crate) encrypted: &'a [Rc<Encrypted>],
    /// Set if Flux substitutes variables in the object.
    pub(crate) substitution: Option<&'a Rc<Substitution>>,
    pub(crate) redrawn: Option<&'a Redrawn>,
}

/// What is known about the sources of a Flux Kustomization's variables.
#[derive(Debug, Default)]
pub(crate) struct Sources {
    /// The kind and name of the Kustomization.
    pub(crate) owner: String,
    /// The names of the ConfigMaps and Secrets whose keys are not known.
    pub(crate) unread: BTreeSet<String>,
}

/// The variables that Flux misses in one manifest.
#[derive(Debug)]
pub(crate) struct Substitution {
    /// The variables without a default that no known source defines, each with JSON pointers to the fields that have it.
    pub(crate) undefined: BTreeMap<String, Vec<String>>,
    pub(crate) sources: Rc<Sources>,
}

/// The remedy for an [`EmptiedValue`].
pub(crate) const DEFINE_OR_ESCAPE: &str =
    "define the variable in postBuild. If the text is not a variable, escape its $ as $$";

/// A value of a Secret that loses a part, because no source defines a variable in it.
pub(crate) struct EmptiedValue<'a> {
    pub(crate) key: String,
    /// A JSON pointer to the value.
    pub(crate) field: &'a str,
    /// Never print these: a password may have `${` by chance.
    pub(crate) variables: Vec<&'a str>,
}

impl Substitution {
    /// The values that certainly lose a part, if `object` is a Secret or an ExternalSecret with a template.
    pub(crate) fn emptied_values(&self, object: &ObjectRef) -> Vec<EmptiedValue<'_>> {
        let maps: &[&str] = match (object.group(), object.kind.as_str()) {
            _ if !self.sources.unread.is_empty() => &[],
            ("", "Secret") => &["/data", "/stringData"],
            _ if object.is_external_secret() => &["/spec/target/template/data"],
            _ => &[],
        };

        let mut by_field = BTreeMap::<&str, Vec<&str>>::new();
        for (name, fields) in &self.undefined {
            for field in fields {
                by_field.entry(field).or_default().push(name);
            }
        }
        let values = by_field.into_iter().filter_map(|(field, variables)| {
            let key = maps.iter().find_map(|map| steps(field.strip_prefix(map)?)?.next())?;
            Some(EmptiedValue { key, field, variables })
        });
        values.collect()
    }
}

impl EmptiedValue<'_> {
    pub(crate) fn summary(&self, object: &ObjectRef, Sources { owner, .. }: &Sources) -> String {
        format!(
            "the key {} of {object} uses a variable that no substitution source of {owner} defines, so Flux replaces it \
             with nothing, or fails",
            quote_bounded(redact::key(&self.key))
        )
    }
}

pub(crate) fn is_decryption_disabled(object: &Value) -> bool {
    let setting = word_at(object, "/metadata/annotations/kustomize.toolkit.fluxcd.io~1decrypt");
    setting.is_some_and(|it| it.eq_ignore_ascii_case("disabled"))
}

/// Whether a label or an annotation gives Flux's setting `name` this value.
pub(super) fn has_flux_setting(object: &Value, name: &str, value: &str) -> bool {
    let name = format!("kustomize.toolkit.fluxcd.io/{name}");
    let maps = ["/metadata/annotations", "/metadata/labels"].map(|map| value_at(object, map));
    maps.into_iter().filter_map(|map| word(map, &name)).any(|it| it.eq_ignore_ascii_case(value))
}

pub(super) fn is_forced_by_argo(object: &Value) -> bool {
    let options = word(value_at(object, "/metadata/annotations"), ARGO_SYNC_OPTIONS).unwrap_or_default();
    options.split(',').any(|option| option.trim() == "Force=true")
}

/// Whether the object tells its deployer to delete it and create it again, where an update would be refused.
pub(super) fn is_recreated(object: &Value) -> bool {
    let is_hook = |name| word(value_at(object, "/metadata/annotations"), name).is_some();
    ["helm.sh/hook", "argocd.argoproj.io/hook"].into_iter().any(is_hook)
        || has_flux_setting(object, "force", "enabled")
        || is_forced_by_argo(object)
}

/// Whether Flux would substitute one of Covenant's placeholders in `template`. It does not if the `$` is doubled.
pub(crate) fn has_exposed_placeholder(template: &str) -> bool {
    let unescaped = template.replace("$$", "");
    placeholders().any(|name| unescaped.contains(&format!("${{{name}}}")))
}
