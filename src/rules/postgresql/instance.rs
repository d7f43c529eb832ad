//! Validates a PostgreSQLInstance by itself, without looking at other objects.

use std::net::IpAddr;

use serde_json::Value;

use super::{check_ref, invalid};
use crate::api::postgresql_instance::effective::{AddressPolicy, EffectiveInstance, SslMode};
use crate::api::{Message, texts};
use crate::format::{is_dns_label, secret_key};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings};
use crate::rules::id::RuleId;
use crate::rules::{limits, syntax_errors};

/// The kind's fields, in the order in which findings are reported.
pub(crate) const ORDER: &[&str] = &[
    "metadata",
    "spec",
    "spec.endpoint",
    "spec.endpoint.host",
    "spec.endpoint.addressPolicy",
    "spec.endpoint.hostaddr",
    "spec.endpoint.port",
    "spec.endpoint.database",
    "spec.endpoint.sslMode",
    "spec.adminCredentialRef",
    "spec.adminCredentialRef.name",
    "spec.adminCredentialRef.usernameKey",
    "spec.adminCredentialRef.passwordKey",
    "spec.adminCredentialRef.caKey",
    "spec.defaults",
    "spec.defaults.reclaimPolicy",
    "spec.defaults.connectionLimit",
    "spec.connectRole",
    "status",
];

/// Runs the checks on an Instance that its schema does not cover.
pub(crate) fn shape(object: &Value) -> Findings {
    let instance = EffectiveInstance::of_object(object);
    let mut findings = Findings::new();
    check_endpoint(&instance, &mut findings);
    findings.extend(check_address_policy(object, &instance).into_iter().collect());
    check_transport(&instance, &mut findings);

    let rule = RuleId::InstanceAdminCredential;
    check_ref(rule, instance.credential_name, "Secret", "spec.adminCredentialRef.name", &mut findings);
    for (key, field) in [
        (Some(instance.username_key), "spec.adminCredentialRef.usernameKey"),
        (Some(instance.password_key), "spec.adminCredentialRef.passwordKey"),
        (instance.declared_ca_key, "spec.adminCredentialRef.caKey"),
    ] {
        let Some(key) = key else { continue };
        if !syntax_errors(key, limits::NAME_CHARACTERS, secret_key).is_empty() {
            findings.push(invalid(rule, field, key, texts::SECRET_KEY));
        }
    }

    if let Some(role) = object.pointer("/spec/connectRole").and_then(Value::as_str)
        && (role.len() > 63 || role.contains('\0') || role.eq_ignore_ascii_case("public"))
    {
        findings.push(invalid(RuleId::InstanceConnectRole, "spec.connectRole", role, texts::ONE_ROLE));
    }
    findings
}

/// Checks that `hostaddr` is set for `addressPolicy: Pinned`, and unset for `Resolve`. A missing `endpoint` is skipped here,
/// because the schema check reports it.
fn check_address_policy(object: &Value, instance: &EffectiveInstance<'_>) -> Option<Finding> {
    let endpoint = object.pointer("/spec/endpoint")?.as_object()?;
    let has_address = endpoint.get("hostaddr").is_some_and(|address| !address.is_null());
    let rule = RuleId::InstanceHostAddress;
    let field = FieldPath::dotted("spec.endpoint.hostaddr");
    match (instance.address_policy, has_address) {
        (AddressPolicy::Pinned, false) => Some(Finding::required(rule, field, texts::PINNED_NEEDS_HOSTADDR)),
        (AddressPolicy::Resolve, true) => {
            Some(Finding::forbidden(rule, field, texts::RESOLVE_FORBIDS_HOSTADDR))
        }
        _ => None,
    }
}

fn check_endpoint(instance: &EffectiveInstance<'_>, findings: &mut Findings) {
    let mut refuse =
        |rule, field, text: &str, detail: &str| findings.push(invalid(rule, field, text, detail));

    if let Some(host) = instance.host.filter(|host| host.parse::<IpAddr>().is_ok()) {
        if instance.address_policy != AddressPolicy::Resolve {
            refuse(RuleId::InstanceHost, "spec.endpoint.host", host, texts::HOST_IS_NOT_AN_ADDRESS);
        }
    } else if let Some(host) = instance.host.filter(|host| !host.is_empty()) {
        if !host.split('.').all(is_dns_label) {
            refuse(RuleId::InstanceHost, "spec.endpoint.host", host, texts::HOST_IS_A_DNS_NAME);
        }
        let last = host.rsplit('.').next().unwrap_or(host);
        if !last.is_empty() && last.bytes().all(|byte| byte.is_ascii_digit()) {
            refuse(RuleId::InstanceHost, "spec.endpoint.host", host, texts::HOST_IS_NOT_AN_ADDRESS);
        }
    }

    if let Some(address) = instance.hostaddr.filter(|address| !address.is_empty())
        && address.parse::<IpAddr>().is_err()
    {
        refuse(RuleId::InstanceHostAddress, "spec.endpoint.hostaddr", address, texts::HOSTADDR_IS_AN_ADDRESS);
    }
    if instance.database.len() > 63 || instance.database.contains('\0') {
        refuse(RuleId::InstanceDatabase, "spec.endpoint.database", instance.database, texts::FITS_THE_SERVER);
    }
}

/// Warns about SSL modes that allow a man-in-the-middle attack.
fn check_transport(instance: &EffectiveInstance<'_>, findings: &mut Findings) {
    let detail = match instance.ssl_mode {
        SslMode::Disable => {
            Message::new("sends passwords and data without encryption", "verify-full protects both")
        }
        SslMode::Require => {
            Message::new("encrypts without checking who the server is", "verify-full checks it")
        }
        _ => return,
    };
    let rule = RuleId::InstanceInsecureTransport;
    findings.push(invalid(rule, "spec.endpoint.sslMode", instance.ssl_mode.as_str(), detail).into_warning());
}
