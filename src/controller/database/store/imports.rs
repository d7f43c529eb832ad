//! Holds a new import back until the servers that it must be compared with have been inspected.
//!
//! A server that does not answer does not block an import. But before its first inspection, nobody has asked it: the
//! backend has no credentials for it yet, and would take it for a server that is down.

use super::{Affected, Store};
use crate::objects::{Database, Instance};

impl Store {
    /// Whether `database` is a new import, and the Instance of one of its namesakes has yet to be inspected.
    pub(super) fn awaits_inspection(&self, database: &Database) -> bool {
        if database.metadata.is_deleting {
            return false;
        }
        let names = self.graph.instances_to_compare(database);
        let mut instances = names.into_iter().filter_map(|name| self.graph.instance(name));
        // An invalid Instance is never inspected.
        instances.any(|instance| instance.spec_errors.is_none() && !self.has_inspected(instance))
    }

    /// The new imports that may be waiting for the inspection of `instance`.
    pub(super) fn imports_awaiting(&self, instance: &Instance) -> Affected {
        if self.has_inspected(instance) {
            return Affected::new();
        }
        let has_namesake = |import: &Database| {
            self.graph.databases_on(&instance.metadata.name).any(|other| import.is_namesake_of(other))
        };
        let imports = self.graph.databases().filter(|database| database.is_new_import());
        imports.filter(|import| has_namesake(import)).map(|import| import.metadata.key()).collect()
    }
}
