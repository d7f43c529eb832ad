//! Estimates the cost of evaluating a workload in advance, so that a hostile template cannot delay other contracts.

use std::collections::HashMap;

use super::environment::SOURCES;
use crate::rules::facts::{Container, PodTemplate, ProjectedSource, SecretSource, VolumeSource};

/// The step budget per workload; a step is about one name comparison. Large real workloads stay far below it.
pub(super) const STEPS: usize = 20_000_000;
/// The cost of formatting a finding, in steps.
const SENTENCE: usize = 64;

/// An upper bound of the steps that the selected containers cost.
pub(super) fn of_workload(containers: &[&Container], pod: &PodTemplate, keys: usize) -> usize {
    let volumes: HashMap<&str, usize> =
        pod.volumes.iter().map(|volume| (volume.name.as_str(), files(&volume.source))).collect();
    let of_container = |container: &&Container| {
        let sources = container.env_from.len().min(SOURCES);
        let environment = (keys.saturating_mul(sources).saturating_add(container.env.len()))
            .saturating_mul(sources.saturating_add(1));
        // Each container scans all volumes.
        let mounts = container.volume_mounts.iter().map(|mount| volumes.get(mount.name.as_str()));
        let files = mounts.fold(pod.volumes.len(), |sum, files| {
            let files = files.copied().unwrap_or(1);
            let mount = keys.saturating_add(files).saturating_mul(files).saturating_add(pod.volumes.len());
            sum.saturating_add(mount)
        });
        // Every key may be a finding.
        environment.saturating_add(files).saturating_add(keys.saturating_mul(SENTENCE))
    };
    containers.iter().map(of_container).fold(0, usize::saturating_add)
}

/// An upper bound of the steps for the start checks, if the Secret has `keys` keys.
pub(super) fn of_start(pod: &PodTemplate, keys: usize) -> usize {
    let paths = pod.volumes.iter().map(|volume| files(&volume.source)).sum::<usize>();
    let of_container = |container: &Container| {
        let own = container.env_from.len().min(SOURCES).saturating_mul(keys);
        let mounts = container.volume_mounts.len();
        own.saturating_add(container.env.len())
            .saturating_add(mounts.saturating_mul(mounts.saturating_add(paths)))
    };
    pod.init_containers.iter().chain(&pod.containers).map(of_container).fold(0, usize::saturating_add)
}

/// How many entries of a volume have to be compared.
fn files(source: &VolumeSource) -> usize {
    let of = |source: &SecretSource| source.items.len() + 1;
    match source {
        VolumeSource::Secret(secret) => of(secret),
        VolumeSource::Projected(sources) => sources
            .iter()
            .map(|source| match source {
                ProjectedSource::Secret(secret) => of(secret),
                ProjectedSource::Other { paths, .. } => paths.len() + 1,
            })
            .sum(),
        VolumeSource::Other => 1,
    }
}
