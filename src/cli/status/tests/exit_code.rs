//! Which objects make the command fail although they are Ready.

use serde_json::json;

use super::objects::{NOT_REVOKED, contract, tenant};
use crate::api::conditions::PodsReason;

#[test]
fn a_restart_fails_the_command_only_if_it_has_stopped() {
    let fails = |reason: &&PodsReason| {
        let workloads = json!([{"kind": "Deployment", "name": "web", "reason": reason.as_str()}]);
        contract().set("status", "workloads", workloads).subject().report.fails()
    };

    let failing: Vec<_> = PodsReason::ALL.iter().filter(fails).map(|reason| reason.as_str()).collect();

    assert_eq!(failing, ["RolloutStuck", "RestartReverted", "RestartBlocked"]);
}

#[test]
fn an_unfinished_revocation_fails_the_command() {
    assert!(!tenant().subject().report.fails());
    assert!(tenant().asking("1").subject().report.fails());
    assert!(tenant().revoking("RevocationPending", NOT_REVOKED).subject().report.fails());
}
