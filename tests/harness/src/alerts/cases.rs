//! Input series for promtool, with one value per minute: a failure scenario for each alert, and a healthy scenario.

/// A scenario in which an alert fires.
pub struct Case {
    pub alert: &'static str,
    /// The input series, each with its values in promtool's notation.
    pub series: &'static [(&'static str, &'static str)],
    /// A time at which the alert must be firing.
    pub at: &'static str,
    /// An earlier time at which the alert must not be firing yet.
    pub not_yet: &'static str,
    /// The labels that the firing alert must have in addition to its rule's static labels.
    pub labels: &'static [(&'static str, &'static str)],
}

/// The metrics of a healthy installation. No alert may fire on them.
///
/// The expiry timestamp 7776000 means "in 90 days", because promtool's clock starts at 0.
pub const QUIET: &[(&str, &str)] = &[
    ("covenant_webhook_connections{pod='w'}", "3x200"),
    ("covenant_certificate_trust{pod='w',state='trusted'}", "1x200"),
    ("covenant_certificate_trust{pod='w',state='untrusted'}", "0x200"),
    ("covenant_certificate_trust{pod='w',state='unregistered'}", "0x200"),
    ("covenant_certificate_trust{pod='w',state='unknown'}", "0x200"),
    ("covenant_certificate_expiry_timestamp_seconds{pod='w'}", "7776000x200"),
    // A webhook that has no certificate yet.
    ("covenant_certificate_expiry_timestamp_seconds{pod='new'}", "0x200"),
    ("covenant_certificate_reloads_total{pod='w',result='ok'}", "0+1x200"),
    ("covenant_certificate_reloads_total{pod='w',result='failed'}", "2x200"),
    ("covenant_tls_handshakes_total{pod='w',result='ok'}", "0+60x200"),
    ("covenant_tls_handshakes_total{pod='w',result='failed'}", "0+1x200"),
    ("covenant_webhook_shed_total{pod='w',reason='reviews'}", "7x200"),
    ("covenant_webhook_review_seconds_bucket{pod='w',le='0.1'}", "0+600x200"),
    ("covenant_webhook_review_seconds_bucket{pod='w',le='2'}", "0+600x200"),
    ("covenant_webhook_review_seconds_bucket{pod='w',le='+Inf'}", "0+600x200"),
    ("covenant_webhook_reviews_total{pod='w',verdict='allowed'}", "0+500x200"),
    ("covenant_webhook_reviews_total{pod='w',verdict='refused'}", "0+99x200"),
    ("covenant_webhook_reviews_total{pod='w',verdict='failed'}", "0+1x200"),
    ("covenant_webhook_panics_total{pod='w'}", "1x200"),
    // The API server restarts.
    ("covenant_webhook_stalled{pod='w'}", "0x28 1 1 0x170"),
    ("covenant_leader{pod='c1'}", "1x200"),
    ("covenant_leader{pod='c2'}", "0x200"),
    // One test request is lost, and the controller briefly cannot watch.
    ("covenant_test_request{pod='c1',result='unreachable'}", "0x28 1 1 0x170"),
    ("covenant_test_request{pod='c1',result='unknown'}", "0x118 1 1 0x80"),
    ("covenant_stalled{pod='c1'}", "0x28 1 1 0x170"),
    ("covenant_ca_bundle_in_sync{pod='c1'}", "1x200"),
    ("covenant_ca_bundle_in_sync{pod='c2'}", "0x200"),
    ("covenant_webhook_configuration_repairs_total{pod='c1',field='rules'}", "3x200"),
    ("covenant_reconcile_errors_total{pod='c1',kind='SecretContract',class='conflict'}", "0+30x200"),
    ("covenant_reconcile_errors_total{pod='c1',kind='SecretContract',class='server'}", "4x200"),
    ("covenant_server_ca_expiry_timestamp_seconds{pod='c1',name='main'}", "7776000x200"),
    // A server that restarts, a revocation that waits for it, and a contract that was applied ten minutes before its Secret.
    (
        "covenant_problem{kind='PostgreSQLInstance',condition='Ready',reason='ServerUnreachable'}",
        "_x28 1x3 stale",
    ),
    (
        "covenant_problem{kind='PostgreSQLTenant',condition='PasswordChangePending',reason='RevocationPending'}",
        "_x28 1x3 stale",
    ),
    ("covenant_problem{kind='SecretContract',condition='Ready',reason='SecretNotFound'}", "_x111 1x10 stale"),
];

/// The scenarios of all alerts.
pub fn all() -> impl Iterator<Item = &'static Case> {
    CASES.iter().chain(super::object_cases::CASES)
}

const CASES: &[Case] = &[
    Case {
        alert: "CovenantWebhookAbsent",
        series: &[("covenant_leader{pod='c'}", "1x60")],
        at: "6m",
        not_yet: "4m",
        labels: &[],
    },
    Case {
        alert: "CovenantCertificateUntrusted",
        series: &[("covenant_certificate_trust{pod='w',state='untrusted'}", "0x10 1x30")],
        at: "15m",
        not_yet: "12m",
        labels: &[("pod", "w"), ("state", "untrusted")],
    },
    Case {
        alert: "CovenantCertificateTrustUnknown",
        series: &[("covenant_certificate_trust{pod='w',state='unknown'}", "0x10 1x60")],
        at: "45m",
        not_yet: "30m",
        labels: &[("pod", "w"), ("state", "unknown")],
    },
    Case {
        alert: "CovenantWebhookUnregistered",
        series: &[("covenant_certificate_trust{pod='w',state='unregistered'}", "0x10 1x60")],
        at: "25m",
        not_yet: "15m",
        labels: &[("pod", "w"), ("state", "unregistered")],
    },
    Case {
        alert: "CovenantCertificateExpiring",
        series: &[("covenant_certificate_expiry_timestamp_seconds{pod='w'}", "1216800x200")],
        at: "190m",
        not_yet: "3h",
        labels: &[("pod", "w")],
    },
    Case {
        alert: "CovenantCertificateExpiresSoon",
        series: &[("covenant_certificate_expiry_timestamp_seconds{pod='w'}", "176400x200")],
        at: "2h",
        not_yet: "1h",
        labels: &[("pod", "w")],
    },
    Case {
        alert: "CovenantCertificateReloadFailing",
        series: &[("covenant_certificate_reloads_total{pod='w',result='failed'}", "0x10 1x60")],
        at: "12m",
        not_yet: "10m",
        labels: &[("pod", "w"), ("result", "failed")],
    },
    Case {
        alert: "CovenantTLSHandshakesFailing",
        series: &[
            ("covenant_tls_handshakes_total{pod='w',result='ok'}", "0+10x20 200x60"),
            ("covenant_tls_handshakes_total{pod='w',result='failed'}", "0x20 0+10x60"),
        ],
        at: "50m",
        not_yet: "25m",
        labels: &[],
    },
    Case {
        alert: "CovenantWebhookStalled",
        series: &[
            ("covenant_webhook_stalled{pod='w'}", "0x10 1x30"),
            ("covenant_webhook_stalled{pod='other'}", "0x40"),
        ],
        at: "17m",
        not_yet: "15m",
        labels: &[("pod", "w")],
    },
    Case {
        alert: "CovenantWebhookShedding",
        series: &[("covenant_webhook_shed_total{pod='w',reason='reviews'}", "0x10 0+60x60")],
        at: "30m",
        not_yet: "15m",
        labels: &[("reason", "reviews")],
    },
    Case {
        alert: "CovenantWebhookSlow",
        series: &[
            ("covenant_webhook_review_seconds_bucket{pod='w',le='0.1'}", "0+60x60"),
            ("covenant_webhook_review_seconds_bucket{pod='w',le='2'}", "0+100x60"),
            ("covenant_webhook_review_seconds_bucket{pod='w',le='+Inf'}", "0+100x60"),
        ],
        at: "20m",
        not_yet: "5m",
        labels: &[],
    },
    Case {
        alert: "CovenantWebhookFailing",
        series: &[
            ("covenant_webhook_reviews_total{pod='w',verdict='allowed'}", "0+80x60"),
            ("covenant_webhook_reviews_total{pod='w',verdict='failed'}", "0+20x60"),
        ],
        at: "20m",
        not_yet: "5m",
        labels: &[],
    },
    Case {
        alert: "CovenantWebhookPanicked",
        series: &[("covenant_webhook_panics_total{pod='w'}", "0x10 1x60")],
        at: "12m",
        not_yet: "10m",
        labels: &[("pod", "w")],
    },
    Case {
        alert: "CovenantControllerLeaderless",
        series: &[("covenant_leader{pod='c1'}", "1x10 0x60"), ("covenant_leader{pod='c2'}", "0x70")],
        at: "20m",
        not_yet: "14m",
        labels: &[],
    },
    // The alert must also fire if there are no controller metrics at all.
    Case {
        alert: "CovenantControllerLeaderless",
        series: &[("covenant_webhook_connections{pod='w'}", "1x60")],
        at: "6m",
        not_yet: "4m",
        labels: &[],
    },
    Case {
        alert: "CovenantBundleOutOfSync",
        series: &[
            ("covenant_ca_bundle_in_sync{pod='c1'}", "1x10 0x60"),
            ("covenant_leader{pod='c1'}", "1x70"),
            ("covenant_ca_bundle_in_sync{pod='c2'}", "0x70"),
            ("covenant_leader{pod='c2'}", "0x70"),
        ],
        at: "25m",
        not_yet: "15m",
        labels: &[],
    },
    Case {
        alert: "CovenantControllerStalled",
        series: &[("covenant_stalled{pod='c1'}", "0 1x60"), ("covenant_stalled{pod='c2'}", "0x60")],
        at: "6m",
        not_yet: "5m",
        labels: &[],
    },
    Case {
        alert: "CovenantWebhookUnreachable",
        series: &[
            ("covenant_test_request{pod='c',result='unreachable'}", "0 1x60"),
            ("covenant_webhook_connections{pod='w'}", "0x60"),
        ],
        at: "6m",
        not_yet: "5m",
        labels: &[],
    },
    Case {
        alert: "CovenantWebhookUnconfirmed",
        series: &[
            ("covenant_test_request{pod='c',result='unknown'}", "0 1x60"),
            ("covenant_webhook_connections{pod='w'}", "0x60"),
        ],
        at: "31m",
        not_yet: "30m",
        labels: &[],
    },
    Case {
        alert: "CovenantWebhookConfigurationChanged",
        series: &[("covenant_webhook_configuration_repairs_total{pod='c',field='rules'}", "0x10 1x60")],
        at: "12m",
        not_yet: "10m",
        labels: &[("field", "rules")],
    },
    Case {
        alert: "CovenantWebhookConfigurationContested",
        series: &[("covenant_webhook_configuration_repairs_total{pod='c',field='caBundle'}", "0x10 0+20x60")],
        at: "40m",
        not_yet: "20m",
        labels: &[],
    },
    Case {
        alert: "CovenantReconcileFailing",
        series: &[
            ("covenant_reconcile_errors_total{pod='c',kind='SecretContract',class='server'}", "0x10 0+6x60"),
            ("covenant_reconcile_errors_total{pod='c',kind='SecretContract',class='conflict'}", "0+60x70"),
        ],
        at: "45m",
        not_yet: "20m",
        labels: &[("class", "server"), ("kind", "SecretContract")],
    },
];
