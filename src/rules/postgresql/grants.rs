//! Validates `spec.grants` of a PostgreSQLTenant.
//!
//! No rule looks the guest up: the answer would tell the author which Tenants exist in other namespaces.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::api::postgresql_tenant::EffectiveTenant;
use crate::api::postgresql_tenant::grants::MAX_GRANTS;
use crate::api::{Message, raw, texts};
use crate::format::{dns_label, dns_subdomain};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::{limits, syntax_errors};

const RULE: RuleId = RuleId::TenantGrants;

pub(super) fn validate(object: &Value, owner: &EffectiveTenant<'_>, findings: &mut Findings) {
    let mut seen = BTreeSet::new();
    // The schema already rejects a longer list.
    for grant in raw::items(object.get("spec"), "grants").take(MAX_GRANTS) {
        let reference = raw::object(Some(grant.value), "tenantRef");
        let Some(name) = raw::text(reference, "name") else { continue };
        let declared_namespace = raw::text(reference, "namespace");
        let namespace = declared_namespace.or(owner.namespace);
        let guest = namespace.map_or_else(|| name.to_owned(), |namespace| format!("{namespace}/{name}"));
        let field = FieldPath::dotted("spec.grants").keyed_item(grant.index, &guest).child("tenantRef");
        check_names(&field, declared_namespace, name, findings);

        let detail = if namespace == owner.namespace && Some(name) == owner.name {
            Message::new("is this Tenant, which owns the database", "name another Tenant")
        } else if !seen.insert((namespace, name)) {
            Message::new("already has a grant", "keep only one (ReadWrite includes reading)")
        } else {
            continue;
        };
        findings.push(Finding::invalid(RULE, field, Shown::text(&guest), detail));
    }
}

fn check_names(reference: &FieldPath, namespace: Option<&str>, name: &str, findings: &mut Findings) {
    if let Some(namespace) = namespace
        && !syntax_errors(namespace, limits::LABEL_CHARACTERS, dns_label).is_empty()
    {
        let field = reference.child("namespace");
        findings.push(Finding::invalid(RULE, field, Shown::text(namespace), texts::NAMESPACE_NAME));
    }
    if !syntax_errors(name, limits::NAME_CHARACTERS, dns_subdomain).is_empty() {
        let detail: Message = if name.contains('/') {
            Message::new("must not contain a namespace", "put that in tenantRef.namespace")
        } else {
            texts::dns_subdomain("PostgreSQLTenant").into()
        };
        findings.push(Finding::invalid(RULE, reference.child("name"), Shown::text(name), detail));
    }
}
