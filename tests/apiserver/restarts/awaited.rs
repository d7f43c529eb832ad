//! Tests a release that arrives before a key that its volume needs.

use serde_json::json;

use super::{Application, FUTURE, LONG_AGO};

#[test]
#[ignore = "slow"]
fn a_pod_that_has_waited_for_a_key_of_its_volume_is_not_restarted() {
    let app = Application::restartable();
    let volume = json!({"name": "web", "secret": {"secretName": "web", "items": [{"key": "license", "path": "license"}]}});
    let container =
        json!({"name": "web", "image": "web", "volumeMounts": [{"name": "web", "mountPath": "/etc/web"}]});
    let release = json!({"spec": {"template": {"spec": {"volumes": [volume], "containers": [container]}}}});
    app.cluster.patch("deployment", &app.namespace, "web", &release);
    let waiting = app.until_pending_pod();
    let status = format!("{}/status", waiting["metadata"]["name"].as_str().unwrap());
    app.cluster.patch("pod", &app.namespace, &status, &json!({"status": {"startTime": LONG_AGO}}));
    let _controller = app.start_controller(&app.flags());

    let content = app.write(&json!({"stringData": {"license": "made-up"}}))["content"].take();
    assert_eq!(content["addedKeys"], json!([{"key": "license", "time": content["changedTime"]}]));
    app.start_pod(FUTURE);
    app.until_pods_current("True", "AllPodsCurrent");
    // The release made generation 2. A restart would make it 3.
    assert_eq!(app.generation(), 2);
}
