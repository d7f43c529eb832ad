//! Upgrade tests for the blocks stored by 96799d1. Its state is that of ad47f05, and the contract `shop/web`. That contract
//! ignores the key `salt`, and its restart is blocked until the Secret has the key `region` again.

use harness::controller::Controller;
use serde_json::{Value, json};

use super::rotations::{assert_no_ready_has_changed, upgraded};

#[test]
#[ignore = "slow"]
fn state_stored_by_96799d1_keeps_its_block_until_the_repair() {
    let (cluster, _main) = upgraded(include_str!("96799d1.jsonl"), include_str!("96799d1.sql"));
    assert_no_ready_has_changed(&cluster);
    let plane = cluster.plane();
    let flags = ["--leader-elect=false", "--restart-delay=1s"];
    let _controller = Controller::start_as(plane, "covenant-controller", "blocked", &flags);
    let touched = plane.patch("secret", "shop", "web", &json!({"metadata": {"labels": {"touched": "yes"}}}));
    let now = plane.wait_for("sctr", "shop", "web", |contract| {
        contract["status"]["observedSecret"]["resourceVersion"] == touched["metadata"]["resourceVersion"]
    });
    let is_web = |object: &Value| object["kind"] == "SecretContract" && object["metadata"]["name"] == "web";
    let (stored, _) = cluster.objects().into_iter().find(|(stored, _)| is_web(stored)).unwrap();
    assert_eq!(now["status"]["workloads"], stored["status"]["workloads"]);
    // After a rollback, that release finds every field as it left it, and so sees no change.
    for (field, value) in stored["status"]["content"].as_object().unwrap() {
        assert_eq!(now["status"]["content"][field], *value, "{field}");
    }
    assert_eq!(plane.get("deployment", "shop", "web")["metadata"]["generation"], 1);

    plane.patch("secret", "shop", "web", &json!({"stringData": {"region": "made-up"}}));
    plane.wait_for("deployment", "shop", "web", |deployment| deployment["metadata"]["generation"] == 2);
}
