//! Collects the statuses that a wait prints when it times out.
//!
//! Only names, statuses, finalizers and deletion times are kept. A Secret's value can be in its data and in its annotations.

use std::cell::RefCell;
use std::collections::BTreeMap;

use serde_json::Value;

use crate::report;

/// How many objects of one list are printed.
const ITEMS: usize = 10;

thread_local! {
    /// The last result of each read. `None` unless a wait of this thread is recording.
    static READS: RefCell<Option<BTreeMap<String, String>>> = const { RefCell::new(None) };
}

/// The last result of each read of one wait, by the title of the read.
#[derive(Default)]
pub(crate) struct Statuses(BTreeMap<String, String>);

impl Statuses {
    /// Calls `poll`, and records what it reads.
    pub(crate) fn record<T>(&mut self, poll: impl FnOnce() -> T) -> T {
        let outer = READS.replace(Some(BTreeMap::new()));
        let result = poll();
        self.0.extend(READS.replace(outer).unwrap_or_default());
        result
    }

    /// One line for each object that was read. All of Covenant's objects follow, because the cause is often in another's status.
    pub(crate) fn into_text(self) -> String {
        let mut all = Self::default();
        for cluster in report::own_clusters() {
            all.record(|| cluster.note_covenant_objects());
        }
        self.0.into_values().chain(all.0.into_values()).collect()
    }
}

/// Notes the objects that a get or a list has returned. Does nothing unless a wait is recording.
pub(crate) fn note(title: &str, objects: &[Value]) {
    READS.with_borrow_mut(|reads| {
        let Some(reads) = reads else { return };
        let mut lines: Vec<String> = objects.iter().take(ITEMS).map(describe).collect();
        if objects.is_empty() {
            lines.push("gone, or never created".to_owned());
        } else if objects.len() > ITEMS {
            lines.push(format!("and {} more", objects.len() - ITEMS));
        }
        reads.insert(title.to_owned(), format!("\n{title}: {}", lines.join("\n  ")));
    });
}

fn describe(object: &Value) -> String {
    let metadata = &object["metadata"];
    let mut parts = vec![format!("{} exists", metadata["name"])];
    for (parent, field) in [(metadata, "deletionTimestamp"), (metadata, "finalizers"), (object, "status")] {
        if let Some(value) = parent.get(field) {
            parts.push(format!("{field} {value}"));
        }
    }
    parts.join(", ")
}
