//! Objects of our kinds that are wrong, each in its own way: from the corpus of contracts, and from the table of claims.

use std::collections::BTreeSet;

use covenant::api::Kind;
use covenant::rules::finding::Findings;
use covenant::rules::id::RuleId;
use covenant::rules::{self, Installation};
use serde_json::{Value, json};

use crate::cluster::object;
use crate::corpus::Case;
use crate::support::claims;

/// What goes into a command line and its answer without being cut.
const LONGEST: usize = 16 * 1024;

/// A wrong object.
#[derive(Clone)]
pub(crate) struct Faulty {
    /// What is wrong, in few words; unlike that of any other.
    pub(crate) what: String,
    pub(crate) kind: Kind,
    pub(crate) object: Value,
}

impl Faulty {
    /// Everything that the rules say about it, in the order of its fields.
    pub(crate) fn findings(&self) -> Findings {
        rules::shape(self.kind, &self.object, &Installation::default())
    }

    /// The same object under another name.
    pub(crate) fn named(&self, name: &str) -> Value {
        let mut object = self.object.clone();
        object["metadata"]["name"] = json!(name);
        object
    }

    /// What the rules say, as an API server does: `field: body`.
    pub(crate) fn lines(&self) -> Vec<String> {
        self.findings().errors().map(covenant::rules::finding::Finding::line).collect()
    }
}

/// All that are wrong, the contracts first.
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
    // The table has only what the CRDs refuse by themselves.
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

/// An object whose own name no API server takes is refused for that first.
fn is_named(object: &Value) -> bool {
    object["metadata"]["name"].as_str().is_some_and(|name| {
        !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
    })
}

/// The contract with every fault that only the webhook sees.
const EVERYTHING: &str = "everything-at-once";

/// Enough of them to show every rule, every kind of fault and every layer once: what shows something new is taken, the
/// objects with the fewest faults first. What only has fields too many is not among them: a program's request drops those.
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
