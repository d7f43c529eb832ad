//! Tests of what is announced when. All objects are created at second 0.

use serde_json::json;

use super::*;
use crate::api::Kind::{PostgreSQLDatabase, PostgreSQLInstance, PostgreSQLTenant, SecretContract};

fn at(second: i64) -> Timestamp {
    Timestamp::from_second(second).unwrap()
}

fn reasons(notices: &[Notice]) -> String {
    notices.iter().map(|notice| notice.announcement.reason.as_str()).collect::<Vec<_>>().join(" ")
}

fn status(conditions: &[(&str, &str)]) -> Value {
    let condition =
        |(type_, reason): &(&str, &str)| json!({"type": type_, "status": "False", "reason": reason});
    json!({"binding": {"name": "shop"}, "conditions": conditions.iter().map(condition).collect::<Value>()})
}

impl Problems {
    fn see(&self, kind: Kind, name: &str, status: Value, second: i64) -> String {
        let object =
            json!({"metadata": {"namespace": "team", "name": name, "creationTimestamp": at(0).to_string()}});
        reasons(&self.record(kind, &object, &serde_json::from_value(status).unwrap(), false, at(second)))
    }

    fn see_object(&self, kind: Kind, object: &Value, second: i64) -> Vec<Notice> {
        self.record(kind, object, &crate::objects::stored(object), false, at(second))
    }

    fn ready(&self, kind: Kind, reason: &str, second: i64) -> String {
        self.see(kind, "shop", status(&[("Ready", reason)]), second)
    }
}

#[test]
fn a_step_is_a_problem_only_if_it_lasts() {
    let problems = Problems::default();
    for reason in ["InstanceNotFound", "Binding", "BindingComplete", "DatabaseNotAccessible", "Ready"] {
        assert_eq!(problems.ready(PostgreSQLTenant, reason, 1), "");
        assert!(problems.series(at(1)).is_empty());
    }
    assert!(problems.0.lock().is_empty());

    problems.ready(SecretContract, "SecretNotFound", 1);
    problems.ready(PostgreSQLTenant, "DeliveryPending", 1);
    for (second, expected) in
        [(29, ""), (30, "SecretNotFound"), (300, ""), (301, "DeliveryPending"), (999, "")]
    {
        assert_eq!(reasons(&problems.due(at(second))), expected);
    }
}

#[test]
fn only_a_healthy_status_is_a_recovery() {
    let problems = Problems::default();
    assert_eq!(problems.ready(PostgreSQLTenant, "Conflict", 1), "Conflict");
    assert_eq!(problems.see(PostgreSQLTenant, "shop", json!({}), 2), "");
    assert_eq!(problems.ready(PostgreSQLTenant, "written by anybody", 3), "");
    assert_eq!(problems.ready(PostgreSQLTenant, "Binding", 4), "");
    assert!(problems.series(at(4)).is_empty());
    assert_eq!(problems.ready(PostgreSQLTenant, "Ready", 5), "Ready");
}

#[test]
fn a_flapping_problem_stays_open_until_it_has_settled() {
    let problems = Problems::default();
    let mut lines = Vec::new();
    for second in (0..300).step_by(6) {
        lines.push(problems.ready(PostgreSQLInstance, "ServerUnreachable", second));
        lines.push(problems.ready(PostgreSQLInstance, "Ready", second + 3));
    }
    lines.retain(|line| !line.is_empty());
    assert_eq!(lines.join(" "), "ServerUnreachable Ready ServerUnreachable Ready ServerUnreachable");
    assert_eq!(reasons(&problems.due(at(356))), "");
    assert_eq!(reasons(&problems.due(at(357))), "Ready");
    assert_eq!(problems.ready(PostgreSQLInstance, "RightsMissing", 358), "RightsMissing");
}

#[test]
fn an_outage_excuses_a_rotation_but_no_revocation_or_failed_grant() {
    let problems = Problems::default();
    let mut during = status(&[
        ("Ready", "Ready"),
        ("ServerReachable", "ServerUnreachable"),
        ("RotationComplete", "RotationBlocked"),
        ("PasswordChangePending", "RevocationPending"),
    ]);
    during["grants"] = json!([{"reason": "Granted"}, {"reason": "NoConsent"}, {"reason": "AccessRemains"}]);

    assert_eq!(problems.see(PostgreSQLTenant, "shop", during, 0), "AccessRemains");
    assert_eq!(reasons(&problems.due(at(60))), "RevocationPending");

    let after = status(&[("Ready", "Ready"), ("RotationComplete", "RotationBlocked")]);
    assert_eq!(
        problems.see(PostgreSQLTenant, "shop", after, 61),
        "ProblemEnded ProblemEnded RotationBlocked"
    );
}

#[test]
fn the_limit_on_series_hides_no_reason() {
    let problems = Problems::default();
    for number in 0..60 {
        problems.see(SecretContract, &number.to_string(), status(&[("Ready", "KeysInvalid")]), number);
    }
    problems.see(SecretContract, "late", status(&[("PodsCurrent", "RestartBlocked")]), 70);
    let has = |name: &str| problems.series(at(80)).iter().any(|labels| labels[2].1 == name);
    assert_eq!(problems.series(at(80)).len(), 50);
    assert!(has("late"));
    assert!(has("48"));
    assert!(!has("49"));
    problems.forget(SecretContract, &ObjectName::new("team", "0"));
    assert!(has("49"));
    assert!(!has("0"));
}

#[test]
fn revocation_is_pending_until_the_status_reports_it() {
    let tenant = |revoked: &str| {
        let login = json!({"revoked": revoked});
        json!({"status": {"binding": {"name": "a"}, "login": login, "pendingRequests": {"revoke": "leak"}}})
    };
    assert!(awaits_revocation(PostgreSQLTenant, &tenant("earlier")));
    assert!(!awaits_revocation(PostgreSQLTenant, &tenant("leak")));
    let without_password = json!({"status": {"pendingRequests": {"revoke": "leak"}}});
    assert!(!awaits_revocation(PostgreSQLTenant, &without_password));
}

#[test]
fn an_outage_does_not_give_a_stuck_rotation_another_week() {
    const WEEK: i64 = 7 * 24 * 3600;
    let rotation = |reason, more: &[(&str, &str)]| {
        let mut status = status(&[&[("RotationComplete", reason), ("Ready", "Ready")], more].concat());
        status["conditions"][0]["lastTransitionTime"] = at(0).to_string().into();
        status
    };

    for has_restarted in [false, true] {
        let problems = Problems::default();
        if !has_restarted {
            problems.see(PostgreSQLTenant, "shop", rotation("SessionsOpen", &[]), 0);
            assert!(problems.series(at(WEEK - 1)).is_empty());
            assert_eq!(reasons(&problems.due(at(WEEK))), "SessionsOpen");
        }

        let outage = rotation("RotationBlocked", &[("ServerReachable", "ServerUnreachable")]);
        problems.see(PostgreSQLTenant, "shop", outage, WEEK + 10);
        assert!(problems.series(at(WEEK + 10)).is_empty());

        problems.see(PostgreSQLTenant, "shop", rotation("SessionsOpen", &[]), WEEK + 20);
        assert_eq!(problems.series(at(WEEK + 20)).len(), 1);
    }
}

fn database(phase: &str, reason: &str) -> Value {
    let mut status = status(&[("Ready", reason)]);
    status["phase"] = phase.into();
    json!({"metadata": {"name": "tenant-1"}, "status": status, "spec": {"database": "team_shop",
        "instanceRef": {"name": "main"}, "tenantRef": {"namespace": "team", "name": "shop", "uid": "1"}}})
}

fn reopened(mut database: Value) -> Value {
    let tenant = database["spec"].as_object_mut().unwrap().remove("tenantRef");
    database["status"]["lastRelease"] = json!({"tenantRef": tenant});
    database
}

#[test]
fn a_series_names_the_database_and_its_present_or_former_tenant() {
    let added = |kind, object: &Value| {
        let problems = Problems::default();
        problems.see_object(kind, object, 0);
        problems.series(at(0))[0][5..].iter().map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(",")
    };
    let lost = database("Bound", "DatabaseLost");
    assert_eq!(added(PostgreSQLDatabase, &lost), "team_shop,main,team,shop,1");
    assert_eq!(added(PostgreSQLDatabase, &reopened(lost)), "team_shop,main,team,shop,1");
    let mut tenant = json!({"metadata": {"namespace": "team", "name": "shop", "uid": "1"},
        "spec": {"provision": {"instanceRef": {"name": "main"}}}, "status": status(&[("Ready", "DatabaseLost")])});
    tenant["status"]["database"] = "any \"text\"".into();
    assert_eq!(added(PostgreSQLTenant, &tenant), ",main,team,shop,1");
}

#[test]
fn only_the_last_team_is_told_and_only_of_a_blocked_drop() {
    let told = |object: Value| {
        let notices = Problems::default().see_object(PostgreSQLDatabase, &object, 0);
        notices[0].tenant.as_ref().map(|tenant| tenant["metadata"].clone())
    };
    let blocked = database("Deleting", "DropBlockedBySessions");
    assert_eq!(told(blocked.clone()), Some(json!({"namespace": "team", "name": "shop", "uid": "1"})));
    assert_eq!(told(reopened(blocked)), None);
    assert_eq!(told(database("Deleting", "DeletionBlocked")), None);
    assert_eq!(told(database("Bound", "DatabaseLost")), None);
}

#[test]
fn an_unreachable_server_is_a_problem_at_once_only_if_a_drop_waits_for_it() {
    for (phase, reason, expected) in [
        ("Deleting", "ServerUnreachable", "ServerUnreachable"),
        ("Deleting", "Dropping", ""),
        ("Bound", "ServerUnreachable", ""),
    ] {
        let notices = Problems::default().see_object(PostgreSQLDatabase, &database(phase, reason), 0);
        assert_eq!(reasons(&notices), expected, "{phase}");
    }
}

#[test]
fn a_recorded_revocation_is_a_problem_without_its_condition() {
    let problems = Problems::default();
    let mut object = database("Bound", "Bound");
    object["status"]["identity"] = json!({});
    object["status"]["pendingRequests"] = json!({"revoke": "leak"});
    problems.see_object(PostgreSQLDatabase, &object, 0);
    assert_eq!(reasons(&problems.due(at(60))), "RevocationPending");
    object["status"]["revocation"] = "leak".into();
    assert_eq!(reasons(&problems.see_object(PostgreSQLDatabase, &object, 61)), "ProblemEnded");
}
