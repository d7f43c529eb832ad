//! Invalid Covenant objects, from the contract corpus and the table of claim cases.

use std::collections::BTreeSet;

use covenant::api::Kind;
use covenant::rules::finding::Findings;
use covenant::rules::id::RuleId;
use covenant::rules::{self, Installation};
use serde_json::{Value, json};

use crate::cluster::object;
use crate::corpus::Case;
use crate::support::claims;

/// The largest size that fits into a command line and its output without truncation.
const LONGEST: usize = 16 * 1024;

/// An invalid object.
#[derive(Clone)]
pub(crate) struct Faulty {
    /// A short, unique description of the error.
    pub(crate) what: String,
    pub(crate) kind: Kind,
    pub(crate) object: Value,
}

impl Faulty {
    /// The validation findings, in field order.
    pub(crate) fn findings(&self) -> Findings {
        rules::shape(self.kind, &self.object, &Installation::default())
    }

    /// The same object under another name.
    pub(crate) fn named(&self, name: &str) -> Value {
        let mut object = self.object.clone();
        object["metadata"]["name"] = json!(name);
        object
    }

    /// The errors as an API server formats them: `field: body`.
    pub(crate) fn lines(&self) -> Vec<String> {
        self.findings().errors().map(covenant::rules::finding::Finding::line).collect()
    }
}

/// All invalid objects, contracts first.
pub(crate) fn all() -> Vec<Faulty> {
    let contracts = Case::all(None).into_iter().filter(|case| case.old.is_none()).map(|case| {
        let mut object = case.object;
        object["metadata"]["namespace"] = json!("default");
        Faulty { what: case.name, kind: Kind::SecretContract, object }
    });
    let claims = claims::cases().into_iter().enumerate().filter(|(_, case)| case.edit.is_none()).map(
        |(place, case)| Faulty {
            what: format!("{} {}", case.kind, case.what),
            kind: case.kind,
            object: object(case.kind, "default", &case.object_name(place), &case.spec),
        },
    );
    // Add a webhook-only case, because the table covers only what the CRDs refuse.
    let (kind, spec) = (
        Kind::PostgreSQLTenant,
        claims::tenant(json!({"delivery": {"keys": {"uri": "${pasword}"}}, "rotation": {"every": "30d"}})),
    );
    let delivery = Faulty {
        what: format!("{kind} a wrong delivery and rotation"),
        kind,
        object: object(kind, "default", "delivery", &spec),
    };
    let is_shown = |faulty: &Faulty| {
        faulty.findings().has_errors()
            && faulty.object.to_string().len() <= LONGEST
            && is_named(&faulty.object)
    };
    contracts.chain(claims).chain([delivery]).filter(is_shown).collect()
}

/// Whether the name is valid. An API server refuses an invalid name before anything else.
fn is_named(object: &Value) -> bool {
    object["metadata"]["name"].as_str().is_some_and(|name| {
        !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
    })
}

/// The contract with every error that only the webhook detects.
const EVERYTHING: &str = "everything-at-once";

/// A subset that covers every rule, error type and layer, preferring objects with few errors. Objects that only have
/// unknown fields are left out, because the API server drops those from a non-strict request.
pub(crate) fn selection() -> Vec<Faulty> {
    let mut all = all();
    all.retain(|faulty| faulty.findings().errors().any(|finding| finding.rule != RuleId::FieldUnknown));
    all.sort_by_key(|faulty| faulty.findings().len());
    let mut shown = BTreeSet::new();
    let mut names = BTreeSet::new();
    let brings_news = |faulty: &Faulty| {
        let findings = faulty.findings();
        let mut new = false;
        for finding in findings.errors() {
            let last = finding.field.to_string().rsplit('.').next().unwrap_or_default().to_owned();
            new |= shown
                .insert((finding.rule.identifier(faulty.kind), format!("{} {last}", finding.fault.cause())));
        }
        let number = if findings.len() > 1 { "several" } else { "one" };
        new |= shown.insert((faulty.kind.to_string(), number.to_owned()));
        (new || faulty.what == EVERYTHING) && names.insert(faulty.what.clone())
    };
    all.into_iter().filter(brings_news).collect()
}
