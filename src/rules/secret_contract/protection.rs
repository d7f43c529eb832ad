//! Decides whether Kubernetes can stop a rollout whose new Pods fail soon after they start.
//!
//! Without a probe or `minReadySeconds`, a Pod is available as soon as its containers run. The rollout then removes the old
//! Pods and completes, and the contract goes on to the next workload before the first has crashed.

use serde_json::Value;

use crate::api::raw;

/// The settings of a Deployment, StatefulSet or DaemonSet that keep a new Pod from being available at once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Protection {
    has_min_ready_seconds: bool,
    /// The names of the regular containers that have a readiness or startup probe.
    probed: Vec<String>,
    /// The same for init containers. Only native sidecars can have a probe.
    probed_init: Vec<String>,
    /// The names of the init containers that are no sidecars. They must succeed before any regular container starts.
    run_once: Vec<String>,
}

impl Protection {
    /// Reads a workload in JSON. A field of the wrong type is treated as absent.
    pub(crate) fn of_object(object: &Value) -> Self {
        let spec = raw::object(Some(object), "spec");
        let pod = raw::object(raw::object(spec, "template"), "spec");
        Self {
            has_min_ready_seconds: raw::integer(spec, "minReadySeconds").is_some_and(|seconds| seconds > 0),
            probed: probed_containers(pod, "containers"),
            probed_init: probed_containers(pod, "initContainers"),
            run_once: run_once_containers(pod),
        }
    }

    /// Whether the workload is protected for an item of `workloadRefs` with these `containers` and this
    /// `includeInitContainers`. As in a contract, an empty list selects all containers. A probe on another container says
    /// nothing about the Secret, unless the selected containers cannot have one.
    pub(crate) fn covers(&self, containers: &[impl AsRef<str>], include_init_containers: bool) -> bool {
        let is_selected = |name: &String| {
            containers.is_empty() || containers.iter().any(|listed| listed.as_ref() == name.as_str())
        };
        self.has_min_ready_seconds
            || self.probed.iter().any(is_selected)
            || (include_init_containers && self.probed_init.iter().any(is_selected))
            || (include_init_containers && self.forbids_probes(containers) && !self.probed.is_empty())
    }

    /// Whether `containers` selects only init containers that are no sidecars. Kubernetes allows no probe on those.
    pub(crate) fn forbids_probes(&self, containers: &[impl AsRef<str>]) -> bool {
        let runs_once = |listed: &str| self.run_once.iter().any(|name| name == listed);
        !containers.is_empty() && containers.iter().all(|listed| runs_once(listed.as_ref()))
    }
}

fn run_once_containers(pod: Option<&Value>) -> Vec<String> {
    let containers = raw::items(pod, "initContainers").map(|item| Some(item.value));
    let run_once = containers.filter(|container| raw::text(*container, "restartPolicy") != Some("Always"));
    run_once.filter_map(|container| raw::text(container, "name")).map(str::to_owned).collect()
}

fn probed_containers(pod: Option<&Value>, list: &str) -> Vec<String> {
    let has_probe = |container: &Value| {
        ["readinessProbe", "startupProbe"].iter().any(|probe| raw::object(Some(container), probe).is_some())
    };
    let probed = raw::items(pod, list).filter(|item| has_probe(item.value));
    probed.filter_map(|item| raw::text(Some(item.value), "name")).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_readiness_or_startup_probe_of_a_selected_container_counts() {
        let probe = json!({"tcpSocket": {"port": 80}});
        let pod = json!({
            "containers": [
                {"name": "ready", "readinessProbe": probe},
                {"name": "started", "startupProbe": probe},
                {"name": "live", "livenessProbe": probe},
                {"name": "bare", "readinessProbe": null},
            ],
            "initContainers": [{"name": "sidecar", "restartPolicy": "Always", "readinessProbe": probe}],
        });
        let protection = Protection::of_object(&json!({"spec": {"template": {"spec": pod}}}));

        let cases: [(&[&str], bool, bool); 8] = [
            (&[], false, true),
            (&["ready"], false, true),
            (&["started"], false, true),
            (&["bare", "ready"], false, true),
            (&["live"], false, false),
            (&["bare"], true, false),
            (&["sidecar"], true, true),
            (&["sidecar"], false, false),
        ];
        for (containers, include_init, expected) in cases {
            assert_eq!(protection.covers(containers, include_init), expected, "{containers:?}");
        }
    }

    #[test]
    fn init_containers_that_are_no_sidecars_are_covered_by_the_probe_of_a_regular_container() {
        let protection = |probe: Value| {
            let pod = json!({
                "containers": [{"name": "app", "readinessProbe": probe}, {"name": "bare"}],
                "initContainers": [{"name": "migrate"}, {"name": "sidecar", "restartPolicy": "Always"}],
            });
            Protection::of_object(&json!({"spec": {"template": {"spec": pod}}}))
        };

        let probed = protection(json!({}));
        assert!(probed.covers(&["migrate"], true));
        assert!(!probed.covers(&["migrate"], false));
        assert!(!probed.covers(&["migrate", "sidecar"], true));
        assert!(!probed.covers(&["migrate", "bare"], true));
        assert!(!protection(Value::Null).covers(&["migrate"], true));
    }

    #[test]
    fn min_ready_seconds_counts_if_it_is_positive() {
        for (seconds, expected) in [(json!(20), true), (json!(0), false), (json!("20"), false)] {
            let protection = Protection::of_object(&json!({"spec": {"minReadySeconds": seconds}}));
            assert_eq!(protection.covers(&["app"], false), expected, "{seconds}");
        }
    }
}
