//! Estimates in advance how expensive a workload is to evaluate, so that a huge pod template cannot delay other contracts.
//! Costs are measured in *steps*; a step is about one name comparison.

use std::collections::HashMap;

use super::environment::SOURCES;
use crate::rules::facts::{Container, PodTemplate, ProjectedSource, SecretSource, VolumeSource};

/// The maximum cost of evaluating one workload, in steps of about one name comparison. Real workloads stay far below it.
pub(super) const STEPS: usize = 20_000_000;
/// The cost of formatting one finding's message, in steps.
const SENTENCE: usize = 64;

/// Estimates the worst-case cost of checking that each of `keys` keys reaches each of the `containers`.
pub(super) fn of_workload(containers: &[&Container], pod: &PodTemplate, keys: usize) -> usize {
    let volumes: HashMap<&str, usize> =
        pod.volumes.iter().map(|volume| (volume.name.as_str(), files(&volume.source))).collect();
    let of_container = |container: &&Container| {
        let sources = container.env_from.len().min(SOURCES);
        let environment = (keys.saturating_mul(sources).saturating_add(container.env.len()))
            .saturating_mul(sources.saturating_add(1));
        // Start the sum at the number of volumes, because checking a container scans all of the Pod's volumes.
        let mounts = container.volume_mounts.iter().map(|mount| volumes.get(mount.name.as_str()));
        let files = mounts.fold(pod.volumes.len(), |sum, files| {
            let files = files.copied().unwrap_or(1);
            let mount = keys.saturating_add(files).saturating_mul(files).saturating_add(pod.volumes.len());
            sum.saturating_add(mount)
        });
        // In the worst case, every key produces a finding that must be formatted.
        environment.saturating_add(files).saturating_add(keys.saturating_mul(SENTENCE))
    };
    containers.iter().map(of_container).fold(0, usize::saturating_add)
}

/// Estimates the worst-case cost of checking that all containers can start, for a Secret with `keys` keys.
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

/// The number of entries to compare for a volume: its listed items, plus one per source.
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
