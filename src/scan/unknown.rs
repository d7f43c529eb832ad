//! Represents what the scan does not know, so that no rule takes it for a fact.
//!
//! A name, a namespace or a key is unknown where it holds a *placeholder*, such as `${ENV}`, `{{ .name }}` or `%NAME%`.
//! Within one root, the same placeholder stands for the same text. A root's objects are unknown as far as its [`Unknowns`] say.
//!
//! A finding that rests on something unknown is not made, and the reference counts as not evaluated. A finding between two
//! known ends stays, as a warning if a skipped step could change it. Such a step allows no "fine" either.

use std::collections::BTreeSet;
use std::hash::Hash;

use super::SecretName;
use crate::rules::hash_of;

/// The key that stands for all further keys of a Secret, such as those of a file that was not read.
pub(crate) const UNLISTED_KEYS: &str = "${keys}";

/// The key of a reference in a chart, if it depends on something that Helm did not get.
pub(crate) const GUESSED_KEY: &str = "${key}";

/// A text of which nothing is known. `what` tells it from other unknown texts.
pub(crate) fn placeholder(what: &str) -> String {
    format!("${{{what}}}")
}

/// Whether a name, a namespace or a key holds a placeholder. No valid one does.
pub(crate) fn is_unknown(text: &str) -> bool {
    known_ends(text).is_some()
}

/// Whether two texts can be equal once their placeholders are replaced.
pub(crate) fn may_be(text: &str, other: &str) -> bool {
    let fits = |(start, end): (&str, &str), known: &str| {
        known.strip_prefix(start).is_some_and(|rest| rest.ends_with(end))
    };
    match (known_ends(text), known_ends(other)) {
        (None, None) => text == other,
        (Some(ends), None) => fits(ends, other),
        (None, Some(ends)) => fits(ends, text),
        (Some((start, end)), Some((other_start, other_end))) => {
            let starts_alike = start.starts_with(other_start) || other_start.starts_with(start);
            starts_alike && (end.ends_with(other_end) || other_end.ends_with(end))
        }
    }
}

/// The text before the first placeholder and after the last one. `None` if there is no placeholder.
fn known_ends(text: &str) -> Option<(&str, &str)> {
    let is_valid = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '.' | '_');
    let (start, rest) = text.split_at_checked(text.find(|letter| !is_valid(letter))?)?;
    // SOPS replaces a text with `ENC[…]`.
    let is_marked = rest.starts_with(['$', '{', '<']) || starts_with_script_variable(rest);
    let start = if is_marked { start } else { start.strip_suffix("ENC")? };
    let end = rest.rsplit_once(['}', ')', '>', ']', '%', '@']).map_or("", |(_, end)| end);
    // `$NAME` has no closing mark, so it is not known where it ends.
    Some((start, if end.contains('$') { "" } else { end }))
}

/// Whether `text` begins with `%NAME%` or `@NAME@`, which a script replaces. A password may have those marks too, so the name
/// must be in one case.
pub(crate) fn starts_with_script_variable(text: &str) -> bool {
    let is_name = |name: &str| {
        let letters = || name.bytes().filter(|it| !it.is_ascii_digit() && !b"-_.".contains(it));
        name.starts_with(|first: char| first.is_ascii_alphabetic())
            && (letters().all(|it| it.is_ascii_uppercase()) || letters().all(|it| it.is_ascii_lowercase()))
    };
    ['%', '@'].into_iter().any(|mark| {
        let inside = text.strip_prefix(mark).and_then(|rest| rest.trim_start_matches(mark).split_once(mark));
        inside.is_some_and(|(name, _)| is_name(name))
    })
}

impl SecretName {
    /// Whether the namespace or the name holds a placeholder.
    pub(super) fn is_unknown(&self) -> bool {
        is_unknown(&self.namespace) || is_unknown(&self.name)
    }

    /// Whether both can name the same Secret.
    pub(super) fn may_be(&self, other: &Self) -> bool {
        may_be(&self.name, &other.name) && may_be(&self.namespace, &other.namespace)
    }
}

/// What a skipped file or build step leaves unknown about a root's objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Unknown {
    /// The objects of a Helm chart. A chart may add to a Secret, but rarely makes one that its values ask for.
    Chart,
    /// Objects from elsewhere, such as those of a remote base. They may make any Secret that the root needs.
    Objects,
    /// The objects of a chart's templates that were not rendered. They may make or use any Secret of the root.
    Templates,
    /// The objects in a file of the repository. They may make or use any Secret of the environment, but they do not change
    /// the objects that were read.
    File,
    /// The objects of a release that failed to render, or lacks values. Like `File`, but for other roots only in the release's
    /// namespace, whose hash it holds.
    Release(u64),
    /// Which of the objects that were read are applied, and which items of their lists. What is applied is as it was read.
    Selection,
    /// The fields of the objects that were read.
    Fields,
    /// The fields of the objects that were read, including their names and namespaces.
    Names,
    /// The namespaces of the objects that were read.
    Namespaces,
    /// The makers that a rendered chart may have besides, and the names of its Secrets. Their keys are not affected.
    Secrets,
    /// The objects of a chart's dependency. The Secrets that it probably makes are presumed, so this matters only if one
    /// revision has the dependency and the other lacks it.
    Dependency,
    /// Whether the deployer applies the root at all. That allows no "fine", and changes no finding.
    Success,
}

impl Unknown {
    pub(crate) fn release_in(namespace: &str) -> Self {
        Self::Release(hash_of(namespace))
    }

    /// Whether this also holds for the roots that the root deploys. A step that can change a Flux Kustomization or an Argo
    /// CD Application changes what that object deploys. A step that only adds other objects does not.
    const fn is_inherited(self) -> bool {
        matches!(
            self,
            Self::File | Self::Selection | Self::Fields | Self::Names | Self::Namespaces | Self::Success
        )
    }
}

/// All that is unknown about a root's objects. Each entry remembers its cause, so that two revisions can be compared.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unknowns(BTreeSet<(Unknown, u64)>);

impl Unknowns {
    /// Adds an entry. `cause` must be the same in every revision that skips the same file or step.
    pub(crate) fn insert(&mut self, unknown: Unknown, cause: &impl Hash) {
        self.0.insert((unknown, hash_of(cause)));
    }

    /// Adds all entries of `other`.
    pub(crate) fn extend(&mut self, other: &Self) {
        self.0.extend(&other.0);
    }

    /// The entries that also hold for the roots that this root deploys.
    pub(crate) fn inherited(&self) -> Self {
        Self(self.0.iter().filter(|(unknown, _)| unknown.is_inherited()).copied().collect())
    }

    /// The entries that `other` does not have.
    pub(crate) fn without(&self, other: &Self) -> Self {
        Self(self.0.difference(&other.0).copied().collect())
    }

    /// Whether all objects are known.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether any entry matters within one revision.
    pub(super) fn affect_findings(&self) -> bool {
        self.0.iter().any(|(unknown, _)| !matches!(unknown, Unknown::Dependency | Unknown::Success))
    }

    /// Whether any entry is of one of these kinds.
    pub(crate) fn has(&self, kinds: &[Unknown]) -> bool {
        kinds.iter().any(|kind| self.0.range((*kind, 0)..=(*kind, u64::MAX)).next().is_some())
    }

    /// Whether a release of the root failed to render, or lacks values.
    pub(super) fn has_release(&self) -> bool {
        self.0.iter().any(|(unknown, _)| matches!(unknown, Unknown::Release(_)))
    }

    /// Whether a file or a release that was not read may make `secret` for another root.
    pub(super) fn may_supply(&self, secret: Option<&SecretName>) -> bool {
        let is_in_release = |secret: &SecretName| {
            if secret.is_anywhere() {
                self.has_release()
            } else {
                self.has(&[Unknown::release_in(&secret.namespace)])
            }
        };
        self.has(&[Unknown::File]) || secret.is_some_and(is_in_release)
    }

    /// Whether an object that was read may be applied with other fields.
    pub(crate) fn may_change_objects(&self) -> bool {
        self.has(&[Unknown::Selection, Unknown::Fields, Unknown::Names, Unknown::Namespaces])
    }

    /// Whether a Secret that was read may lose a key, or a reference may name another. Nothing in the root is then proven.
    pub(crate) fn may_change_fields(&self) -> bool {
        self.has(&[Unknown::Fields, Unknown::Names])
    }

    pub(crate) fn may_fail(&self) -> bool {
        self.has(&[Unknown::Success])
    }

    /// Whether a Secret that the root defines may get other keys or values.
    pub(crate) fn may_change_secrets(&self) -> bool {
        self.may_change_objects() || self.has(&[Unknown::Chart, Unknown::Objects, Unknown::Templates])
    }

    /// Whether the root may make a Secret although no maker was seen.
    pub(super) fn may_hide_makers(&self) -> bool {
        self.may_add_makers() || self.has(&[Unknown::Namespaces])
    }

    /// Whether the root may make a Secret although no maker of that name was seen in any namespace.
    pub(super) fn may_add_makers(&self) -> bool {
        self.has(&[Unknown::Objects, Unknown::Templates, Unknown::File, Unknown::Names, Unknown::Secrets])
            || self.has_release()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_placeholder_of_a_text_is_unknown() {
        for text in [
            "${ENV}-db",
            "{{ .env }}-db",
            "$(ENV)-db",
            "<env>-db",
            "prod-$APP",
            "p${A}-${B:=x}b",
            "%ENV%-db",
            "p@env@b",
        ] {
            assert!(is_unknown(text), "{text}");
            assert!(may_be(text, "prod-db"), "{text}");
            assert!(may_be("prod-db", text), "{text}");
            assert!(!may_be(text, "mail"), "{text}");
        }
        assert!(may_be("ENC[AES256_GCM,data:x]", "mail"));
        assert!(!is_unknown("prod-db"));
        assert!(!is_unknown("p@ssWord@1"));
        assert!(!may_be("prod-db", "prod"));
        assert!(!may_be("db-${A}-db", "db-db"), "the two ends do not overlap");
    }

    #[test]
    fn two_unknown_texts_differ_if_their_known_ends_do() {
        assert!(may_be("${A}-db", "prod-${B}"));
        assert!(!may_be("${A}-db", "${A}-mail"));
        assert!(!may_be("dev-${A}", "prod-${A}"));
    }
}
