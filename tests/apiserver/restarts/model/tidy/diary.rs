//! The states of the world that Covenant has seen, and when. With a leader, each step waits until the statuses reflect it,
//! and so makes one *view*. All steps without a leader make one view together.

use jiff::Timestamp;

use super::super::common::Name;
use super::super::scene::Status;
use super::world::{Contract, Secret, World};

pub struct View {
    pub world: World,
    /// When the first of its writes began.
    pub begun: Timestamp,
    /// A decision that is made after this time has no excuse for missing the view.
    pub visible: Timestamp,
    /// When all statuses reflected the view.
    pub seen: Timestamp,
}

/// How sure it must be that a write is a change. It is unsure if a contract's keys were edited in the same view.
#[derive(Clone, Copy)]
pub enum Certainty {
    Possibly,
    Surely,
}

#[derive(Default)]
pub struct Diary {
    pub views: Vec<View>,
}

impl Diary {
    pub fn last(&self) -> usize {
        self.views.len() - 1
    }

    pub fn contract(&self, view: usize, name: &str) -> &Contract {
        &self.views[view].world.contracts[name]
    }

    /// The Secret of a contract.
    pub fn secret(&self, view: usize, contract: &str) -> &Secret {
        &self.views[view].world.secrets[self.contract(view, contract).secret]
    }

    /// The spec that a status describes, and the first view with the Secret that it describes.
    pub fn described_by(&self, name: &str, status: &Status) -> (&Contract, usize) {
        let mut contracts = self.views.iter().map(|view| &view.world.contracts[name]);
        let contract = contracts.find(|contract| Some(contract.generation) == status.observed_generation);
        let has_secret =
            |view: &usize| Some(&self.secret(*view, name).resource_version) == status.secret_version.as_ref();
        let found = contract.zip((0..self.views.len()).find(has_secret));
        found.unwrap_or_else(|| {
            panic!("the status of {name} describes no state that the test made: {status:?}")
        })
    }

    /// The keys with which a view has changed the Secret of a contract.
    pub fn changes(&self, view: usize, name: &str, certainty: Certainty) -> Vec<Name> {
        let mut keys = self.secret(view - 1, name).differences(self.secret(view, name));
        let [before, after] = [view - 1, view].map(|view| self.contract(view, name));
        keys.retain(|key| match certainty {
            Certainty::Possibly => before.counts(key) || after.counts(key),
            Certainty::Surely => before.counts(key) && after.counts(key),
        });
        keys
    }

    /// The last view up to `until` that has changed the Secret of a contract.
    pub fn last_change(&self, until: usize, contract: &str, certainty: Certainty) -> Option<usize> {
        (1..=until).rfind(|view| !self.changes(*view, contract, certainty).is_empty())
    }

    /// The last view up to `until` that has revoked the password of a contract.
    pub fn last_revocation(&self, until: usize, contract: &str) -> Option<usize> {
        (1..=until)
            .rfind(|view| self.secret(view - 1, contract).revoked != self.secret(*view, contract).revoked)
    }

    /// The last view up to `until` that has written one key of a contract's Secret.
    pub fn last_write(&self, until: usize, contract: &str, key: Name) -> Option<usize> {
        (1..=until).rfind(|view| {
            self.secret(view - 1, contract).value(key) != self.secret(*view, contract).value(key)
        })
    }
}
