//! The failure scenarios of the alerts about Instances, Databases and Tenants.

use super::cases::Case;

pub(super) const CASES: &[Case] = &[
    Case {
        alert: "CovenantInstanceDown",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLInstance',reason='ServerUnreachable'}",
            "0x10 1x60",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[],
    },
    Case {
        alert: "CovenantDatabaseLost",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLDatabase',reason='DatabaseLost'}",
            "0x10 1x60",
        )],
        at: "13m",
        not_yet: "11m",
        labels: &[],
    },
    Case {
        alert: "CovenantCredentialUnusable",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLDatabase',reason='CredentialRefused'}",
            "0x10 1x60",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[("kind", "PostgreSQLDatabase"), ("reason", "CredentialRefused")],
    },
    Case {
        alert: "CovenantCredentialUnusable",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLDatabase',reason='CredentialLost'}",
            "0x10 1x60",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[("kind", "PostgreSQLDatabase"), ("reason", "CredentialLost")],
    },
    Case {
        alert: "CovenantCredentialUnusable",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLInstance',reason='CredentialRefused'}",
            "0x10 1x60",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[("kind", "PostgreSQLInstance"), ("reason", "CredentialRefused")],
    },
    Case {
        alert: "CovenantCredentialUnusable",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLInstance',reason='CredentialNotFound'}",
            "0x10 1x60",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[("kind", "PostgreSQLInstance"), ("reason", "CredentialNotFound")],
    },
    Case {
        alert: "CovenantRotationStuck",
        series: &[(
            "covenant_oldest_rotation_start_timestamp_seconds{pod='c',reason='RotationBlocked'}",
            "0x90",
        )],
        at: "75m",
        not_yet: "65m",
        labels: &[("reason", "RotationBlocked")],
    },
    Case {
        alert: "CovenantRotationStuck",
        series: &[(
            "covenant_oldest_rotation_start_timestamp_seconds{pod='c',reason='PodsOutdated'}",
            "-604200x60",
        )],
        at: "25m",
        not_yet: "15m",
        labels: &[("reason", "PodsOutdated")],
    },
    Case {
        alert: "CovenantConnectionNotSecure",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLInstance',reason='ConnectionNotSecure'}",
            "0x10 1x90",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[("kind", "PostgreSQLInstance")],
    },
    Case {
        alert: "CovenantInstanceCAExpiring",
        series: &[("covenant_instance_ca_expiry_timestamp_seconds{pod='c'}", "1216800x200")],
        at: "190m",
        not_yet: "3h",
        labels: &[],
    },
    Case {
        alert: "CovenantInstanceCAExpiresSoon",
        series: &[("covenant_instance_ca_expiry_timestamp_seconds{pod='c'}", "176400x200")],
        at: "2h",
        not_yet: "1h",
        labels: &[],
    },
    // A CA that expired a minute after the start.
    Case {
        alert: "CovenantInstanceCAExpiresSoon",
        series: &[("covenant_instance_ca_expiry_timestamp_seconds{pod='c'}", "60x60")],
        at: "10m",
        not_yet: "4m",
        labels: &[],
    },
    Case {
        alert: "CovenantInstanceUnusable",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLInstance',reason='ServerReadOnly'}",
            "0x10 1x90",
        )],
        at: "20m",
        not_yet: "14m",
        labels: &[("kind", "PostgreSQLInstance"), ("reason", "ServerReadOnly")],
    },
    Case {
        alert: "CovenantProvisioningFailing",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLTenant',reason='DeliveryFailed'}",
            "0x10 1x90",
        )],
        at: "30m",
        not_yet: "20m",
        labels: &[("kind", "PostgreSQLTenant"), ("reason", "DeliveryFailed")],
    },
    Case {
        alert: "CovenantDeletionBlocked",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLDatabase',reason='DropBlocked'}",
            "0x10 1x90",
        )],
        at: "45m",
        not_yet: "35m",
        labels: &[("kind", "PostgreSQLDatabase"), ("reason", "DropBlocked")],
    },
    Case {
        alert: "CovenantDatabaseNotReady",
        series: &[(
            "covenant_not_ready{pod='c',kind='PostgreSQLTenant',reason='SecretNameTaken'}",
            "0x10 1x90",
        )],
        at: "75m",
        not_yet: "65m",
        labels: &[("kind", "PostgreSQLTenant"), ("reason", "SecretNameTaken")],
    },
    Case {
        alert: "CovenantRevocationPending",
        series: &[("covenant_pending_revocations{pod='c',kind='PostgreSQLTenant'}", "0x10 1x60")],
        at: "25m",
        not_yet: "15m",
        labels: &[],
    },
];
