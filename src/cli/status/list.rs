//! Puts the text output together: the order of the objects, the causes that they share, and their Events.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;

use jiff::Timestamp;

use super::events::Events;
use super::headline;
use super::report::Report;
use super::subject::Subject;
use super::text;
use crate::api::Kind;
use crate::api::conditions::{ConditionStatus, READY};
use crate::api::stored_phrases::NOTE_SEPARATOR;
use crate::cli::exit::printable;
use crate::cli::json::conditions;
use crate::cli::layout::Style;
use crate::cli::view::{DatabaseView, TenantView};

/// The objects about which there is the same to say.
struct Block<'a> {
    reports: Vec<&'a Report>,
    body: String,
    notes: Vec<String>,
    events: String,
}

impl<'a> Block<'a> {
    /// `noted` has the first object of each note that has been printed.
    fn text(self, noted: &mut HashMap<String, &'a Report>, style: Style) -> String {
        let mut rest = self.body;
        for note in self.notes {
            if let Some(first) = noted.get(&note) {
                let _ = writeln!(rest, "  The same note as for {}", printable(&first.title()));
            } else {
                rest += &note;
                noted.extend(self.reports.first().map(|first| (note, *first)));
            }
        }
        rest += &self.events;

        let mut text: String = self.reports.iter().map(|report| headline::of(report, style)).collect();
        if self.reports.len() > 1 && !rest.is_empty() {
            let _ = writeln!(text, "  For each of these {} objects:", self.reports.len());
        }
        text + &rest
    }
}

/// Formats the reports. `read_events` is called at most once for each kind.
///
/// Of several objects, those that are fine come first, with one line each. The worst problem comes last, so that it stays on the
/// screen.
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

    let mut texts = Vec::new();
    if !brief.is_empty() {
        texts.push(brief);
    }
    if !databases.is_empty() {
        texts.push(text::inventory(&databases, now));
    }

    // A Tenant comes after its Database, whose name is usually generated.
    detailed.sort_by_cached_key(|it| {
        (Reverse(headline::urgency(&it.report)), it.kind != Kind::PostgreSQLDatabase)
    });
    let mut noted = HashMap::new();
    let blocks = blocks(&detailed, are_several, read_events, style, now);
    texts.extend(blocks.into_iter().map(|block| block.text(&mut noted, style)));
    texts.join("\n")
}

/// Formats `subjects`, and joins those that only differ in their first line. An object has Events if it was named or is not
/// Ready. In a list, only the Warnings that add to its conditions are shown.
fn blocks<'a>(
    subjects: &[&'a Subject],
    are_several: bool,
    read_events: impl Fn(Kind) -> Events,
    style: Style,
    now: Timestamp,
) -> Vec<Block<'a>> {
    let mut all_events = BTreeMap::new();
    let mut blocks: Vec<Block<'_>> = Vec::new();
    let mut positions = BTreeMap::new();
    for Subject { kind, object, report, is_named, .. } in subjects {
        let details = report.details.as_ref().filter(|_| *is_named).map_or_default(|it| it.text(*kind, now));
        let (body, notes) = (text::body(report, &details, style), text::notes(report, style));

        // If a kind's Events cannot be listed, say that once, under the first object.
        let mut notice = None;
        let mut events = String::new();
        if *is_named || !report.is_ready() {
            let listed = all_events.entry(*kind).or_insert_with(|| {
                let listed = read_events(*kind);
                notice = listed.notice();
                listed
            });
            let format = if *is_named || !are_several { Events::of } else { Events::warnings_of };
            events = format(listed, *kind, object, style, now);
        }

        let mut position = blocks.len();
        if !is_named {
            let content = (headline::urgency(report), body.clone(), notes.clone(), events.clone());
            position = *positions.entry(content).or_insert(position);
        }

        if position == blocks.len() {
            blocks.push(Block { reports: Vec::new(), body, notes, events });
        }
        if let Some(block) = blocks.get_mut(position) {
            block.reports.push(report);
            block.events.extend(notice);
        }
    }
    blocks
}

/// Where an object quotes the message of its Instance, and that message is printed too, refers to the Instance instead.
fn refer_to_instances(subjects: &mut [Subject]) {
    let mut causes = HashMap::new();
    for Subject { kind, object, report, .. } in &*subjects {
        if *kind == Kind::PostgreSQLInstance && report.stored != ConditionStatus::True {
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
            Kind::PostgreSQLDatabase => Some(DatabaseView::of(object).parsed.instance),
            Kind::PostgreSQLTenant => {
                let tenant = TenantView::of(object);
                tenant.instance().map(str::to_owned).or(tenant.parsed.status.instance)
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
