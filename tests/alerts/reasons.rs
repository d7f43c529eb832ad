//! Checks that each reason for which an object is not Ready either has an alert, or is silent on purpose.

use covenant::api::Kind::{self, PostgreSQLDatabase, PostgreSQLInstance, PostgreSQLTenant};
use covenant::api::conditions::{DatabaseReason, Health, InstanceReason, PasswordChangeReason, TenantReason};
use harness::alerts::{alerts, text};
use regex::Regex;

/// The reasons of Ready that no alert selects, and why.
const SILENT: &[(Kind, &str, &str)] = &[
    (PostgreSQLDatabase, "Released", "keeping the data is the purpose of Retain"),
    (PostgreSQLDatabase, "ServerUnreachable", "its Instance has the alert"),
    (PostgreSQLTenant, "InstanceNotReady", "its Instance has the alert"),
    (PostgreSQLTenant, "ServerNotAnswering", "its Instance has the alert"),
    (PostgreSQLTenant, "InstanceIdentityChanged", "its Instance or its Database has the alert"),
];

/// Whether an alert selects the series of `metric` that has these labels.
fn has_alert(metric: &str, labels: &[(&str, &str)]) -> bool {
    let selector = Regex::new(&format!(r"{metric}\{{([^}}]*)\}}")).unwrap();
    let matcher = Regex::new(r#"(\w+)(=~|!=|=)"([^"]*)""#).unwrap();
    let is_met = |matcher: regex::Captures<'_>| {
        let value = labels.iter().find(|(label, _)| *label == &matcher[1]).map_or("", |(_, value)| *value);
        let is_listed = matcher[3].split('|').any(|listed| listed == value);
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
        let labels = [("kind", kind.as_str()), ("condition", "Ready"), ("reason", reason)];
        if health != Health::Healthy && !has_alert("covenant_problem", &labels) {
            silent.push((kind, reason));
        }
    }
    let mut listed: Vec<_> = SILENT.iter().map(|(kind, reason, _)| (*kind, *reason)).collect();
    listed.sort_unstable();
    silent.sort_unstable();
    assert_eq!(silent, listed, "add a new reason to an alert in alerts.rules.yml, or to SILENT");
}

#[test]
fn every_problem_of_the_other_conditions_has_an_alert() {
    let whole =
        ["PodsCurrent", "RotationComplete", "Grants", "GrantsEnding"].map(|condition| (condition, "any"));
    let passwords = PasswordChangeReason::ALL.iter().map(|it| ("PasswordChangePending", it.as_str()));
    for (condition, reason) in passwords.chain(whole) {
        let labels = [("kind", "any"), ("condition", condition), ("reason", reason)];
        assert!(has_alert("covenant_problem", &labels), "{condition} {reason}");
    }
}
