//! Invalid Covenant objects to use as test input. The SecretContracts come from `tests/corpus`, and the PostgreSQL objects
//! from `harness::claims`.

use std::collections::BTreeSet;

use covenant::api::Kind;
use covenant::rules::finding::Findings;
use covenant::rules::id::RuleId;
use covenant::rules::{self, Installation};
use harness::claims;
use harness::corpus::Case;
use serde_json::{Value, json};

use crate::cluster::object;

/// Objects whose JSON is longer than this many bytes are skipped, because their error output could be truncated.
const LONGEST: usize = 16 * 1024;

/// An invalid Covenant object, with a description of its error.
#[derive(Clone)]
pub(crate) struct Faulty {
    /// A short, unique description of the error.
    pub(crate) what: String,
    pub(crate) kind: Kind,
    pub(crate) object: Value,
}

impl Faulty {
    /// Validates the object with the library's rules. Returns the findings in field order.
    pub(crate) fn findings(&self) -> Findings {
        rules::shape(self.kind, &self.object, &Installation::default())
    }

    /// Returns a copy of the object with `metadata.name` set to `name`.
    pub(crate) fn named(&self, name: &str) -> Value {
        let mut object = self.object.clone();
        object["metadata"]["name"] = json!(name);
        object
    }

    /// Returns the object's validation errors in the API server's format, `field: message`.
    pub(crate) fn lines(&self) -> Vec<String> {
        self.findings().errors().map(covenant::rules::finding::Finding::line).collect()
    }
}

/// Returns all invalid test objects, starting with the SecretContracts.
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
    // The PostgreSQL test cases above only have errors that the CRDs catch. Add Tenants that pass their CRD but are refused
    // by the webhook.
    let (kind, spec) = (
        Kind::PostgreSQLTenant,
        claims::tenant(json!({"delivery": {"keys": {"uri": "${pasword}"}}, "rotation": {"every": "30d"}})),
    );
    let delivery = Faulty {
        what: format!("{kind} a wrong delivery and rotation"),
        kind,
        object: object(kind, "default", "delivery", &spec),
    };
    let spec = claims::tenant(json!({"grants": [{"tenantRef": {"name": "grants"}, "access": "ReadOnly"}]}));
    let grants = Faulty {
        what: format!("{kind} a grant to itself"),
        kind,
        object: object(kind, "default", "grants", &spec),
    };
    let is_usable = |faulty: &Faulty| {
        faulty.findings().has_errors()
            && faulty.object.to_string().len() <= LONGEST
            && has_valid_name(&faulty.object)
    };
    contracts.chain(claims).chain([delivery, grants]).filter(is_usable).collect()
}

/// Whether `metadata.name` is valid. Test objects need a valid name, because otherwise the API server reports the bad name
/// instead of the error under test.
fn has_valid_name(object: &Value) -> bool {
    object["metadata"]["name"].as_str().is_some_and(|name| {
        !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
    })
}

/// The name of the corpus case that combines all errors that only the webhook detects.
const EVERYTHING: &str = "everything-at-once";

/// Returns a few invalid objects from [`all`], chosen so that every validation rule and error type still occurs. Prefers
/// objects with few errors.
///
/// Skips an object if all its errors are unknown fields. By default the API server drops such fields, so it would accept the
/// object.
pub(crate) fn selection() -> Vec<Faulty> {
    let mut all = all();
    all.retain(|faulty| faulty.findings().errors().any(|finding| finding.rule != RuleId::FieldUnknown));
    all.sort_by_key(|faulty| faulty.findings().len());
    let mut shown = BTreeSet::new();
    let mut names = BTreeSet::new();
    let adds_coverage = |faulty: &Faulty| {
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
    all.into_iter().filter(adds_coverage).collect()
}
