//! Waits until the controllers in this process have finished their work. The waits only read, so they trigger no reconcile.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use covenant::api::names::{CLAIM_LABEL, MANAGED_BY, MANAGED_BY_LABEL, TENANT_UID_LABEL};

use super::{GROUP, Lab, controllers};
use crate::{wait_until, wait_until_or};

/// Long enough for the next poll of a fake server, and for Kubernetes' own controllers to react.
const SILENCE: Duration = Duration::from_millis(700);

impl Lab {
    /// Waits until the controllers are idle, and then send no request for 700 ms.
    #[track_caller]
    pub fn until_quiet(&self) {
        self.quiet_for(SILENCE);
    }

    /// Like [`Self::until_quiet`], for a test that fails at any further request. It also outlasts the third retry.
    #[track_caller]
    pub fn until_at_rest(&self) {
        self.quiet_for(Duration::from_secs(5));
    }

    /// Waits only for 700 ms without a request. This is for controllers that cannot become idle, because a server holds them
    /// or a watch is broken on purpose. It proves nothing on a busy machine, so wait for the test's condition first.
    #[track_caller]
    pub fn until_silent(&self) {
        self.until_silent_for(SILENCE);
    }

    /// Waits until the controllers have seen every change, and no reconcile, short retry or Event is left.
    #[track_caller]
    pub fn until_idle(&self) {
        let work = || format!("; still at work: {:#?}", self.unfinished());
        wait_until_or("the controllers are idle", || self.unfinished().is_empty(), work);
    }

    #[track_caller]
    fn quiet_for(&self, time: Duration) {
        // The proxy knows when it keeps something from the controllers. They cannot become idle then.
        if self.proxy.is_holding() {
            return self.until_silent_for(time);
        }
        self.until_idle();
        let before = self.requests();
        self.until_silent_for(time);
        if self.requests() != before {
            self.until_idle();
        }
    }

    /// Like [`Self::until_silent`], for another length of time.
    #[track_caller]
    pub fn until_silent_for(&self, time: Duration) {
        let mut seen = self.requests();
        let mut since = Instant::now();
        wait_until("the controllers send no more requests", || {
            if self.requests() != seen {
                seen = self.requests();
                since = Instant::now();
            }
            since.elapsed() >= time && self.proxy.is_answered()
        });
    }

    fn requests(&self) -> usize {
        self.proxy.writes().len() + self.proxy.reads()
    }

    /// Describes what the controllers still have to do.
    pub fn unfinished(&self) -> Vec<String> {
        let running = controllers::activities(&self.proxy.kubeconfig);
        let queued =
            || -> Vec<String> { running.iter().flat_map(|activity| activity.unfinished()).collect() };
        let requests = self.requests();
        let mut work = queued();
        if running.is_empty() || !work.is_empty() {
            return work;
        }
        work.extend(self.unseen_changes());
        // A whole reconcile may have come and gone since the objects were listed.
        work.extend(queued());
        if self.requests() != requests {
            work.push("sending requests".to_owned());
        }
        work
    }

    /// Whether the controllers' watches have handled every stored change, also while a reconcile is held.
    pub fn has_seen_every_change(&self) -> bool {
        self.unseen_changes().is_empty()
    }

    fn unseen_changes(&self) -> Vec<String> {
        let running = controllers::activities(&self.proxy.kubeconfig);
        let mut work = Vec::new();
        let stored = self.watched_objects();
        for watched in running.iter().map(|activity| activity.watched()) {
            let unseen = stored.iter().filter(|(uid, (_, version))| watched.get(*uid) != Some(version));
            work.extend(unseen.map(|(_, (title, _))| format!("not seen: the last change of {title}")));
            let deleted = watched.keys().filter(|uid| !stored.contains_key(*uid));
            work.extend(deleted.map(|uid| format!("not seen: the deletion of {uid}")));
        }
        work
    }

    /// The title and resourceVersion of each stored object that the controllers watch, by UID.
    fn watched_objects(&self) -> BTreeMap<String, (String, String)> {
        let collections = [
            format!("/apis/{GROUP}/v1alpha1/postgresqlinstances"),
            format!("/apis/{GROUP}/v1alpha1/postgresqldatabases"),
            format!("/apis/{GROUP}/v1alpha1/postgresqltenants"),
            format!(
                "/apis/coordination.k8s.io/v1/namespaces/covenant-system/leases?labelSelector={CLAIM_LABEL}"
            ),
            format!("/api/v1/secrets?labelSelector={MANAGED_BY_LABEL}%3D{MANAGED_BY},{TENANT_UID_LABEL}"),
        ];
        let mut objects = BTreeMap::new();
        for collection in collections {
            let list = self.cluster().get_path(&collection).success("a list");
            for object in list["items"].as_array().into_iter().flatten() {
                let text = |field: &str| object["metadata"][field].as_str().unwrap().to_owned();
                let title = format!("{} in a {}", text("name"), list["kind"].as_str().unwrap());
                objects.insert(text("uid"), (title, text("resourceVersion")));
            }
        }
        objects
    }
}
