//! Reports the *problems* of all four kinds: the states that need a person.
//!
//! Problems are read from the stored status, so they cannot contradict it. The start of a problem, a change of its reason and
//! its end each give one log line and one Event. While it lasts, it has a series in the gauge `covenant_problem`.

mod classify;
mod history;
mod subject;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use parking_lot::Mutex;
use prometheus_client::encoding::{EncodeMetric, MetricEncoder};
use prometheus_client::metrics::MetricType;
use serde_json::Value;

use self::classify::Urgency;
pub(crate) use self::classify::{Status, awaits_revocation};
use self::history::{Announcement, History};
use self::subject::Subject;
use crate::api::conditions::READY;
use crate::api::{Kind, raw};
use crate::cluster::events::{self, Events, Importance};
use crate::format::rfc3339;
use crate::objects::ObjectName;
use crate::process::clock;

/// The most series for one kind in one namespace.
const MAX_SERIES: usize = 50;
/// How often the announcements that wait for a time are made, and how many at once.
const TICK: Duration = Duration::from_secs(1);
const MAX_PER_TICK: usize = 100;

type Key = (Kind, ObjectName);
type Labels = Vec<(&'static str, String)>;

/// The objects that have a problem, may get one by waiting, or had one lately. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Problems(Arc<Mutex<BTreeMap<Key, Tracked>>>);

#[derive(Debug, Default)]
struct Tracked {
    uid: String,
    /// Boxed, because contracts have none.
    subject: Option<Box<Subject>>,
    is_dropping: bool,
    conditions: Vec<History>,
}

/// An announcement, with its object.
struct Notice {
    key: Key,
    uid: String,
    announcement: Announcement,
    /// The Tenant that gets the Event too.
    tenant: Option<Value>,
}

impl Problems {
    /// Takes over a status from before this process started. Its problems are logged, but have had their Events.
    pub(crate) fn resume(&self, kind: Kind, object: &Value, status: &Status) {
        for notice in self.record(kind, object, status, true, clock::now()) {
            notice.log();
        }
    }

    /// Reports what has changed with `status`, which the API server has stored for `object`.
    pub(crate) fn observe(&self, kind: Kind, object: &Value, status: &Status, events: &Events) {
        for notice in self.record(kind, object, status, false, clock::now()) {
            notice.publish(events);
        }
    }

    pub(crate) fn forget(&self, kind: Kind, name: &ObjectName) {
        self.0.lock().remove(&(kind, name.clone()));
    }

    /// Reports the steps that have become overdue, and the flapping problems that have settled. Never returns.
    pub(crate) async fn follow_time(self, events: Events) {
        loop {
            tokio::time::sleep(TICK).await;
            for notice in self.due(clock::now()) {
                notice.publish(&events);
            }
        }
    }

    fn record(
        &self,
        kind: Kind,
        object: &Value,
        status: &Status,
        is_old: bool,
        now: Timestamp,
    ) -> Vec<Notice> {
        let metadata = |field| raw::text(object.get("metadata"), field).unwrap_or_default();
        let key = (kind, ObjectName::new(metadata("namespace"), metadata("name")));
        let created = rfc3339::parse(metadata("creationTimestamp")).unwrap_or(now);
        let mut findings = status.findings(kind, object);

        let mut objects = self.0.lock();
        let mut tracked = match objects.remove(&key) {
            Some(tracked) if tracked.uid == metadata("uid") => tracked,
            _ => Tracked { uid: metadata("uid").to_owned(), ..Tracked::default() },
        };

        for history in &mut tracked.conditions {
            let condition = history.finding.condition;
            match findings.iter().position(|finding| finding.condition == condition) {
                Some(index) => history.update(findings.remove(index), now),
                None => history.clear(status.has_dropped(condition), now),
            }
        }

        for finding in findings.into_iter().filter(|finding| finding.urgency < Urgency::Silent) {
            // A grant has no time of its own. It may have been announced at any time since its Tenant was created.
            let since = if is_old { finding.since.unwrap_or(created) } else { finding.start(now) };
            tracked.conditions.reserve_exact(1);
            tracked.conditions.push(History::new(finding, created, since));
        }
        if tracked.conditions.is_empty() {
            return Vec::new();
        }

        tracked.subject = Subject::of(kind, object).map(Box::new);
        tracked.is_dropping = kind == Kind::PostgreSQLDatabase && status.is_dropping();
        let notices = tracked.announce(&key, now);
        if !tracked.conditions.is_empty() {
            objects.insert(key, tracked);
        }
        notices
    }

    fn due(&self, now: Timestamp) -> Vec<Notice> {
        let mut notices = Vec::new();
        self.0.lock().retain(|key, tracked| {
            if notices.len() < MAX_PER_TICK {
                notices.extend(tracked.announce(key, now));
            }
            !tracked.conditions.is_empty()
        });
        notices
    }

    /// The labels of the gauge. Above the limit, the reasons take turns, so that a common one cannot hide the alert of a rare
    /// one. Within a reason the oldest problems stay, so that their alerts keep firing.
    fn series(&self, now: Timestamp) -> Vec<Labels> {
        let objects = self.0.lock();
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for ((kind, object), tracked) in objects.iter() {
            for history in tracked.conditions.iter().filter(|history| history.is_problem(now)) {
                groups.entry((kind, &object.namespace)).or_default().push((
                    0,
                    &object.name,
                    history,
                    tracked,
                ));
            }
        }

        let mut series = Vec::new();
        for ((kind, namespace), mut problems) in groups {
            problems.sort_by_key(|(_, _, history, _)| history.since);
            let mut turns: HashMap<&str, usize> = HashMap::new();
            for (turn, _, history, _) in &mut problems {
                let taken = turns.entry(history.finding.reason.as_str()).or_default();
                *taken += 1;
                *turn = *taken;
            }
            problems.sort_by_key(|(turn, ..)| *turn);

            for (_, name, History { finding, .. }, tracked) in problems.into_iter().take(MAX_SERIES) {
                let mut labels = vec![
                    ("kind", kind.as_str().to_owned()),
                    // Even an empty label keeps Prometheus from adding the namespace of the controller's Pod.
                    ("namespace", namespace.clone()),
                    ("name", name.clone()),
                    ("condition", finding.condition.to_owned()),
                    ("reason", finding.reason.as_str().to_owned()),
                ];
                labels.extend(tracked.subject.iter().flat_map(|subject| subject.labels()));
                series.push(labels);
            }
        }
        series
    }
}

impl EncodeMetric for Problems {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> std::fmt::Result {
        for labels in self.series(clock::now()) {
            encoder.encode_family(&labels)?.encode_gauge(&1_i64)?;
        }
        Ok(())
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Gauge
    }
}

impl Tracked {
    fn announce(&mut self, key: &Key, now: Timestamp) -> Vec<Notice> {
        let mut notices = Vec::new();
        for announcement in self.conditions.iter_mut().filter_map(|history| history.announce(now)) {
            let mut notice = Notice { key: key.clone(), uid: self.uid.clone(), announcement, tenant: None };
            // A team cannot read the Events of a Database, and its Tenant is gone before the drop begins.
            if self.is_dropping
                && notice.announcement.is_problem
                && notice.announcement.condition == READY
                && let Some(subject) = &self.subject
            {
                notice.tenant = subject.last_tenant();
            }
            notices.push(notice);
        }

        self.conditions.retain(|history| !history.is_over());
        notices
    }
}

impl Notice {
    fn log(&self) {
        let (kind, ObjectName { namespace, name }) = &self.key;
        let Announcement { condition, is_problem, reason, message } = &self.announcement;
        if *is_problem {
            tracing::warn!(
                kind = kind.as_str(),
                namespace,
                name,
                condition,
                reason = reason.as_str(),
                "{message}"
            );
        } else {
            tracing::info!(
                kind = kind.as_str(),
                namespace,
                name,
                condition,
                reason = reason.as_str(),
                "Recovered: {message}"
            );
        }
    }

    fn publish(&self, events: &Events) {
        self.log();
        let (kind, ObjectName { namespace, name }) = &self.key;
        let Announcement { is_problem, reason, message, .. } = &self.announcement;
        let importance = if *is_problem { Importance::Warning } else { Importance::Normal };
        let object = events::reference(*kind, namespace, name, &self.uid);
        for object in [&object].into_iter().chain(&self.tenant) {
            events.publish(object, importance, "Evaluate", *reason, message);
        }
    }
}
