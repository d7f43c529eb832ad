//! Refers to `covenant scan` for a workload or a Secret. The status of its contracts and Tenants would mislead, because they
//! can be Ready while the workload takes a key that does not exist.

use crate::cli::exit::Failure;
use crate::format::shell::quote;

/// The singular and short names of the kinds that the scan checks.
const SCANNED: [&str; 16] = [
    "secret",
    "deployment",
    "deploy",
    "statefulset",
    "sts",
    "daemonset",
    "ds",
    "replicaset",
    "rs",
    "cronjob",
    "cj",
    "job",
    "pod",
    "po",
    "rollout",
    "ro",
];

/// The error for arguments that name a workload or a Secret. `None` if they name neither.
pub(super) fn refusal(targets: &[String], namespace: Option<&str>, all_namespaces: bool) -> Option<Failure> {
    let mut kinds: Vec<&str> =
        targets.iter().filter_map(|word| word.split_once('/')).map(|(kind, _)| kind).collect();
    if kinds.is_empty() {
        kinds.extend(targets.first()?.split(','));
    }
    let kind = kinds.into_iter().find(|kind| is_scanned(kind))?;

    let place = if all_namespaces {
        " -A".to_owned()
    } else {
        namespace.map_or_default(|name| format!(" --namespace {}", quote(name)))
    };
    Some(Failure::new(
        format!("{kind}: this command shows only Covenant's own kinds, such as contracts and Tenants"),
        format!("to check Secrets and the workloads that use them: covenant scan --server --all{place}"),
    ))
}

/// Accepts a plural and a group too, as in `deployments.apps`.
fn is_scanned(kind: &str) -> bool {
    let name = kind.split_once('.').map_or(kind, |(name, _)| name).to_ascii_lowercase();
    SCANNED.iter().any(|known| name == *known || name.strip_suffix('s') == Some(known))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_workload_or_secret_is_refused_with_the_scan_of_its_namespace() {
        for (arguments, namespace, all_namespaces, expected) in [
            ("deployment/web", None, false, Some("")),
            ("sctr/web Secret/web", Some("shop"), false, Some(" --namespace shop")),
            ("pgt,deployments.apps", None, true, Some(" -A")),
            ("sts web", None, false, Some("")),
            ("service secret", None, false, None),
        ] {
            let targets: Vec<String> = arguments.split(' ').map(str::to_owned).collect();

            let text = refusal(&targets, namespace, all_namespaces).map(|failure| failure.to_string());

            let flags =
                text.as_deref().map(|text| text.split_once(": covenant scan --server --all").unwrap().1);
            assert_eq!(flags, expected, "{arguments}");
        }
    }
}
