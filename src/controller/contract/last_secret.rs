//! Detects that a contract's immutable Secret was deleted and recreated. That deserves a warning, because a kubelet caches
//! an immutable Secret and does not read it again.

use crate::api::secret_contract::ObservedSecret;
use crate::rules::secret_contract::state;

/// The last Secret that was seen. It is remembered while the Secret is missing.
#[derive(Debug, Default)]
pub(super) struct LastSecret(Option<Seen>);

#[derive(Debug)]
struct Seen {
    name: String,
    uid: String,
    immutable: bool,
}

impl LastSecret {
    /// Remembers `secret`, and returns whether it replaced an immutable Secret of the same name.
    ///
    /// After a controller restart, the previous Secret's name and UID come from the contract's status (`stored`). The status
    /// does not record immutability, so the new Secret's `immutable` flag is assumed for the previous Secret too.
    pub(super) fn replaced_by(
        &mut self,
        secret: &state::ObservedSecret,
        immutable: bool,
        stored: Option<&ObservedSecret>,
    ) -> bool {
        let seen = |name: &String, uid: &String| Seen { name: name.clone(), uid: uid.clone(), immutable };
        let before = self.0.take().or_else(|| stored.map(|stored| seen(&stored.name, &stored.uid)));
        self.0 = Some(seen(&secret.name, &secret.uid));
        before
            .is_some_and(|before| before.immutable && before.name == secret.name && before.uid != secret.uid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secret(name: &str, uid: &str) -> state::ObservedSecret {
        state::ObservedSecret { name: name.into(), uid: uid.into(), resource_version: "1".into() }
    }

    #[test]
    fn replacing_an_immutable_secret_is_detected() {
        let mut last = LastSecret::default();
        let mut replaced = |name, uid, immutable| last.replaced_by(&secret(name, uid), immutable, None);
        assert!(!replaced("web", "1", false));
        assert!(!replaced("web", "2", true), "the first could change");
        assert!(!replaced("web", "2", true));
        assert!(replaced("web", "3", true));
        assert!(replaced("web", "4", false));
        assert!(!replaced("web", "5", false));
        assert!(!replaced("web", "5", true), "made immutable in its place");
        assert!(replaced("web", "6", false));
        assert!(!replaced("web", "6", true));
        assert!(!replaced("other", "7", true), "the contract names another");
    }

    #[test]
    fn previous_secret_comes_from_status_after_restart() {
        let stored = ObservedSecret { name: "web".into(), uid: "1".into(), ..ObservedSecret::default() };
        for (uid, immutable, expected) in [("1", true, false), ("2", true, true), ("2", false, false)] {
            let mut last = LastSecret::default();
            assert_eq!(last.replaced_by(&secret("web", uid), immutable, Some(&stored)), expected, "{uid}");
        }
    }
}
