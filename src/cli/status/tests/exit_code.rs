//! Which objects make the command fail although they are Ready.

use serde_json::json;

use super::objects::{NOT_REVOKED, contract, tenant};
use crate::api::conditions::PodsReason;
use crate::cli::status::summary::{self, fails};

#[test]
fn a_restart_fails_the_command_only_if_it_has_stopped() {
    let is_failing = |reason: &&PodsReason| {
        let workloads = json!([{"kind": "Deployment", "name": "web", "reason": reason.as_str()}]);
        fails(&contract().set("status", "workloads", workloads).subject())
    };

    let failing: Vec<_> = PodsReason::ALL.iter().filter(is_failing).map(|reason| reason.as_str()).collect();

    assert_eq!(failing, ["RolloutStuck", "RestartReverted", "RestartBlocked"]);
}

#[test]
fn an_unfinished_revocation_fails_the_command() {
    assert!(!fails(&tenant().subject()));
    assert!(fails(&tenant().asking("1").subject()));
    assert!(fails(&tenant().revoking("RevocationPending", NOT_REVOKED).subject()));
}

#[test]
fn the_last_line_names_each_cause() {
    let blocked =
        json!([{"reason": "RestartBlocked"}, {"reason": "RestartBlocked"}, {"reason": "RestartPending"}]);
    let rotating = tenant().with("RotationComplete", "False", "RotationBlocked", "It waits.");
    let objects = [contract().set("status", "workloads", blocked), rotating, tenant().asking("1")];

    assert_eq!(
        summary::line(&objects.map(|object| object.subject()), &["timed out".to_owned()]),
        "3 objects: all Ready; 1 object with an unfinished revocation, 2 restarts blocked, 1 rotation blocked; timed out"
    );
}
