//! The plan against worlds that are built by hand, and against one that lives.

mod entries;
mod model;
mod restoring;
mod rotation;
mod simulation;

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use super::*;
use crate::api::names;

fn noon() -> Timestamp {
    "2026-06-01T12:00:00Z".parse().unwrap()
}

fn days(count: i64) -> SignedDuration {
    SignedDuration::from_hours(24 * count)
}

fn version(number: u64) -> Version {
    Version { uid: "uid".to_owned(), resource_version: number.to_string() }
}

/// An authority that was made at an instant for a year.
fn authority(name: &str, made: Timestamp) -> Certificate {
    Certificate {
        pem: format!("{name};"),
        not_before: made - SignedDuration::from_hours(1),
        not_after: made + Lifetimes::default().authority,
    }
}

fn leaf(issuer: &Certificate, made: Timestamp) -> Leaf {
    let not_after = (made + Lifetimes::default().leaf).min(issuer.not_after);
    Leaf { not_before: made - SignedDuration::from_hours(1), not_after, issuer: Some(issuer.clone()) }
}

/// The shipped entries with this bundle and this policy of the judging ones.
fn configuration(bundle: &str, judging: &str) -> Configuration {
    let entry = |whole: Value| {
        let name = whole["name"].as_str().unwrap().to_owned();
        let failure_policy = if name == names::PROTECT_ENTRY { "Ignore" } else { judging }.to_owned();
        let whole = whole.as_object().unwrap().clone();
        Entry { name, bundle: bundle.to_owned(), failure_policy, whole }
    };
    let entries = shipped_entries(names::NAMESPACE).into_iter().map(entry).collect();
    Configuration { version: version(3), entries }
}

/// Everything is as it should be: `a` was made at noon, and so was its leaf.
fn settled() -> Observed {
    let a = authority("a", noon());
    Observed {
        now: noon() + days(1),
        lifetimes: Lifetimes::default(),
        namespace: names::NAMESPACE.to_owned(),
        configuration: Some(configuration(&a.pem, "Fail")),
        last_right: Some(configuration(&a.pem, "Fail")),
        mode: Mode::SelfManaged(Some(Box::new(Secrets {
            leaf: Some(leaf(&a, noon())),
            authority: AuthoritySecret {
                trusted: vec![a.clone()],
                signing: Some(a),
                announced: None,
                former_until: None,
            },
        }))),
        memory: Memory { held_for: days(1), canary_after: Some(days(1)), is_proven: true },
    }
}

impl Observed {
    fn secrets(&mut self) -> (&mut AuthoritySecret, &mut Option<Leaf>) {
        let Mode::SelfManaged(Some(secrets)) = &mut self.mode else { panic!("both Secrets are there") };
        (&mut secrets.authority, &mut secrets.leaf)
    }

    fn entries(&mut self) -> &mut Vec<Entry> {
        &mut self.configuration.as_mut().unwrap().entries
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    fn step(&self) -> Step {
        plan(self).step
    }

    /// The name of the step.
    fn name(&self) -> Option<&'static str> {
        self.step().name()
    }
}
