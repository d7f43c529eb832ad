//! Puts the text output together: the order of the objects, the causes that they share, and their Events.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;

use jiff::Timestamp;

use super::events::Events;
use super::headline::{self, Urgency};
use super::report::Report;
use super::subject::Subject;
use super::text;
use crate::api::Kind;
use crate::api::conditions::{ConditionStatus, READY};
use crate::api::stored_phrases::NOTE_SEPARATOR;
use crate::cli::json::conditions;
use crate::cli::layout::Style;
use crate::cli::view::{DatabaseView, TenantView};

/// The objects about which there is the same to say.
struct Block {
    urgency: Urgency,
    headlines: Vec<String>,
    body: String,
}

impl Block {
    fn text(&self) -> String {
        let mut text = self.headlines.concat();
        if self.headlines.len() > 1 && !self.body.is_empty() {
            let _ = writeln!(text, "  For each of these {} objects:", self.headlines.len());
        }
        text + &self.body
    }
}

/// Formats the reports. `read_events` is called at most once for each kind.
///
/// Of several objects, those with an alarm come first, and the end names the worst of them again. Those that are fine follow
/// with one line each, so that the other problems stay on the screen.
pub(super) fn text(
    subjects: &mut [Subject],
    read_events: impl Fn(Kind) -> Events,
    style: Style,
    now: Timestamp,
) -> String {
    refer_to_instances(subjects);

    let are_several = subjects.len() > 1;
    let mut brief = String::new();
    let mut databases = Vec::new();
    let mut detailed = Vec::new();

    for subject in &*subjects {
        let is_row = subject.kind == Kind::PostgreSQLDatabase && !subject.is_named;
        if is_row {
            databases.push(&subject.report);
        }
        if subject.is_named || !subject.report.is_fine() || !(are_several || is_row) {
            detailed.push(subject);
        } else if !is_row {
            brief += &headline::of(&subject.report, Style { colour: false, ..style });
        }
    }

    // A Tenant comes before its Database, whose name is usually generated.
    detailed.sort_by_cached_key(|subject| {
        (headline::urgency(&subject.report), subject.kind == Kind::PostgreSQLDatabase)
    });
    let (alarms, others): (Vec<_>, Vec<_>) = blocks(&detailed, are_several, read_events, style, now)
        .into_iter()
        .partition(|block| matches!(block.urgency, Urgency::Alarm(_)));

    let mut texts: Vec<String> = alarms.iter().map(Block::text).collect();
    if !brief.is_empty() {
        texts.push(brief);
    }
    if !databases.is_empty() {
        texts.push(text::inventory(&databases, now));
    }
    texts.extend(others.iter().map(Block::text));
    if are_several {
        let reports: Vec<_> = subjects.iter().map(|subject| &subject.report).collect();
        texts.push(most_urgent(&alarms, &others) + &style.line(&text::counts(&reports)));
    }
    texts.join("\n")
}

/// Formats `subjects`, and joins those that only differ in their first line. An object has Events if it was named or is not
/// Ready. In a list, only the Warnings that add to its conditions are shown.
fn blocks(
    subjects: &[&Subject],
    are_several: bool,
    read_events: impl Fn(Kind) -> Events,
    style: Style,
    now: Timestamp,
) -> Vec<Block> {
    let mut events = BTreeMap::new();
    let mut blocks: Vec<Block> = Vec::new();
    let mut positions = BTreeMap::new();
    for Subject { kind, object, report, is_named, .. } in subjects {
        let details = match &report.details {
            Some(details) if *is_named => details.lines(*kind, now),
            _ => Vec::new(),
        };
        let mut body = text::body(report, &details, style);

        // If a kind's Events cannot be listed, say that once, under the first object.
        let mut notice = None;
        if *is_named || !report.is_ready() {
            let events = events.entry(*kind).or_insert_with(|| {
                let events = read_events(*kind);
                notice = events.notice();
                events
            });
            if *is_named || !are_several {
                body += &events.of(*kind, object, style, now);
            } else {
                body += &events.warnings_of(*kind, object, style, now);
            }
        }

        let urgency = headline::urgency(report);
        let mut position = blocks.len();
        if !is_named {
            position = *positions.entry((urgency, body.clone())).or_insert(position);
        }

        if position == blocks.len() {
            blocks.push(Block { urgency, headlines: Vec::new(), body });
        }
        if let Some(block) = blocks.get_mut(position) {
            block.headlines.push(headline::of(report, style));
            block.body.extend(notice);
        }
    }
    blocks
}

/// Repeats the first line of the worst alarm, or else of a lost database, because a long list scrolls it off the screen.
fn most_urgent(alarms: &[Block], others: &[Block]) -> String {
    let (urgent, place): (Vec<&Block>, _) = if alarms.is_empty() {
        (others.iter().filter(|block| block.urgency == Urgency::DatabaseLost).collect(), "above")
    } else {
        (alarms.iter().collect(), "at the top")
    };

    let mut headlines = urgent.iter().flat_map(|block| &block.headlines);
    let Some(worst) = headlines.next() else { return String::new() };
    match headlines.count() {
        0 => format!("Most urgent: {worst}"),
        more => format!("Most urgent, with {more} more {place}: {worst}"),
    }
}

/// Where an object quotes the message of its Instance, and that message is printed too, refers to the Instance instead.
fn refer_to_instances(subjects: &mut [Subject]) {
    let mut causes = HashMap::new();
    let mut instances_of_databases = HashMap::new();
    for Subject { kind, object, report, .. } in &*subjects {
        if *kind == Kind::PostgreSQLDatabase {
            instances_of_databases.insert(report.name.clone(), DatabaseView::of(object).parsed.instance);
        } else if *kind == Kind::PostgreSQLInstance && report.stored != ConditionStatus::True {
            let ready = conditions(object).into_iter().find(|condition| condition.type_ == READY);
            let message = ready.map_or_default(|ready| ready.message);
            let cause = message.split(NOTE_SEPARATOR).next().unwrap_or_default().trim_end_matches('.');
            if !cause.is_empty() {
                causes.insert(report.name.clone(), cause.to_owned());
            }
        }
    }

    for Subject { kind, object, report, .. } in subjects.iter_mut().filter(|subject| !subject.is_named) {
        let instance = match kind {
            Kind::PostgreSQLDatabase => instances_of_databases.get(&report.name).cloned(),
            Kind::PostgreSQLTenant => {
                let tenant = TenantView::of(object);
                let of_database =
                    tenant.recorded_database().and_then(|name| instances_of_databases.get(name));
                of_database.cloned().or(tenant.instance().map(str::to_owned))
            }
            Kind::SecretContract | Kind::PostgreSQLInstance => continue,
        };
        if let Some((instance, cause)) = instance.and_then(|name| causes.get_key_value(&name)) {
            replace(report, cause, &format!("see the message of {} {instance}", Kind::PostgreSQLInstance));
        }
    }
}

fn replace(report: &mut Report, quote: &str, reference: &str) {
    let faults = report.problems.iter_mut().flat_map(|problem| &mut problem.faults);
    for message in faults.chain(&mut report.notes) {
        *message = message.replace(quote, reference);
    }
}
