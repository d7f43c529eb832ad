//! `FileNotReadable`: the mode of a mounted Secret lets only root read it, and the container runs as another user.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use serde_json::Value;

use super::Manifest;
use crate::format::is_dns_subdomain;
use crate::go::quote::quote_bounded;
use crate::rules::secret_contract::state::unreadable_volume;
use crate::scan::collect::mounts::Mounts;
use crate::scan::collect::paths::containers;
use crate::scan::pointer::pod_spec;
use crate::scan::{Finding, ScanReason, SecretName};

pub(super) fn check(&Manifest { object, reference, collected, .. }: &Manifest<'_>) -> Vec<Finding> {
    let Some(pod) = &collected.pod else { return Vec::new() };
    let sources = pod.volumes.iter().flat_map(|volume| volume.source.secrets());
    let with_mode = sources.filter(|it| it.mode.is_some() || it.items.iter().any(|item| item.mode.is_some()));
    let secrets: BTreeSet<_> =
        with_mode.map(|source| &source.name).filter(|name| is_dns_subdomain(name)).collect();

    let spec = pod_spec(object, &reference.kind);
    // If the manifest leaves the user open, a platform such as OpenShift assigns one, and an fsGroup with it.
    let states_user =
        |parent: &Value| parent.pointer("/securityContext/runAsUser").is_some_and(Value::is_number);

    let mounts = LazyCell::new(|| Mounts::new(pod));
    let finding = |name: &String| {
        let pod = &mounts.pod_for(name);
        let (container, volume) =
            containers(object, &reference.kind, pod).find_map(|(manifest, container)| {
                let volume = unreadable_volume(container, pod, name)?;
                (states_user(manifest) || spec.is_some_and(states_user)).then_some((container, volume))
            })?;

        let secret = SecretName::new(&reference.namespace, name);
        let summary = format!(
            "only root may read the files of {secret} in volume {}, and container {} of {reference} runs as another user",
            quote_bounded(&volume.name),
            quote_bounded(&container.name)
        );
        let remedy = "set securityContext.fsGroup of the Pod, or give the files the mode 0444";
        Some(Finding::warning(ScanReason::FileNotReadable, reference, summary, remedy).about(&secret, None))
    };

    secrets.into_iter().filter_map(finding).collect()
}
