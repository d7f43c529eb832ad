//! Proves from an object's versions that a password was replaced after a request was made.
//!
//! The status shows only the last completed value, and another person or a GitOps tool can overwrite the annotation at any
//! time. A request that was made later is as good as ours. An earlier one is not, even if it completes later: its password
//! may be the one that has leaked.

use std::collections::BTreeSet;

/// The values of `rotate` or `revoke` in one version of an object.
pub(super) struct Values {
    pub(super) annotated: Option<String>,
    /// From `status.pendingRequests`.
    pub(super) recorded: Option<String>,
    /// The last completed value.
    pub(super) answered: Option<String>,
}

impl Values {
    fn all(&self) -> impl Iterator<Item = &String> {
        [&self.annotated, &self.recorded, &self.answered].into_iter().flatten()
    }

    /// The values that are not complete yet.
    fn pending(&self) -> impl Iterator<Item = &String> {
        self.all().filter(move |value| Some(*value) != self.answered.as_ref())
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Stage {
    #[default]
    Missing,
    Annotated,
    Recorded,
    Answered,
}

#[derive(Default)]
pub(super) struct Proof {
    /// The values that were seen before ours.
    earlier: BTreeSet<String>,
    /// Those of them that were not complete when ours was written.
    unfinished: BTreeSet<String>,
    /// Our value, and the new values that followed it in the annotation. Empty until ours was seen.
    later: BTreeSet<String>,
    stage: Stage,
}

impl Proof {
    /// Takes in the next version of the object, and returns how far the request with the value `own` is.
    pub(super) fn observe(&mut self, own: &str, values: &Values) -> Stage {
        let is_before_ours = self.later.is_empty() && values.all().all(|value| value != own);
        if is_before_ours {
            self.earlier.extend(values.all().cloned());
            self.unfinished = values.pending().cloned().collect();
            return Stage::Missing;
        }

        self.later.insert(own.to_owned());
        // A GitOps tool may put an earlier value back, which does not make it a later request.
        if let Some(annotated) = &values.annotated
            && !self.earlier.contains(annotated)
        {
            self.later.insert(annotated.clone());
        }

        self.stage = self.next_stage(values);
        self.stage
    }

    /// The furthest stage that `values` prove, given the stage of the version before.
    fn next_stage(&self, values: &Values) -> Stage {
        if self.stage == Stage::Answered || self.is_ours_or_later(values.answered.as_deref()) {
            return Stage::Answered;
        }
        if self.is_ours_or_later(values.recorded.as_deref()) {
            return Stage::Recorded;
        }

        // Our request was recorded, and is not any more.
        if self.stage == Stage::Recorded
            && let Some(stage) = self.stage_of_successor(values)
        {
            return stage;
        }
        if self.is_ours_or_later(values.annotated.as_deref()) {
            return Stage::Annotated;
        }
        Stage::Missing
    }

    fn is_ours_or_later(&self, value: Option<&str>) -> bool {
        value.is_some_and(|value| self.later.contains(value))
    }

    /// How far the request is that has replaced our recorded one, or `None` if no value can stand for ours.
    ///
    /// The controller drops a recorded request only for a value that was annotated after it. That value causes a new
    /// password too, unless it was under way already.
    fn stage_of_successor(&self, values: &Values) -> Option<Stage> {
        let causes_new_password = |value: &String| !self.unfinished.contains(value);
        if values.pending().any(causes_new_password) {
            return Some(Stage::Recorded);
        }
        let is_all_complete = values.pending().next().is_none();
        if is_all_complete && values.answered.as_ref().is_some_and(causes_new_password) {
            return Some(Stage::Answered);
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::Stage::{Annotated, Answered, Missing, Recorded};
    use super::*;

    #[test]
    fn only_our_request_or_a_later_one_counts() {
        // Each version is "annotated recorded answered".
        for (versions, expected) in [
            ("- - -", Missing),
            ("- - -, own - -", Annotated),
            ("- - -, own - -, - own -", Recorded),
            ("- - -, own - -, own - own", Answered),
            // The reply to the write was lost.
            ("- - -, - - own", Answered),
            // Someone else asks too.
            ("- - -, other - other", Missing),
            ("- - -, own - -, other - -", Annotated),
            ("- - -, own - -, other - other", Answered),
            ("- - -, own own -, - other -", Recorded),
            ("- - -, own own -, - - other", Answered),
            ("- - -, own - -, - - other", Missing),
            ("old old -, own old -, own - old", Annotated),
            ("old old -, own old -, - - old", Missing),
            // A GitOps tool puts its value back.
            ("git - git, own - git, git - git", Missing),
            ("git - git, own - git, git own git", Recorded),
            ("git - git, own own git, git - git", Answered),
            ("git - git, own - git, git git own, git - git", Answered),
            ("git git old, own own old, git git old", Missing),
            ("git git old, own own old, git - git", Missing),
            // The status is lost.
            ("- - old, own own old, - - -", Missing),
            ("- - -, own - own, - - -", Answered),
            // An earlier request is still pending, so the completed value proves nothing.
            ("git - old, own own old, git - other", Missing),
        ] {
            let (mut proof, mut stage) = (Proof::default(), Missing);
            for version in versions.split(", ") {
                let value = |index| version.split(' ').nth(index).filter(|it| *it != "-").map(str::to_owned);
                stage = proof
                    .observe("own", &Values { annotated: value(0), recorded: value(1), answered: value(2) });
            }

            assert_eq!(stage, expected, "{versions}");
        }
    }
}
