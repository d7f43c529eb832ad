//! The failure scenarios of the alerts that name an object.

use super::cases::Case;

/// The object `shop` has a problem from minute 1, and its alert fires after exactly `$minutes`. Objects of the kinds after
/// `beside` have the same reason, and must not add to this alert.
macro_rules! problem {
    ($alert:literal after $minutes:literal: $kind:literal $(in $namespace:literal)?, $condition:literal, $reason:literal
        $(beside $other:literal)*) => {
        Case {
            alert: $alert,
            series: &[
                (
                    concat!(
                        "covenant_problem{pod='c',name='shop',kind='", $kind, $("',namespace='", $namespace,)?
                        "',condition='", $condition, "',reason='", $reason, "'}"
                    ),
                    "_ 1x90",
                ),
                $((concat!("covenant_problem{name='other',condition='Ready',kind='", $other, "',reason='", $reason, "'}"), "_ 1x90"),)*
            ],
            at: concat!($minutes, "m60s"),
            not_yet: concat!($minutes, "m"),
            labels: &[("kind", $kind), $(("namespace", $namespace),)? ("name", "shop"), ("reason", $reason)],
        }
    };
}

pub(super) const CASES: &[Case] = &[
    problem!("CovenantInstanceDown" after 5: "PostgreSQLInstance", "Ready", "ServerUnreachable"
        beside "PostgreSQLDatabase"),
    problem!("CovenantAdminLoginRefused" after 15: "PostgreSQLInstance", "Ready", "CredentialRefused"
        beside "PostgreSQLDatabase" beside "PostgreSQLTenant"),
    problem!("CovenantConnectionNotSecure" after 5: "PostgreSQLInstance", "Ready", "ConnectionNotSecure"
        beside "PostgreSQLTenant"),
    problem!("CovenantInstanceUnusable" after 5: "PostgreSQLInstance", "Ready", "ServerReadOnly"),
    problem!("CovenantInstanceUnusable" after 5: "PostgreSQLInstance", "Ready", "InstanceIdentityChanged"
        beside "PostgreSQLDatabase" beside "PostgreSQLTenant"),
    problem!("CovenantInstanceUnusable" after 5: "PostgreSQLDatabase", "Ready", "InstanceIdentityChanged"
        beside "PostgreSQLTenant"),
    problem!("CovenantDatabaseLost" after 1: "PostgreSQLDatabase", "Ready", "DatabaseLost"
        beside "PostgreSQLTenant"),
    problem!("CovenantTenantLost" after 5: "PostgreSQLTenant" in "team", "Ready", "DatabaseLost"
        beside "PostgreSQLDatabase"),
    problem!("CovenantCredentialUnusable" after 5: "PostgreSQLInstance", "Ready", "CredentialNotFound"),
    problem!("CovenantCredentialUnusable" after 5: "PostgreSQLDatabase", "Ready", "CredentialLost"),
    problem!("CovenantCredentialUnusable" after 5: "PostgreSQLTenant" in "team", "Ready", "CredentialRefused"),
    problem!("CovenantProvisioningFailing" after 15: "PostgreSQLTenant" in "team", "Ready", "DeliveryFailed"),
    problem!("CovenantDeletionBlocked" after 30: "PostgreSQLDatabase", "Ready", "DropBlocked"),
    problem!("CovenantDatabaseNotReady" after 60: "PostgreSQLTenant" in "team", "Ready", "InvalidSpec"
        beside "SecretContract"),
    problem!("CovenantRevocationPending" after 9: "PostgreSQLTenant" in "team", "PasswordChangePending", "RevocationPending"),
    problem!("CovenantRotationStuck" after 60: "PostgreSQLTenant" in "team", "RotationComplete", "RotationBlocked"),
    problem!("CovenantGrantFailing" after 15: "PostgreSQLTenant" in "team", "Grants", "AccessRemains"),
    problem!("CovenantContractNotReady" after 30: "SecretContract" in "team", "Ready", "InvalidSpec"
        beside "PostgreSQLTenant"),
    problem!("CovenantRestartStuck" after 5: "SecretContract" in "team", "PodsCurrent", "RestartBlocked"),
    Case {
        alert: "CovenantDatabaseLost",
        series: &[(
            "covenant_problem{kind='PostgreSQLDatabase',name='tenant-1',reason='DatabaseLost',database='team_shop',\
             tenant_namespace='team',tenant='shop'}",
            "_ 1x9",
        )],
        at: "2m",
        not_yet: "1m",
        labels: &[
            ("kind", "PostgreSQLDatabase"),
            ("name", "tenant-1"),
            ("reason", "DatabaseLost"),
            ("database", "team_shop"),
            ("tenant_namespace", "team"),
            ("tenant", "shop"),
        ],
    },
    Case {
        alert: "CovenantDatabasesUnreachable",
        series: &[("covenant_unreachable_databases{pod='c',name='main'}", "_ 1x5 3x20")],
        at: "16m",
        not_yet: "15m",
        labels: &[("name", "main")],
    },
    Case {
        alert: "CovenantInstanceCAExpiring",
        series: &[("covenant_server_ca_expiry_timestamp_seconds{pod='c',name='main'}", "1216800x200")],
        at: "190m",
        not_yet: "3h",
        labels: &[("name", "main")],
    },
    Case {
        alert: "CovenantInstanceCAExpiresSoon",
        series: &[("covenant_server_ca_expiry_timestamp_seconds{pod='c',name='main'}", "176400x200")],
        at: "2h",
        not_yet: "1h",
        labels: &[("name", "main")],
    },
    Case {
        alert: "CovenantInstanceCAExpiresSoon",
        series: &[("covenant_server_ca_expiry_timestamp_seconds{pod='c',name='main'}", "60x60")],
        at: "10m",
        not_yet: "4m",
        labels: &[("name", "main")],
    },
];
