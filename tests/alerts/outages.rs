//! Plays whole outages through promtool, and compares all alerts that fire with the expected ones.

use std::path::Path;

use harness::alerts as rules;
use harness::alerts::{alerts, text};
use serde_json::{Value, json};

/// The labels that say whose database an alert is about.
const WHOSE: &str = "database='team_shop',instance_name='main',tenant_namespace='team',tenant='shop'";

const REVOCATION: &str = "CovenantRevocationPending";

/// How long an alert outlasts its fault.
const KEPT_MINUTES: usize = 5;

/// One promtool test. Its series have one value per minute.
#[derive(Default)]
struct Outage {
    series: Vec<Value>,
    checks: Vec<Value>,
}

impl Outage {
    /// An installation whose webhook is scraped, and that has a leader.
    fn new() -> Self {
        Self::default()
            .with("covenant_webhook_connections", "1x150")
            .with("covenant_leader{pod='c'}", "1x150")
    }

    fn with(mut self, series: &str, values: &str) -> Self {
        self.series.push(json!({"series": series, "values": values}));
        self
    }

    /// Expects exactly the `alerts` at `minute`, among those that `filter` selects.
    fn fires(mut self, minute: usize, filter: &str, alerts: &[String]) -> Self {
        let expr = format!("count without (alertstate, severity) (ALERTS{{alertstate='firing',{filter}}})");
        let samples: Vec<_> = alerts.iter().map(|labels| json!({"labels": labels, "value": 1})).collect();
        self.checks.push(json!({"expr": expr, "eval_time": format!("{minute}m"), "exp_samples": samples}));
        self
    }

    /// Expects that up to the minute `end`, the alert has fired as one series for so many `minutes`, or never.
    fn fires_for(mut self, name: &str, end: usize, minutes: Option<usize>) -> Self {
        let firing = format!("count_over_time(ALERTS{{alertstate='firing',alertname='{name}'}}[2h])");
        // With two series, the longer one falls short.
        let expr = format!("max({firing})");
        let sample = minutes.map(|minutes| json!({"labels": "{}", "value": minutes}));
        self.checks
            .push(json!({"expr": expr, "eval_time": format!("{end}m"), "exp_samples": sample.as_slice()}));
        self
    }

    /// Expects that exactly the alerts with these names have fired at any time, each as one series.
    fn has_fired(mut self, names: &[&str]) -> Self {
        let expr = "count by (alertname) (count_over_time(ALERTS{alertstate='firing'}[2h]))";
        let sample = |name| json!({"labels": format!("{{alertname='{name}'}}"), "value": 1});
        let samples: Vec<_> = names.iter().map(sample).collect();
        self.checks.push(json!({"expr": expr, "eval_time": "50m", "exp_samples": samples}));
        self
    }
}

fn play(name: &str, outages: Vec<Outage>) {
    let test = |outage: Outage| json!({"interval": "1m", "input_series": outage.series, "promql_expr_test": outage.checks});
    let tests: Vec<_> = outages.into_iter().map(test).collect();
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.test.yml"));
    rules::run(&file, &tests).unwrap_or_else(|wrong| panic!("{wrong}"));
}

/// The `for` of an alert, in minutes.
fn delay(name: &str) -> usize {
    let alerts = alerts();
    let delay = text(alerts.iter().find(|alert| alert["alert"] == name).unwrap(), "for");
    match delay.strip_suffix('h') {
        Some(hours) => 60 * hours.parse::<usize>().unwrap(),
        None => delay.strip_suffix('m').unwrap().parse().unwrap(),
    }
}

/// A problem that gives each alert about an object: the alert, the kind, the condition and the reason.
const PROBLEMS: &[[&str; 4]] = &[
    ["CovenantInstanceDown", "PostgreSQLInstance", "Ready", "ServerUnreachable"],
    ["CovenantAdminLoginRefused", "PostgreSQLInstance", "Ready", "CredentialRefused"],
    ["CovenantConnectionNotSecure", "PostgreSQLInstance", "Ready", "ConnectionNotSecure"],
    ["CovenantInstanceUnusable", "PostgreSQLDatabase", "Ready", "InstanceIdentityChanged"],
    ["CovenantDatabaseLost", "PostgreSQLDatabase", "Ready", "DatabaseLost"],
    ["CovenantDeletionBlocked", "PostgreSQLDatabase", "Ready", "DropBlockedBySessions"],
    ["CovenantCredentialUnusable", "PostgreSQLTenant", "Ready", "CredentialRefused"],
    ["CovenantProvisioningFailing", "PostgreSQLTenant", "Ready", "ProvisioningFailed"],
    ["CovenantDatabaseNotReady", "PostgreSQLTenant", "Ready", "Conflict"],
    ["CovenantRevocationPending", "PostgreSQLTenant", "PasswordChangePending", "RevocationPending"],
    ["CovenantRotationStuck", "PostgreSQLTenant", "PasswordChangePending", "NewPasswordPending"],
    ["CovenantGrantFailing", "PostgreSQLTenant", "Grants", "AccessRemains"],
    ["CovenantTenantLost", "PostgreSQLTenant", "Ready", "DatabaseLost"],
    ["CovenantContractNotReady", "SecretContract", "Ready", "KeysInvalid"],
    ["CovenantRestartStuck", "SecretContract", "PodsCurrent", "RolloutStuck"],
];

/// The other alerts that depend on a gauge of the leader: the alert, the series without its closing brace, and a bad value.
const GAUGES: &[[&str; 3]] = &[
    ["CovenantWebhookUnreachable", "covenant_test_request{result='unreachable',", "1"],
    ["CovenantWebhookUnconfirmed", "covenant_test_request{result='unknown',", "1"],
    ["CovenantControllerStalled", "covenant_stalled{", "1"],
    ["CovenantBundleOutOfSync", "covenant_ca_bundle_in_sync{", "0"],
    ["CovenantDatabasesUnreachable", "covenant_unreachable_databases{name='main',", "2"],
    ["CovenantInstanceCAExpiring", "covenant_server_ca_expiry_timestamp_seconds{name='main',", "60"],
    ["CovenantInstanceCAExpiresSoon", "covenant_server_ca_expiry_timestamp_seconds{name='main',", "60"],
];

/// The series of a problem, and the labels of its alert. Both get the labels in `more`.
fn problem([alert, kind, condition, reason]: [&str; 4], uid: &str, more: &str) -> (String, String) {
    let mut labels = format!("kind='{kind}',name='shop',reason='{reason}',{more}");
    let mut series = format!("condition='{condition}',");
    if ["PostgreSQLDatabase", "PostgreSQLTenant"].contains(&kind) {
        labels = format!("{WHOSE},{labels}");
        if alert == REVOCATION {
            labels = format!("tenant_uid='{uid}',{labels}");
        } else {
            series = format!("tenant_uid='{uid}',{series}");
        }
    }
    (format!("covenant_problem{{{series}{labels}}}"), format!("{{alertname='{alert}',{labels}}}"))
}

/// For each alert of the leader: its name, the series of its fault with `TARGET` for the labels of the scraped Pod, and the value.
fn faults() -> Vec<(&'static str, String, &'static str)> {
    let problems = PROBLEMS.iter().map(|row| (row[0], problem(*row, "1", "TARGET").0, "1"));
    let gauges = GAUGES.iter().map(|[alert, series, value]| (*alert, format!("{series}TARGET}}"), *value));
    problems.chain(gauges).collect()
}

#[test]
fn every_alert_that_must_outlast_a_leader_has_an_outage() {
    for alert in alerts() {
        let name = text(&alert, "alert");
        let must_last =
            text(&alert, "expr").contains("covenant_problem") || alert["keep_firing_for"].is_string();
        assert_eq!(faults().iter().any(|(listed, ..)| *listed == name), must_last, "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn a_gap_resolves_no_alert_and_a_short_fault_fires_none() {
    let mut outages = Vec::new();
    for (name, series, value) in faults() {
        let delay = delay(name);
        // The Pod leads and reports the fault for `minutes` from `start`. Its namespace wins, as on OpenShift.
        let led_by = |outage: Outage, pod: &str, start: usize, minutes: usize| {
            let target = format!("namespace='covenant-system',pod='{pod}',instance='{pod}:8080'");
            let values =
                |value| format!("{}{}stale", "_ ".repeat(start), format!("{value} ").repeat(minutes));
            outage
                .with(&series.replace("TARGET", &target), &values(value))
                .with(&format!("covenant_leader{{{target}}}"), &values("1"))
        };

        outages.push(led_by(Outage::new(), "a", 0, delay).fires_for(name, delay + 2, None));
        // The alert fires for two minutes, no leader is scraped for two, and another Pod has the fault for two more.
        let gap = led_by(led_by(Outage::new(), "a", 0, delay + 2), "b", delay + 4, 2);
        outages.push(gap.fires_for(name, delay + 13, Some(6 + KEPT_MINUTES)));
    }

    play("gaps", outages);
}

/// OpenShift's Prometheus for user workloads gives each series the namespace of the scraped Pod.
#[test]
#[ignore = "slow"]
fn objects_of_one_name_stay_apart_with_the_labels_of_openshift() {
    let mut outages = Vec::new();
    for row @ [name, kind, ..] in PROBLEMS.iter().copied() {
        let is_namespaced = ["PostgreSQLTenant", "SecretContract"].contains(&kind);
        let teams: &[&str] =
            if is_namespaced { &["exported_namespace='blue'", "exported_namespace='green'"] } else { &[""] };

        let mut outage = Outage::new();
        let mut expected = Vec::new();
        for (uid, team) in teams.iter().enumerate() {
            let (series, alert) =
                problem(row, &uid.to_string(), &format!("namespace='covenant-system',{team}"));
            outage = outage.with(&series, "1x70");
            expected.push(alert);
        }
        outages.push(outage.fires(delay(name), &format!("alertname='{name}'"), &expected));
    }

    play("openshift", outages);
}

#[test]
#[ignore = "slow"]
fn a_database_is_left_out_only_while_its_tenant_has_the_same_alert() {
    let paired = [
        "CredentialUnusable",
        "ProvisioningFailing",
        "DatabaseNotReady",
        "RevocationPending",
        "RotationStuck",
    ];

    let mut outages = Vec::new();
    for name in paired.map(|name| format!("Covenant{name}")) {
        let row @ [_, _, condition, reason] = *PROBLEMS.iter().find(|row| row[0] == name).unwrap();
        let delay = delay(&name);
        for namespace in ["namespace='team'", "namespace='covenant-system',exported_namespace='team'"] {
            let (tenant, of_tenant) = problem(row, "1", namespace);
            let database = |uid| problem([&name, "PostgreSQLDatabase", condition, reason], uid, "");
            let (own, of_database) = database("1");

            let until_deleted = Outage::new().with(&tenant, &format!("1x{delay} stale")).with(&own, "1x150");
            let after = (2 * delay + 1).max(delay + 6);
            let until_deleted = until_deleted.fires(delay, "", std::slice::from_ref(&of_tenant));
            let lasting = if name == REVOCATION { &of_tenant } else { &of_database };
            outages.push(until_deleted.fires(after, "", std::slice::from_ref(lasting)));

            // The Database of a former Tenant that had the same name.
            let (former, of_former) = database("0");
            let former = Outage::new().with(&tenant, "1x70").with(&former, "1x70");
            outages.push(former.fires(delay, "", &[of_tenant, of_former]));
        }
    }

    let down = problem(PROBLEMS[0], "", "").0;
    for kind in ["PostgreSQLTenant", "PostgreSQLDatabase"] {
        let revocation = problem(["", kind, "PasswordChangePending", "RevocationPending"], "1", "").0;
        let outage = Outage::new().with(&down, "1x100").with(&revocation, "1x100");
        outages.push(outage.has_fired(&["CovenantInstanceDown", "CovenantRevocationPending"]));
    }

    play("pairs", outages);
}

#[test]
#[ignore = "slow"]
fn a_revocation_is_one_alert_while_it_passes_between_tenant_and_database() {
    let series = |kind, namespace| {
        problem([REVOCATION, kind, "PasswordChangePending", "RevocationPending"], "1", namespace).0
    };
    let tenant = series("PostgreSQLTenant", "namespace='team'");
    let database = series("PostgreSQLDatabase", "");

    // In each pair, one object or both report the revocation in the minutes 0 to 30.
    let handovers = [
        ["_x8 1x22 stale", "1x30 stale"],
        ["_x20 1x10 stale", "1x30 stale"],
        ["1x7 stale", "1x30 stale"],
        ["1x15 stale", "1x30 stale"],
        ["1x15 stale", "_x16 1x14 stale"],
        ["1x30 stale", "_x8 1x4 stale"],
    ];
    let minutes = 31 - delay(REVOCATION) + KEPT_MINUTES;

    let mut outages = Vec::new();
    for [of_tenant, of_database] in handovers {
        let outage = Outage::new().with(&tenant, of_tenant).with(&database, of_database);
        outages.push(outage.fires_for(REVOCATION, 50, Some(minutes)).has_fired(&[REVOCATION]));
    }

    play("revocation", outages);
}

#[test]
#[ignore = "slow"]
fn unreachable_databases_warn_only_while_their_instance_has_no_problem() {
    let unreachable = |instance: &str| {
        Outage::new().with(&format!("covenant_unreachable_databases{{name='{instance}'}}"), "40x100")
    };
    let stopped = problem(PROBLEMS[0], "", "").0;
    let outages = vec![
        unreachable("shop").has_fired(&["CovenantDatabasesUnreachable"]),
        unreachable("shop").with(&stopped, "1x100").has_fired(&["CovenantInstanceDown"]),
        unreachable("other")
            .with(&stopped, "1x100")
            .has_fired(&["CovenantDatabasesUnreachable", "CovenantInstanceDown"]),
    ];
    play("unreachable", outages);
}

#[test]
#[ignore = "slow"]
fn a_broken_webhook_pages_once() {
    let failing = |result: &str, connections: &str| {
        Outage::default()
            .with("covenant_leader", "1x100")
            .with(&format!("covenant_test_request{{result='{result}'}}"), "0x9 1x90")
            .with("covenant_webhook_connections", connections)
    };
    let trust = |state: &str| format!("covenant_certificate_trust{{state='{state}'}}");
    let expiry = "covenant_certificate_expiry_timestamp_seconds";

    let outages = vec![
        failing("unreachable", "1x100").has_fired(&["CovenantWebhookUnreachable"]),
        // Lost scrapes do not delay the alert.
        failing("unreachable", &"1 1 stale ".repeat(34)).has_fired(&["CovenantWebhookUnreachable"]),
        failing("unreachable", "1x9 stale").has_fired(&["CovenantWebhookAbsent"]),
        // The stopping Pods are scraped for two more minutes.
        failing("unreachable", "1x11 stale").has_fired(&["CovenantWebhookAbsent"]),
        failing("unreachable", "1x100")
            .with(&trust("untrusted"), "0x9 1x90")
            .has_fired(&["CovenantCertificateUntrusted"]),
        failing("unreachable", "1x100")
            .with(expiry, "600x100")
            .has_fired(&["CovenantCertificateExpiresSoon"]),
        failing("unknown", "1x100").has_fired(&["CovenantWebhookUnconfirmed"]),
        failing("unknown", "1x100")
            .with(&trust("unregistered"), "0x9 1x90")
            .has_fired(&["CovenantWebhookUnregistered"]),
    ];

    play("webhook", outages);
}
