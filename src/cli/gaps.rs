//! Reports the files and build steps that were skipped or unreadable when a repository's roots were built.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::config::Config;
use super::input::object::Place;
use super::report::{Entry, Finding, Part};
use super::repository::{Problem, ProblemKind, Root};
use crate::go::quote::quote_bounded;
use crate::rules::finding::Severity;
use crate::rules::scan::ScanReason;
use crate::rules::text::counted;

/// How many problems a note names, unless all are asked for.
const NAMED: usize = 4;

/// What a problem means for the result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// The input cannot be read: exit code 2.
    Unreadable,
    /// A root that built at the base revision no longer builds. This is an error.
    NewlyBroken,
    /// A root cannot be built, and is left out.
    Broken,
    /// A root is built without one step.
    NotFollowed,
    /// A file or folder that belongs to no root is left out.
    Skipped,
}

impl Effect {
    /// The effect of a problem in `root`, or outside any root. With `is_strict`, everything but an unsupported
    /// build feature counts as unreadable input.
    pub fn of(problem: &Problem, root: Option<&Root>, is_strict: bool) -> Self {
        use ProblemKind::{Chart, Plugin, Remote, Replacements, Syntax};
        match (problem.kind, root) {
            (Remote | Chart | Plugin | Replacements, Some(_)) => Self::NotFollowed,
            (Remote | Chart | Plugin | Replacements, None) => Self::Skipped,
            _ if is_strict => Self::Unreadable,
            (_, None) => Self::Skipped,
            (Syntax, _) => Self::Unreadable,
            (_, Some(root)) if root.is_broken => Self::Broken,
            _ => Self::NotFollowed,
        }
    }
}

/// Problems by their effect, each with the names of its roots.
#[derive(Default)]
pub struct Gaps(BTreeMap<Effect, BTreeMap<Problem, Vec<String>>>);

impl Gaps {
    /// Adds a problem of the root with this name, or of no root.
    pub fn insert(&mut self, effect: Effect, problem: &Problem, root: Option<&str>) {
        self.0.entry(effect).or_default().entry(problem.clone()).or_default().extend(root.map(str::to_owned));
    }

    /// Every problem, with its effect and its roots.
    pub fn iter(&self) -> impl Iterator<Item = (Effect, &Problem, &[String])> {
        let all = self.0.iter().flat_map(|(effect, problems)| problems.iter().map(move |it| (*effect, it)));
        all.map(|(effect, (problem, roots))| (effect, problem, roots.as_slice()))
    }

    /// One entry for each problem that is an error.
    pub fn errors(&self) -> impl Iterator<Item = Entry> {
        self.iter().filter_map(|(effect, Problem { place, message, .. }, roots)| {
            let finding = match effect {
                Effect::Unreadable => Finding::unreadable(place.line, &message.summary, &message.remedy),
                Effect::NewlyBroken => {
                    let summary = format!("the build no longer works: {}", message.summary);
                    Finding::new(Severity::Error, ScanReason::RootBroken.as_str(), &summary, &message.remedy)
                }
                _ => return None,
            };
            Some(Entry { findings: vec![finding.at(place.line)], roots: roots.to_vec(), ..Entry::at(place) })
        })
    }

    /// One note for each effect. `is_lowered` says that errors in roots with skipped steps were downgraded to
    /// warnings.
    pub fn notes(&self, is_lowered: bool, names_all: bool) -> Vec<Finding> {
        let note = |(effect, problems): (&Effect, &BTreeMap<Problem, Vec<String>>)| {
            let roots = counted(problems.values().flatten().collect::<BTreeSet<_>>().len(), "root");
            let (reason, headline) = match effect {
                Effect::Unreadable | Effect::NewlyBroken => return None,
                Effect::Broken => {
                    (ScanReason::RootBroken, format!("{roots} cannot be built, so nothing there is scanned"))
                }
                Effect::NotFollowed => {
                    let lowered = if is_lowered { ", so errors there are only warnings" } else { "" };
                    (
                        ScanReason::NotFollowed,
                        format!("some files or build steps are skipped in {roots}{lowered}"),
                    )
                }
                Effect::Skipped => {
                    (ScanReason::FileSkipped, "some files or paths outside the roots are skipped".to_owned())
                }
            };
            Some(note(reason, &headline, problems.keys().collect(), names_all))
        };
        self.0.iter().filter_map(note).collect()
    }
}

/// A note that names one problem of each kind before it names a second one of any.
fn note(reason: ScanReason, headline: &str, problems: Vec<&Problem>, names_all: bool) -> Finding {
    let mut seen: BTreeMap<ProblemKind, usize> = BTreeMap::new();
    let rank = |problem: &Problem| *seen.entry(problem.kind).and_modify(|count| *count += 1).or_default();
    let mut ranked: Vec<_> = problems.iter().copied().map(rank).zip(&problems).collect();
    if !names_all {
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.truncate(NAMED);
    }
    let headline = match problems.len() - ranked.len() {
        0 => headline.to_owned(),
        _ => format!("{headline}; {NAMED} of {} causes follow", problems.len()),
    };
    let mut note = Finding::new(Severity::Note, reason.as_str(), &headline, "");
    for (_, Problem { place, message, .. }) in ranked {
        let _ = write!(note.message, ". {}: {message}", place.file_and_line());
        note.parts.push(Part::at(place, &message.to_string(), ""));
    }
    note
}

/// Turns a note into an entry at the position of its first cause, because every entry of `check` needs a file.
pub fn at_first_cause(note: Finding) -> Entry {
    let first = note.related().first();
    let file = first.and_then(|part| part.file.as_deref()).unwrap_or_default().to_owned();
    let line = first.and_then(|part| part.line).unwrap_or(1);
    Entry { file, document: 1, line, findings: vec![note], ..Entry::default() }
}

/// A note for each exclude pattern that matches nothing in any folder, given the unused patterns of each.
pub fn unused_excludes<'a>(mut folders: impl Iterator<Item = &'a [String]>, config: &Config) -> Vec<Entry> {
    let mut unused = folders.next().unwrap_or_default().to_vec();
    folders.for_each(|also_unused| unused.retain(|pattern| also_unused.contains(pattern)));
    let note = |pattern: &String| match config.exclude.iter().find(|entry| entry.text == *pattern) {
        Some(entry) => config.is_whole.then(|| unused_setting("exclude", pattern, Some(&entry.place))),
        None => Some(unused_setting("--exclude", pattern, None)),
    };
    unused.iter().filter_map(note).collect()
}

/// The note about an entry of `.covenant.yaml`, or a flag, that matches nothing.
pub fn unused_setting(setting: &str, pattern: &str, place: Option<&Place>) -> Entry {
    let summary = format!("{setting} {} matches nothing", quote_bounded(pattern));
    let note =
        Finding::new(Severity::Note, ScanReason::UnusedSetting.as_str(), &summary, "correct or remove it");
    Entry { findings: vec![note], ..place.map(Entry::at).unwrap_or_default() }
}
