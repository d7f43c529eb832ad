//! Collects what only a cluster shows: the Secrets that exist, and what objects report in their status.

mod database_password;
mod failures;
mod hosts;
mod pulls;
mod running;
mod unlisted_keys;
mod value_changes;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

pub(crate) use self::database_password::{CHANGE_PASSWORD_FIRST, DatabasePasswords};
pub(crate) use self::failures::Failures;
pub(crate) use self::hosts::ANY_HOST;
use self::hosts::ServedHosts;
pub(crate) use self::pulls::FailedPull;
use self::pulls::FailedPulls;
pub(crate) use self::running::Manager;
use self::running::RunningPods;
pub(crate) use self::unlisted_keys::{keys_of_others, unlisted_keys};
pub(crate) use self::value_changes::ValueChange;
use super::Facts;
use super::content::Content;
use super::user::has_condition;
use crate::api::conditions::PodsReason;
use crate::rules::facts::Lookup;
use crate::scan::makers::Maker;
use crate::scan::{Identity, ObjectRef, SecretName, items_at, word_at};

/// What was read from the cluster. Empty without `--server`.
#[derive(Debug, Default)]
pub(crate) struct Cluster {
    /// The result of reading each referenced Secret.
    pub(crate) secrets: BTreeMap<SecretName, Lookup<Content>>,
    /// The names of the Secrets that exist.
    pub(crate) listed: BTreeSet<SecretName>,
    /// Secrets that an object outside the scan's scope uses or owns. They are never suggested in place of a missing one.
    pub(crate) reserved: BTreeSet<SecretName>,
    /// The Secrets that any object names, including those that get no row, such as the Secrets of a finished Job.
    pub(crate) named: BTreeSet<SecretName>,
    /// Whether some objects could not be read. Any Secret might then be in use.
    pub(crate) has_unread_users: bool,
    /// The makers of the input that fail in the cluster with the same spec, by `ObjectRef::id`.
    pub(crate) failed_makers: BTreeSet<usize>,
    /// For each Secret, one of its contracts that is not Ready.
    pub(crate) unready_contracts: BTreeMap<SecretName, ObjectRef>,
    /// For each workload whose restart is pending, running or stuck, one contract that says so, and its reason.
    pub(crate) unfinished_restarts: BTreeMap<Identity, (ObjectRef, PodsReason)>,
    pub(crate) failures: Failures,
    pub(crate) running: RunningPods,
    pub(crate) database_passwords: DatabasePasswords,
    pub(crate) hosts: ServedHosts,
    pub(crate) pulls: FailedPulls,
    pub(crate) value_changes: Vec<ValueChange>,
    /// For the manifests with `stringData`, the keys that only their Secret in the cluster has.
    pub(crate) unlisted_keys: BTreeMap<SecretName, Vec<String>>,
}

impl Cluster {
    pub(crate) fn content(&self, secret: &SecretName) -> Option<&Content> {
        self.secrets.get(secret)?.found()
    }

    /// Records the status of a SecretContract.
    pub(crate) fn add_contract(&mut self, object: &Value, reference: &ObjectRef) {
        if let Some(secret) = word_at(object, "/spec/secretRef/name")
            && !has_condition(object, &["Ready"], "True")
        {
            self.unready_contracts.insert(SecretName::new(&reference.namespace, secret), reference.clone());
        }

        for workload in items_at(object, "/status/workloads") {
            let word = |pointer| word_at(workload, pointer).unwrap_or_default();
            // RestartBlocked is left out, because a restart by hand can be its remedy.
            if let Some(
                reason @ (PodsReason::RestartPending | PodsReason::RestartRunning | PodsReason::RolloutStuck),
            ) = PodsReason::from_word(word("/reason"))
            {
                let identity =
                    ["apps", word("/kind"), &reference.namespace, word("/name")].map(str::to_owned);
                self.unfinished_restarts.insert(identity, (reference.clone(), reason));
            }
        }
    }

    /// Whether `makers` is not empty, and the cluster reports each of these objects as failed.
    pub(crate) fn have_failed(&self, makers: &[&Maker]) -> bool {
        !makers.is_empty() && makers.iter().all(|maker| self.failed_makers.contains(&maker.object.id))
    }
}

impl Facts {
    /// Records what an object from the cluster reports in its status, and how it depends on the values of its Secrets.
    pub(crate) fn add_live(&mut self, object: &Value, reference: &ObjectRef) {
        self.tenants.add_stored(object, reference);
        self.cluster.failures.add(object, reference, self.settings.now);
        self.cluster.database_passwords.add(object, reference);
        // Manifests that are scanned with the cluster may change the hosts, the images and the Secrets.
        if self.settings.is_cluster {
            self.cluster.hosts.add(object, reference);
            self.cluster.pulls.add(object, reference);
        }
    }
}
