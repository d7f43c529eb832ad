//! Tracks requests for a new password during `covenant status --wait`. A *request* is a value of the `rotate` or `revoke`
//! annotation. The controller first *records* it in `status.pendingRequests`. The request is *answered* when the status
//! reports it as done.
//!
//! Waiting for Ready is not enough: annotations do not change the generation, and a GitOps tool may revert them at any time.

use std::ops::ControlFlow::{self, Break, Continue};

use serde_json::Value;

use super::notes::mistakes;
use super::queued_rotation::queued;
use crate::api::Kind;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::postgresql_tenant::rotation::Requests;
use crate::cli::view::{DatabaseView, TenantView, View};

/// How many more polls to wait after a `rotate` or `revoke` annotation has disappeared. The password may still change,
/// because the controller may have read the annotation just before it was removed.
const GRACE: u32 = 5;

/// The state of a Tenant's or Database's `rotate` and `revoke` requests at one poll.
pub(super) struct Reading {
    uid: String,
    title: String,
    effective: Requests,
    recorded: Requests,
    answered: Requests,
    is_import: bool,
    /// Whether the `rotate` annotation has an effect. False for a Tenant that has a Database but no `spec.rotation`.
    can_rotate: bool,
    /// What a rotation has to wait for. Only those of a Tenant can be queued.
    queued: Option<String>,
    /// Why waiting cannot succeed: an unreadable status, or a misspelled, misplaced or empty request.
    obstacle: Option<String>,
}

impl Reading {
    pub(super) fn of_tenant(tenant: &Value) -> Self {
        let view = TenantView::of(tenant);
        let status = &view.status;
        Self {
            uid: view.metadata.uid.clone(),
            title: format!("{} {}", Kind::PostgreSQLTenant, view.target.name),
            effective: status.requests(tenant),
            answered: status.answered(),
            is_import: status.imported,
            // A Tenant that has no Database yet does not need `spec.rotation`. Its first password will count as the
            // requested rotation.
            can_rotate: view.rotation.is_some() || status.binding.is_none(),
            queued: queued(tenant),
            obstacle: obstacle(&view),
            recorded: status.pending_requests.clone(),
        }
    }

    pub(super) fn of_database(database: &Value) -> Self {
        let view = DatabaseView::of(database);
        let status = &view.status;
        Self {
            uid: view.metadata.uid.clone(),
            title: format!("{} {}", Kind::PostgreSQLDatabase, view.target.name),
            effective: status.requests(database),
            answered: status.answered(),
            is_import: view.is_import(),
            can_rotate: true,
            queued: None,
            obstacle: obstacle(&view),
            recorded: status.pending_requests.clone(),
        }
    }

    /// Returns the reason if the controller will never carry out `request` on this object.
    fn refusal(&self, request: Request) -> Option<&'static str> {
        if self.is_import {
            Some("the password of an imported database is never changed; remove the annotation")
        } else if request == Request::Rotate && !self.can_rotate {
            Some("the Tenant has no spec.rotation; add that field, or remove the annotation")
        } else {
            None
        }
    }
}

fn obstacle<Parsed>(view: &View<'_, Parsed>) -> Option<String> {
    let View { target, object, .. } = view;
    if view.may_hide_work {
        return Some(format!(
            "this version of covenant cannot read the status of {target}; use the controller's version"
        ));
    }
    mistakes(target.kind, object).into_iter().find(|it| it.is_request).map(|it| it.text)
}

const fn value(requests: &Requests, request: Request) -> Option<&String> {
    match request {
        Request::Rotate => requests.rotate.as_ref(),
        Request::Revoke => requests.revoke.as_ref(),
    }
}

/// A `rotate` or `revoke` request that `--wait` is waiting for.
struct Awaited {
    uid: String,
    title: String,
    request: Request,
    value: String,
    is_recorded: bool,
    /// The number of consecutive polls in which the object showed the request as neither pending nor completed.
    missed: u32,
}

impl Awaited {
    /// Updates the state of this request from the latest poll of its object. Returns true if the request is done.
    fn update(&mut self, reading: Option<&Reading>) -> bool {
        let has = |requests: &Requests| value(requests, self.request) == Some(&self.value);
        match reading {
            Some(reading) if has(&reading.answered) => return true,
            Some(reading) if has(&reading.recorded) || has(&reading.effective) => {
                self.is_recorded |= has(&reading.recorded);
                self.missed = 0;
            }
            // Stop waiting for a request that has left `status.pendingRequests`. Either the controller completed it, or a
            // newer request replaced it. A newer request has its own `Awaited`.
            Some(reading) if self.is_recorded && reading.refusal(self.request).is_none() => return true,
            _ => self.missed += 1,
        }
        false
    }

    /// Says what the request is waiting for.
    fn progress(&self, reading: Option<&Reading>) -> String {
        match (self.request, reading.and_then(|reading| reading.queued.as_ref())) {
            (Request::Rotate, Some(queued)) => {
                format!("the rotation {:?} of {} is {queued}", self.value, self.title)
            }
            _ => format!("the new password for {} is not ready yet", self.describe()),
        }
    }

    fn describe(&self) -> String {
        format!("the request {}={:?} on {}", self.request.annotation(), self.value, self.title)
    }
}

/// The unfinished `rotate` and `revoke` requests that this `--wait` has seen.
#[derive(Default)]
pub(super) struct Tracker(Vec<Awaited>);

impl Tracker {
    /// Processes the latest poll. Returns `Continue` with a description of the first unfinished request, if any. Returns
    /// `Break` with the reason if a request will never finish.
    pub(super) fn update(&mut self, readings: &[Reading]) -> ControlFlow<String, Option<String>> {
        for reading in readings {
            if let Some(obstacle) = &reading.obstacle {
                return Break(obstacle.clone());
            }
            self.add(reading);
        }

        let reading_of = |awaited: &Awaited| readings.iter().find(|reading| reading.uid == awaited.uid);
        self.0.retain_mut(|awaited| !awaited.update(reading_of(awaited)));
        for awaited in &self.0 {
            if let Some(refusal) = reading_of(awaited).and_then(|reading| reading.refusal(awaited.request)) {
                return Break(format!("{} is not carried out: {refusal}", awaited.describe()));
            }
            if awaited.missed >= GRACE {
                return Break(format!(
                    "{} disappeared before it was handled, so the old password may still work; set the annotation again \
                     with a new value, and use --field-manager if a GitOps tool manages the object",
                    awaited.describe()
                ));
            }
        }

        Continue(self.0.first().map(|first| first.progress(reading_of(first))))
    }

    fn add(&mut self, reading: &Reading) {
        let pending = reading.effective.unanswered(&reading.answered);
        for request in [Request::Revoke, Request::Rotate] {
            let Some(value) = value(&pending, request) else { continue };
            if !self
                .0
                .iter()
                .any(|one| one.uid == reading.uid && one.request == request && one.value == *value)
            {
                self.0.push(Awaited {
                    uid: reading.uid.clone(),
                    title: reading.title.clone(),
                    request,
                    value: value.clone(),
                    is_recorded: false,
                    missed: 0,
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A Database's `revoke` value in three places: the annotation, `status.pendingRequests` and `status.revocation`.
    type State = (Option<&'static str>, Option<&'static str>, Option<&'static str>);

    /// Feeds `states` to a tracker, one per poll. Returns whether the wait succeeded, or `None` if it is still waiting.
    /// Panics if the wait ends before the last state.
    fn outcome(states: &[State]) -> Option<bool> {
        let (mut tracker, mut last) = (Tracker::default(), Continue(Some(String::new())));
        for (annotated, recorded, answered) in states {
            assert!(matches!(last, Continue(Some(_))), "{last:?}");
            last = tracker.update(&[Reading::of_database(&json!({
                "metadata": {"uid": "1", "annotations": {Request::Revoke.annotation(): annotated}},
                "status": {"pendingRequests": {"revoke": recorded}, "revocation": answered},
            }))]);
        }
        match last {
            Continue(awaited) => awaited.is_none().then_some(true),
            Break(_) => Some(false),
        }
    }

    #[test]
    fn reverted_request_succeeds_only_if_it_was_recorded() {
        let (git, leak) = (Some("git"), Some("leak"));
        let (asked, reverted, recorded) = ((leak, None, git), (git, None, git), (git, leak, git));
        assert_eq!(outcome(&[asked, reverted, reverted, reverted, reverted, reverted]), Some(false));
        assert_eq!(outcome(&[asked, reverted, recorded]), None);
        assert_eq!(outcome(&[asked, recorded, (git, None, leak), reverted]), Some(true));
        assert_eq!(outcome(&[(None, leak, None), (None, None, leak)]), Some(true));
    }

    #[test]
    fn only_a_rotation_during_an_overlap_is_queued() {
        let queued = r#"the rotation "1" of PostgreSQLTenant shop is queued behind the previous one, until"#;
        for (request, previous, start) in [
            (Request::Rotate, Some("shop"), queued),
            (Request::Rotate, None, "the new password for"),
            (Request::Revoke, Some("shop"), "the new password for"),
        ] {
            let tenant = json!({
                "metadata": {"name": "shop", "annotations": {request.annotation(): "1"}},
                "spec": {"rotation": {}},
                "status": {"login": {"previousUsername": previous}},
            });

            let progress = Tracker::default().update(&[Reading::of_tenant(&tenant)]);

            let Continue(Some(awaited)) = progress else { panic!("{progress:?}") };
            assert!(awaited.starts_with(start), "{awaited}");
        }
    }

    #[test]
    fn an_unreadable_field_fails_the_wait_only_if_it_may_hide_work() {
        for (field, fails) in [("pendingRequests", true), ("grants", true), ("credentialURL", false)] {
            let tenant = json!({"status": {field: 3}});

            let progress = Tracker::default().update(&[Reading::of_tenant(&tenant)]);

            assert_eq!(progress.is_break(), fails, "{field}: {progress:?}");
        }
    }

    #[test]
    fn empty_request_fails_the_wait() {
        assert_eq!(outcome(&[(Some(""), None, None)]), Some(false));
    }

    #[test]
    fn later_request_supersedes_a_recorded_request() {
        let (first, second) = (Some("1"), Some("2"));
        assert_eq!(outcome(&[(first, first, None), (None, second, None), (None, None, second)]), Some(true));
    }

    #[test]
    fn completing_an_earlier_request_does_not_end_the_wait() {
        let (earlier, leak) = (Some("earlier"), Some("leak"));
        assert_eq!(outcome(&[(leak, earlier, None), (None, None, earlier)]), None);
    }
}
