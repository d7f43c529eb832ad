//! Prints an object's recent Events. If the user may not read Events, prints a one-line notice; the exit code is not
//! affected.

use std::collections::HashMap;
use std::fmt::Write as _;

use jiff::Timestamp;
use serde_json::Value;

use super::resolved::{self, Outcome};
use crate::api::Kind;
use crate::api::conditions::{Condition, DatabaseCondition};
use crate::api::stored_phrases::without_drop_warning;
use crate::cli::exit::printable;
use crate::cli::json::{conditions, text_at, uid};
use crate::cli::layout::{Style, fault};
use crate::cli::server::Server;
use crate::rules::facts::ReadFailure;
use crate::rules::reported;

/// The maximum number of Events to print per object.
const SHOWN: usize = 5;

/// The Events for all objects of one kind by UID, oldest first, or a message that explains why they could not be read.
pub(super) struct Events(Result<HashMap<String, Vec<Value>>, String>);

impl Events {
    pub(super) fn new(listed: Result<Vec<Value>, String>) -> Self {
        Self(listed.map(|mut events| {
            events.sort_by_cached_key(last);
            let mut by_uid = HashMap::<_, Vec<_>>::new();
            for event in events {
                by_uid.entry(text_at(&event, "/involvedObject/uid").to_owned()).or_default().push(event);
            }
            by_uid
        }))
    }

    /// Lists the Events for objects of `kind`. Events for a cluster-scoped kind are in the namespace `default`.
    pub(super) fn read(server: &Server, kind: Kind, namespace: Option<&str>) -> Self {
        let namespace = if kind.namespaced() { namespace } else { Some("default") };
        let place = crate::cli::read_errors::scope(true, namespace);
        let read = server.events_of(kind.as_str(), namespace);
        Self::new(read.map_err(|failure| match failure {
            ReadFailure::Status(401 | 403) => format!("not shown: you may not list events{place}"),
            other => format!("not shown: they cannot be read{place}: {other}"),
        }))
    }

    /// The line that says why the Events are not shown. `None` if they were listed.
    pub(super) fn notice(&self) -> Option<String> {
        self.0.as_ref().err().map(|why| format!("  Events: {}\n", printable(why)))
    }

    /// Formats an object's latest Events, oldest first, under a heading. Empty if there are none.
    pub(super) fn of(&self, kind: Kind, object: &Value, style: Style, now: Timestamp) -> String {
        let conditions = conditions(object);
        let events = self.about(object);

        let outcomes = events.iter().zip(resolved::among(kind, object, events));
        let lines: Vec<_> = outcomes.map(|(event, outcome)| line(event, outcome, &conditions, now)).collect();
        section("Events", &lines, style)
    }

    /// Like [`Self::of`], but only with the Warnings that are neither resolved nor shown by a condition.
    pub(super) fn warnings_of(&self, kind: Kind, object: &Value, style: Style, now: Timestamp) -> String {
        let conditions = conditions(object);
        let events = self.about(object);

        let mut lines = Vec::new();
        for (event, outcome) in events.iter().zip(resolved::among(kind, object, events)) {
            let is_shown = conditions.iter().any(|condition| condition.reason == text_at(event, "/reason"));
            if text_at(event, "/type") == "Warning" && outcome != Outcome::Resolved && !is_shown {
                lines.push(line(event, outcome, &[], now));
            }
        }
        section("Warnings", &lines, style)
    }

    fn about(&self, object: &Value) -> &[Value] {
        self.0.as_ref().ok().and_then(|by_uid| by_uid.get(uid(object))).map_or(&[], Vec::as_slice)
    }
}

/// Formats the last of `lines` under a heading. Empty if there are none.
fn section(heading: &str, lines: &[String], style: Style) -> String {
    let all = lines.len();
    if all == 0 {
        return String::new();
    }
    let mut output = if all > SHOWN {
        format!("  {heading} (the last {SHOWN} of {all}):\n")
    } else {
        format!("  {heading}:\n")
    };
    for line in lines.iter().skip(all.saturating_sub(SHOWN)) {
        output.push_str(&fault(&printable(line), 4, style.width));
    }
    output
}

/// Formats an Event as `Warning KeysInvalid, 5m ago, 3 times: …`. One that is out of date loses its message, because that
/// advice may now do harm, and the status says what is true of the password. What `conditions` say already is left out too.
fn line(event: &Value, outcome: Outcome, conditions: &[Condition], now: Timestamp) -> String {
    let summary = summary(event, now);
    let message = text_at(event, "/message");
    let is_repeat = |it: &Condition| {
        !it.message.is_empty() && (message.contains(&it.message) || it.message.contains(message))
    };
    let mut others = conditions.iter().filter(|it| it.type_ != DatabaseCondition::DropPending.as_str());
    match outcome {
        Outcome::Resolved => format!("{summary} (resolved)"),
        Outcome::Open if !others.any(is_repeat) => {
            let is_warned = reported::qualifier(conditions) == Some(DatabaseCondition::DropPending);
            let message = if is_warned { without_drop_warning(message) } else { message };
            format!("{summary}: {}", message.split_whitespace().collect::<Vec<_>>().join(" "))
        }
        Outcome::Open | Outcome::Replaced => summary,
    }
}

/// Formats an Event without its message.
fn summary(event: &Value, now: Timestamp) -> String {
    let mut line = format!("{} {}", text_at(event, "/type"), text_at(event, "/reason"));
    if let Some(last) = last(event) {
        let _ = write!(line, ", {} ago", age(last, now));
    }
    let count = ["/series/count", "/count"].map(|field| event.pointer(field).and_then(Value::as_i64));
    if let Some(count) = count.into_iter().flatten().next().filter(|count| *count > 1) {
        let _ = write!(line, ", {count} times");
    }
    line
}

/// When an Event was last seen. The core and events.k8s.io APIs use different fields for it.
pub(super) fn last(event: &Value) -> Option<Timestamp> {
    let times = ["/series/lastObservedTime", "/lastTimestamp", "/eventTime", "/metadata/creationTimestamp"];
    times.iter().find_map(|field| event.pointer(field)?.as_str()?.parse().ok())
}

/// Formats the time since `then` in a single unit, such as `5m`.
pub(crate) fn age(then: Timestamp, now: Timestamp) -> String {
    let seconds = now.duration_since(then).as_secs().max(0);
    match seconds {
        ..120 => format!("{seconds}s"),
        120..7_200 => format!("{}m", seconds / 60),
        7_200..172_800 => format!("{}h", seconds / 3_600),
        _ => format!("{}d", seconds / 86_400),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const KIND: Kind = Kind::SecretContract;
    const STYLE: Style = Style { colour: false, width: 100 };

    fn event(number: u32, uid: &str) -> Value {
        json!({"involvedObject": {"uid": uid}, "type": "Warning", "reason": format!("Reason{number}"),
            "message": format!("what\nhappened \u{1b}[31m{number}"), "eventTime": format!("2026-10-10T08:{number:02}:00.000000Z")})
    }

    fn now() -> Timestamp {
        "2026-10-10T08:30:00Z".parse().unwrap()
    }

    #[test]
    fn latest_events_are_listed_oldest_first() {
        let mut events: Vec<Value> = (20..27).rev().map(|number| event(number, "1")).collect();
        events.push(event(28, "2"));
        events[0]["series"] = json!({"count": 3, "lastObservedTime": "2026-10-10T08:29:30.000000Z"});
        let output = Events::new(Ok(events)).of(KIND, &json!({"metadata": {"uid": "1"}}), STYLE, now());
        assert_eq!(
            output,
            "  Events (the last 5 of 7):\n\
             \u{20}   Warning Reason22, 8m ago: what happened \\x1b[31m22\n\
             \u{20}   Warning Reason23, 7m ago: what happened \\x1b[31m23\n\
             \u{20}   Warning Reason24, 6m ago: what happened \\x1b[31m24\n\
             \u{20}   Warning Reason25, 5m ago: what happened \\x1b[31m25\n\
             \u{20}   Warning Reason26, 30s ago, 3 times: what happened \\x1b[31m26\n"
        );
    }

    #[test]
    fn no_events_print_nothing_and_forbidden_events_one_line() {
        let object = json!({"metadata": {"uid": "1"}});
        assert_eq!(Events::new(Ok(vec![event(1, "2")])).of(KIND, &object, STYLE, now()), "");
        let forbidden = Events::new(Err("not shown: you may not list events in namespace shop".to_owned()));
        assert_eq!(
            forbidden.notice().unwrap(),
            "  Events: not shown: you may not list events in namespace shop\n"
        );
    }

    #[test]
    fn an_event_of_the_older_api_has_its_time_and_count() {
        let event = json!({"type": "Normal", "reason": "Bound", "message": "is bound", "count": 2,
            "lastTimestamp": "2026-10-08T08:30:00Z", "eventTime": null});
        let saying = |message: &str| [Condition { message: message.to_owned(), ..Condition::default() }];
        assert_eq!(
            line(&event, Outcome::Open, &saying("waits"), now()),
            "Normal Bound, 2d ago, 2 times: is bound"
        );
        assert_eq!(
            line(&event, Outcome::Open, &saying("is bound."), now()),
            "Normal Bound, 2d ago, 2 times",
            "the object says it itself"
        );
    }
}
