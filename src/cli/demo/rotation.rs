//! The part of the demo's script that shows a password rotation, during which both the old and the new login work.

use super::scene::{Scene, refuses, shows};

/// The manifest that the demo writes to `billing.yaml` and applies.
pub(super) const BILLING: &str = include_str!("billing.yaml");

const OLD_LOGIN: &str = "psql \"$(cat old-uri)\" -Atc 'SELECT session_user, current_user'";
const NEW_LOGIN: &str = "psql \"$(kubectl get secret main-billing-postgresql -o jsonpath='{.data.uri}' | base64 -d)\" \
    -Atc 'SELECT session_user, current_user'";

pub(super) const SCENES: &[Scene] = &[
    shows("kubectl apply -f billing.yaml && kubectl wait --for=condition=Ready pgt/billing --timeout=60s", &["condition met"])
        .under("With spec.rotation, two logins take turns, and a rotation locks no Pod out"),
    shows("kubectl get secret main-billing-postgresql -o jsonpath='{.data.uri}' | base64 -d >old-uri", &[]),
    shows("covenant rotate pgt/billing 2>&1", &["main-billing-postgresql"]),
    shows(
        "kubectl wait --for=jsonpath='{.status.conditions[?(@.type==\"RotationComplete\")].reason}'=PodsOutdated pgt/billing --timeout=60s",
        &["condition met"],
    ),
    shows(OLD_LOGIN, &["billing|billing"]).under("While a Pod may need the old password, both log in"),
    shows(NEW_LOGIN, &["_billing|billing"]),
    shows(
        "kubectl delete pod/billing && kubectl wait --for=condition=RotationComplete pgt/billing --timeout=60s",
        &["condition met"],
    )
    .under("The last such Pod is deleted, and Covenant closes the old login"),
    refuses(OLD_LOGIN, &["password authentication failed"]),
];
