//! Validates a PostgreSQLDatabase by itself, without looking at other objects.

use serde_json::Value;

use super::identifier::{self, Purpose};
use super::{check_locale, check_ref, hooks, invalid};
use crate::api::postgresql_database::effective::{EffectiveDatabase, Source};
use crate::api::texts;
use crate::format::dns_label;
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings};
use crate::rules::id::RuleId;
use crate::rules::{Installation, limits, syntax_errors};

/// The kind's fields, in the order in which findings are reported.
pub(crate) const ORDER: &[&str] = &[
    "metadata",
    "spec",
    "spec.instanceRef",
    "spec.instanceRef.name",
    "spec.database",
    "spec.loginRole",
    "spec.source",
    "spec.credentialRef",
    "spec.credentialRef.mount",
    "spec.credentialRef.path",
    "spec.reclaimPolicy",
    "spec.locale",
    "spec.encoding",
    "spec.connectionLimit",
    "spec.tenantRef",
    "spec.tenantRef.namespace",
    "spec.tenantRef.name",
    "spec.tenantRef.uid",
    "status",
];

/// Runs the checks on a Database that its schema does not cover.
pub(crate) fn shape(object: &Value, installation: &Installation) -> Findings {
    let database = EffectiveDatabase::of_object(object);
    let mut findings = Findings::new();

    let rule = RuleId::DatabaseReferenceName;
    check_ref(rule, database.instance, "PostgreSQLInstance", "spec.instanceRef.name", &mut findings);
    for (purpose, name, field) in [
        (Purpose::Database, database.database, "spec.database"),
        (Purpose::Role, database.login_role, "spec.loginRole"),
    ] {
        identifier::check(RuleId::DatabaseReservedName, purpose, name, field, &mut findings);
    }

    check_credential(object, &database, &mut findings);
    check_credential_location(&database, installation, &mut findings);
    check_settings(&database, &mut findings);
    check_tenant_ref(&database, &mut findings);
    hooks::validate(RuleId::DatabaseHook, object, &mut findings);
    findings
}

fn check_settings(database: &EffectiveDatabase<'_>, findings: &mut Findings) {
    let rule = RuleId::DatabaseSettings;
    check_locale(rule, database.locale, "spec.locale", findings);
    for (is_set, field) in [
        (database.locale.is_some(), "spec.locale"),
        (database.encoding.is_some(), "spec.encoding"),
        (database.connection_limit.is_some(), "spec.connectionLimit"),
    ] {
        if is_set && database.source == Some(Source::Import) {
            findings.push(Finding::forbidden(rule, FieldPath::dotted(field), texts::IMPORT_FORBIDS_SETTINGS));
        }
    }
}

fn check_credential(object: &Value, database: &EffectiveDatabase<'_>, findings: &mut Findings) {
    let is_declared = object.pointer("/spec/credentialRef").is_some_and(|value| !value.is_null());
    let field = FieldPath::dotted("spec.credentialRef");
    let rule = RuleId::DatabaseCredential;
    match database.source {
        Some(Source::Import) if !is_declared => {
            findings.push(Finding::required(rule, field, texts::IMPORT_NEEDS_A_CREDENTIAL));
        }
        Some(Source::Provision) if is_declared => {
            findings.push(Finding::forbidden(rule, field, texts::PROVISION_FORBIDS_A_CREDENTIAL));
        }
        _ => {}
    }
}

/// Validates the credential's mount and path: no URL metacharacters, no path traversal, and an allowed location.
fn check_credential_location(
    database: &EffectiveDatabase<'_>,
    installation: &Installation,
    findings: &mut Findings,
) {
    let Some(credential) = database.credential else { return };
    let rule = RuleId::DatabaseCredentialPath;
    let mut refuse = |field, text: &str, detail: &str| findings.push(invalid(rule, field, text, detail));

    let mut are_plain = true;
    let places =
        [("spec.credentialRef.mount", credential.mount), ("spec.credentialRef.path", credential.path)];
    for (field, text) in places {
        let Some(text) = text.filter(|text| !text.is_empty()) else { continue };
        if text.split('/').any(|segment| matches!(segment, "" | "." | "..")) {
            refuse(field, text, texts::PLAIN_SEGMENTS);
            are_plain = false;
        }
        if text.chars().any(|letter| matches!(letter, '%' | '?' | '#' | '\\') || letter.is_ascii_control()) {
            refuse(field, text, texts::PLAIN_CHARACTERS);
            are_plain = false;
        }
    }

    let Some(path) = credential.path else { return };
    if matches!(path.split('/').next(), Some("data" | "metadata")) {
        refuse("spec.credentialRef.path", path, texts::LOGICAL_PATH);
    }
    if let Some(mount) = credential.mount
        && are_plain
        && !is_permitted(&format!("{mount}/{path}"), &installation.credential_paths)
    {
        let permitted = installation.credential_paths.join("', '");
        let detail = format!(
            "must, including its mount, be under one of the installation's allowed paths: '{permitted}'"
        );
        refuse("spec.credentialRef.path", path, &detail);
    }
}

/// Whether a path is under one of the permitted prefixes, comparing whole segments.
fn is_permitted(place: &str, permitted: &[String]) -> bool {
    permitted.is_empty()
        || permitted.iter().any(|prefix| {
            place
                .strip_prefix(prefix.trim_end_matches('/'))
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        })
}

fn check_tenant_ref(database: &EffectiveDatabase<'_>, findings: &mut Findings) {
    let Some(tenant) = database.tenant else { return };
    let rule = RuleId::DatabaseTenantRef;
    if let Some(namespace) = tenant.namespace
        && !syntax_errors(namespace, limits::LABEL_CHARACTERS, dns_label).is_empty()
    {
        findings.push(invalid(rule, "spec.tenantRef.namespace", namespace, texts::NAMESPACE_NAME));
    }
    check_ref(rule, tenant.name, "PostgreSQLTenant", "spec.tenantRef.name", findings);
}
