//! What this process has seen of the configuration. It is about time that passes here, so it is counted on the monotonic
//! clock, and a restart begins anew.

use std::time::Instant;

use crate::authority::{Configuration, Memory};
use crate::controller::flags::signed;

/// What was seen of the configuration with one UID. One that is deleted and made again has another.
#[derive(Debug, Default)]
pub(super) struct Remembered {
    uid: String,
    bundles: Vec<String>,
    /// When these bundles were first seen.
    since: Option<Instant>,
    /// When the last canary that came back with them was sent.
    canary: Option<Instant>,
    /// It has had Fail, or a canary has come back through it.
    is_proven: bool,
    /// The configuration when it was last as it should be.
    pub(super) last_right: Option<Configuration>,
}

impl Remembered {
    /// What is known of the configuration that was read just now.
    pub(super) fn look(&mut self, configuration: Option<&Configuration>, now: Instant) -> Memory {
        let Some(configuration) = configuration else { return Memory::default() };
        if self.uid != configuration.version.uid {
            *self = Self { uid: configuration.version.uid.clone(), ..Self::default() };
        }
        let bundles: Vec<_> = configuration.entries.iter().map(|entry| entry.bundle.clone()).collect();
        if self.bundles != bundles {
            (self.bundles, self.since, self.canary) = (bundles, None, None);
        }
        self.is_proven |= configuration.is_strict();
        let since = *self.since.get_or_insert(now);
        let after = |time: Instant| signed(time.saturating_duration_since(since));
        Memory { held_for: after(now), canary_after: self.canary.map(after), is_proven: self.is_proven }
    }

    /// A canary that was sent at `sent` has come back through the configuration that was looked at last.
    pub(super) fn canary_came_back(&mut self, sent: Instant) {
        self.canary = Some(sent);
        self.is_proven = true;
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::api::names;
    use crate::authority::{Entry, Version};

    fn configuration(uid: &str, bundle: &str, policy: &str) -> Configuration {
        let entry = |name: &str| Entry {
            name: name.to_owned(),
            bundle: bundle.to_owned(),
            failure_policy: policy.to_owned(),
            whole: serde_json::Map::new(),
        };
        let version = Version { uid: uid.to_owned(), resource_version: "1".to_owned() };
        let entries = vec![entry(names::CONTRACT_ENTRY), entry(names::CLAIM_ENTRY)];
        Configuration { version, entries }
    }

    #[test]
    fn a_bundle_counts_from_when_it_was_first_seen_and_a_canary_counts_for_it_alone() {
        let (mut remembered, start) = (Remembered::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        let seconds = jiff::SignedDuration::from_secs;
        let shipped = configuration("u", "a", "Ignore");
        assert_eq!(remembered.look(Some(&shipped), at(0)), Memory::default());
        remembered.canary_came_back(at(5));
        let known = Memory { held_for: seconds(7), canary_after: Some(seconds(5)), is_proven: true };
        assert_eq!(remembered.look(Some(&shipped), at(7)), known);
        // Not to be able to read is to know nothing, and to forget nothing.
        assert_eq!(remembered.look(None, at(8)), Memory::default());
        assert_eq!(remembered.look(Some(&shipped), at(7)), known);
        let changed = remembered.look(Some(&configuration("u", "b", "Ignore")), at(9));
        assert_eq!(changed, Memory { is_proven: true, ..Memory::default() });
        let back = remembered.look(Some(&shipped), at(10));
        assert_eq!(back, Memory { is_proven: true, ..Memory::default() });
        let another = remembered.look(Some(&configuration("v", "a", "Ignore")), at(11));
        assert_eq!(another, Memory::default(), "installed anew");
        assert!(remembered.look(Some(&configuration("v", "a", "Fail")), at(12)).is_proven);
        let found = configuration("v", "a", "Fail");
        remembered.last_right = Some(found.clone());
        remembered.look(Some(&configuration("v", "", "Ignore")), at(13));
        assert_eq!(remembered.last_right, Some(found));
        remembered.look(None, at(14));
        assert!(!remembered.look(Some(&configuration("w", "a", "Ignore")), at(15)).is_proven);
        assert_eq!(remembered.last_right, None, "installed anew");
    }
}
