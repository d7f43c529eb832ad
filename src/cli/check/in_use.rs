//! `check --old`: warns of changes that the cluster refuses once a Tenant or Database is in use. Only the status tells whether
//! it is, and a manifest from Git has none.

use serde_json::{Value, json};

use super::{describe, report};
use crate::api::phases::TenantPhase;
use crate::api::{Kind, crd, raw};
use crate::cli::input::object::Object;
use crate::rules;
use crate::rules::finding::{Finding, Findings, Severity};
use crate::rules::world::World;

/// The errors that the update would have beyond the `known` ones if `old` were in use. Empty if `old` has a status.
pub(super) fn refusals(
    kind: Kind,
    new: &Value,
    mut old: Value,
    claims: &dyn World,
    known: &Findings,
) -> Findings {
    let has_status = raw::field(Some(&old), "status").is_some_and(|status| *status != crd::default_status());
    if has_status || old.get("spec") == new.get("spec") {
        return Findings::new();
    }

    let status = match kind {
        Kind::PostgreSQLTenant => {
            json!({"phase": TenantPhase::Bound.as_str(), "installedExtensions": old.pointer("/spec/extensions")})
        }
        Kind::PostgreSQLDatabase => json!({"instanceUID": "assumed"}),
        Kind::PostgreSQLInstance | Kind::SecretContract => return Findings::new(),
    };
    if let Value::Object(fields) = &mut old {
        fields.insert("status".to_owned(), status);
    }

    let findings = rules::cross_object(kind, new, Some(&old), claims);
    findings
        .errors()
        .filter(|error| known.iter().all(|known| known.line() != error.line()))
        .cloned()
        .collect()
}

pub(super) fn warning(kind: Kind, refusal: &Finding, object: &Object) -> report::Finding {
    let hint = "the cluster refuses this change once the object is in use; to check whether it is in use, pass --server \
        instead of --old";
    report::Finding {
        severity: Severity::Warning,
        hint: Some(hint.to_owned()),
        ..describe::finding(kind, refusal, object)
    }
}
