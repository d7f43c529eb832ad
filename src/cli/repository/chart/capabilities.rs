//! The APIs that a cluster is assumed to have. Offline, Helm knows no custom resources, and no kinds at all.

use crate::scan::makers;

/// The kinds that use Secrets, and that charts often render only if the cluster has them.
const USERS: [(&str, &[&str]); 7] = [
    ("v1", &["Pod", "Secret", "ServiceAccount"]),
    ("apps/v1", &["DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"]),
    ("batch/v1", &["CronJob", "Job"]),
    ("cert-manager.io/v1", &["ClusterIssuer", "Issuer"]),
    ("keda.sh/v1alpha1", &["ScaledJob", "TriggerAuthentication"]),
    ("monitoring.coreos.com/v1", &["Alertmanager", "PodMonitor", "Probe", "Prometheus", "ServiceMonitor"]),
    ("monitoring.coreos.com/v1alpha1", &["AlertmanagerConfig", "ScrapeConfig"]),
];

/// Lists the APIs of makers and users, both as `GROUP/VERSION` and as `GROUP/VERSION/KIND`.
pub(crate) fn assumed_apis() -> Vec<String> {
    let mut apis = makers::api_versions();
    for (version, kinds) in USERS {
        apis.push(version.to_owned());
        apis.extend(kinds.iter().map(|kind| format!("{version}/{kind}")));
    }
    apis
}
