//! Validates a PostgreSQLTenant by itself, without looking at other objects.

use serde_json::Value;

use super::identifier::{self, Purpose};
use super::{check_locale, check_ref, delivery, grants, hooks, rotation};
use crate::api::postgresql_tenant::effective::{EffectiveTenant, TenantSource};
use crate::api::{raw, texts};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::limits;

/// The kind's fields, in the order in which findings are reported.
pub(crate) const ORDER: &[&str] = &[
    "metadata",
    "spec",
    "spec.provision",
    "spec.provision.instanceRef",
    "spec.provision.instanceRef.name",
    "spec.provision.database",
    "spec.provision.loginRole",
    "spec.provision.locale",
    "spec.provision.encoding",
    "spec.databaseRef",
    "spec.databaseRef.name",
    "spec.extensions",
    "spec.secretName",
    "spec.delivery",
    "spec.delivery.database",
    "spec.delivery.caPath",
    "spec.delivery.keys",
    "spec.delivery.labels",
    "spec.delivery.annotations",
    "spec.rotation",
    "spec.rotation.every",
    "spec.rotation.minOverlap",
    "spec.rotation.maxOverlap",
    "spec.grants",
    "spec.grants.tenantRef",
    "spec.grants.tenantRef.namespace",
    "spec.grants.tenantRef.name",
    "spec.grants.access",
    "status",
];

/// Runs the checks on a Tenant that its schema does not cover.
pub(crate) fn shape(object: &Value) -> Findings {
    let tenant = EffectiveTenant::of_object(object);
    let mut findings = Findings::new();
    check_source(object, &tenant, &mut findings);
    check_names(&tenant, &mut findings);

    for (name, kind, field) in [
        (tenant.instance(), "PostgreSQLInstance", "spec.provision.instanceRef.name"),
        (tenant.source.database_ref(), "PostgreSQLDatabase", "spec.databaseRef.name"),
        (tenant.declared_secret_name, "Secret", "spec.secretName"),
    ] {
        check_ref(RuleId::TenantReferenceName, name, kind, field, &mut findings);
    }

    check_extensions(&tenant, &mut findings);
    delivery::validate(tenant.delivery, &mut findings);
    if raw::object(object.get("spec"), "rotation").is_some() {
        delivery::warn_of_fixed_users(tenant.delivery, &mut findings);
    }
    rotation::validate(object, &mut findings);
    grants::validate(object, &tenant, &mut findings);
    hooks::validate(RuleId::TenantHook, object, &mut findings);
    findings
}

/// Requires exactly one of `provision` and `databaseRef`. A missing or malformed `spec` is skipped here, because the schema
/// check reports it.
fn check_source(object: &Value, tenant: &EffectiveTenant<'_>, findings: &mut Findings) {
    match tenant.source {
        TenantSource::Both { .. } => {
            let field = FieldPath::dotted("spec.databaseRef");
            findings.push(Finding::forbidden(RuleId::TenantSource, field, texts::NOT_BOTH_SOURCES));
        }
        TenantSource::Neither => {
            let spec = object.get("spec").filter(|spec| spec.is_object());
            let is_absent = |name| spec.is_some_and(|spec| spec.get(name).is_none_or(Value::is_null));
            if is_absent("provision") && is_absent("databaseRef") {
                let field = FieldPath::root("spec");
                findings.push(Finding::required(RuleId::TenantSource, field, texts::ONE_SOURCE));
            }
        }
        TenantSource::Provision(_) | TenantSource::DatabaseRef(_) => {}
    }
}

fn check_names(tenant: &EffectiveTenant<'_>, findings: &mut Findings) {
    let Some(provision) = tenant.source.provision() else { return };
    for (purpose, name, field) in [
        (Purpose::Database, provision.database, "spec.provision.database"),
        (Purpose::Role, provision.login_role, "spec.provision.loginRole"),
    ] {
        identifier::check(RuleId::TenantReservedName, purpose, name, field, findings);
        if name.is_none()
            && let Some(default) = tenant.name
        {
            identifier::check_default(purpose, default, field, provision.login_role.is_some(), findings);
        }
    }

    check_locale(RuleId::TenantLocale, provision.locale, "spec.provision.locale", findings);
    check_delivered_name(provision.instance, tenant, "spec.provision.instanceRef.name", findings);
}

/// Checks that `<instance>-<tenant>-postgresql` is short enough for an object name. The error is reported at `field`, the
/// reference that determines the Instance.
pub(super) fn check_delivered_name(
    instance: Option<&str>,
    tenant: &EffectiveTenant<'_>,
    field: &'static str,
    findings: &mut Findings,
) {
    let characters = |name: Option<&str>| name.map_or(0, |name| name.chars().count());
    if characters(instance) + characters(tenant.name) > limits::DELIVERED_NAMES_CHARACTERS {
        let rule = RuleId::TenantDeliveredName;
        let field = FieldPath::dotted(field);
        findings.push(Finding::invalid(rule, field, Shown::omitted(), texts::DELIVERED_NAME));
    }
}

fn check_extensions(tenant: &EffectiveTenant<'_>, findings: &mut Findings) {
    let is_name = |name: &str| {
        name.split('-').all(|part| {
            !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        })
    };
    let bad = |name: &str| !name.is_empty() && !is_name(name);
    for extension in tenant.extensions.iter().filter(|extension| bad(extension.value)) {
        let field = FieldPath::dotted("spec.extensions").keyed_item(extension.index, extension.value);
        let shown = Shown::text(extension.value);
        findings.push(Finding::invalid(RuleId::TenantExtensionName, field, shown, texts::EXTENSION_NAME));
    }
}
