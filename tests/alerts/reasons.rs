//! Checks that each reason for which an object is not Ready either has an alert, or is silent on purpose.

use covenant::api::Kind::{self, PostgreSQLDatabase, PostgreSQLInstance, PostgreSQLTenant};
use covenant::api::conditions::{DatabaseReason, Health, InstanceReason, RotationReason, TenantReason};
use regex::Regex;

use crate::rules::{alerts, text};

/// The reasons of Ready that no alert selects, and why.
const SILENT: &[(Kind, &str, &str)] = &[
    (PostgreSQLDatabase, "Released", "keeping the data is the purpose of Retain"),
    (PostgreSQLDatabase, "ServerUnreachable", "its Instance has the alert"),
    (PostgreSQLTenant, "InstanceNotReady", "its Instance has the alert"),
    (PostgreSQLTenant, "DatabaseLost", "its Database has the alert, or else the phase Lost"),
    (PostgreSQLTenant, "CredentialRefused", "its Database has the alert"),
];

/// Whether an alert selects the series of `metric` that has these labels.
fn has_alert(metric: &str, labels: &[(&str, &str)]) -> bool {
    let selector = Regex::new(&format!(r"{metric}\{{([^}}]*)\}}")).unwrap();
    let matcher = Regex::new(r#"(\w+)(=~|!=|=)"([^"]*)""#).unwrap();
    let is_met = |matcher: regex::Captures<'_>| {
        let (_, value) = labels.iter().find(|(label, _)| *label == &matcher[1]).unwrap();
        let is_listed = matcher[3].split('|').any(|listed| listed == *value);
        if &matcher[2] == "!=" { !is_listed } else { is_listed }
    };
    alerts().iter().any(|alert| {
        let mut selectors = selector.captures_iter(text(alert, "expr"));
        selectors.any(|selector| matcher.captures_iter(&selector[1]).all(is_met))
    })
}

#[test]
fn every_reason_of_ready_has_an_alert_or_is_listed_as_silent() {
    let instances = InstanceReason::ALL.iter().map(|it| (PostgreSQLInstance, it.as_str(), it.health()));
    let databases = DatabaseReason::ALL.iter().map(|it| (PostgreSQLDatabase, it.as_str(), it.health()));
    let tenants = TenantReason::ALL.iter().map(|it| (PostgreSQLTenant, it.as_str(), it.health()));
    let mut silent = Vec::new();
    for (kind, reason, health) in instances.chain(databases).chain(tenants) {
        let labels = [("kind", kind.as_str()), ("reason", reason)];
        if health != Health::Healthy && !has_alert("covenant_not_ready", &labels) {
            silent.push((kind, reason));
        }
    }
    let mut listed: Vec<_> = SILENT.iter().map(|(kind, reason, _)| (*kind, *reason)).collect();
    listed.sort_unstable();
    silent.sort_unstable();
    assert_eq!(silent, listed, "add a new reason to an alert in alerts.rules.yml, or to SILENT");
}

#[test]
fn every_wait_of_a_rotation_has_an_alert_unless_it_ends_by_itself() {
    let metric = "covenant_oldest_rotation_start_timestamp_seconds";
    let is_silent = |reason: &&RotationReason| !has_alert(metric, &[("reason", reason.as_str())]);
    let silent: Vec<_> = RotationReason::ALL.iter().filter(is_silent).collect();
    assert_eq!(silent, [&RotationReason::Complete, &RotationReason::OverlapRunning]);
}
