//! What is said of workloads and their containers: names of objects, containers, keys, variables and volumes, and fixed
//! words. Names that no API server has judged are quoted and cut.

use std::collections::BTreeSet;

use super::Arrival;
use super::container::Ways;
use super::files::Miss;
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::api::secret_contract::effective::Consumption;
use crate::go::quote::quote_bounded;
use crate::rules::facts::PodTemplate;
use crate::rules::text::cut;

/// How many names a message lists before it counts the rest.
pub(super) const NAMES: usize = 5;
/// How many of each a condition's message lists before it counts the rest.
pub(super) const SENTENCES: usize = 3;

/// A workload has no container of the `name` that the contract lists; no name where it has none at all.
pub(super) fn no_container(name: &str, pod: &PodTemplate, with_init: bool) -> String {
    if name.is_empty() {
        return "has no containers in its pod template".to_owned();
    }
    let init = pod.init_containers.iter().filter(|_| with_init);
    let names: Vec<_> = pod.containers.iter().chain(init).map(|container| container.name.as_str()).collect();
    let quoted: Vec<String> = names.iter().take(NAMES).map(|name| quote_bounded(name)).collect();
    let names = match names.len().saturating_sub(NAMES) {
        0 if names.is_empty() => "none".to_owned(),
        0 => quoted.join(", "),
        more => format!("{} and {more} more", quoted.join(", ")),
    };
    format!("has no container {}: it has {names}", quote_bounded(name))
}

/// A required key reaches the container in no way that counts.
pub(super) fn missing(ways: &Ways<'_>) -> String {
    let fault = match (ways.consumption, ways.env_name.map(quote_bounded)) {
        (Consumption::Volume, _) => "is in no file that it mounts".to_owned(),
        (Consumption::EnvVars, Some(name)) => format!("does not reach environment variable {name}"),
        (Consumption::EnvVars, None) => "reaches no environment variable".to_owned(),
        (Consumption::Any | Consumption::Unknown(_), Some(name)) => {
            format!("reaches neither environment variable {name} nor a file")
        }
        (Consumption::Any | Consumption::Unknown(_), None) => {
            "reaches neither an environment variable nor a file".to_owned()
        }
    };
    near(ways).map_or_else(|| fault.clone(), |near| format!("{fault} ({near})"))
}

/// What comes near to a reference that counts.
fn near(ways: &Ways<'_>) -> Option<String> {
    let arrived = ways.variables.iter().find(|variable| variable.arrival >= Arrival::Optional);
    if let Some(variable) = arrived {
        let name = quote_bounded(&variable.name);
        return Some(if ways.consumption == Consumption::Volume {
            format!("it is in environment variable {name} only")
        } else {
            format!("it is in {name}")
        });
    }
    if ways.consumption == Consumption::EnvVars {
        return (ways.file.arrival > Arrival::Never).then(|| "it is in a mounted file only".to_owned());
    }
    let (miss, volume) = ways.file.miss?;
    let volume = format!("volume {}", quote_bounded(volume));
    Some(match miss {
        Miss::NotMounted => format!("{volume} is not mounted"),
        Miss::NotListed => format!("the items of {volume} leave it out"),
        Miss::OtherPart => format!("subPath shows another part of {volume}"),
        Miss::NotLiteral => format!("the subPathExpr for {volume} has variables"),
        Miss::Replaced => format!("something else in {volume} has its path"),
        Miss::Covered => format!("another mount lies over its file in {volume}"),
    })
}

/// Sentences of one sort.
pub(super) struct Group {
    /// What one of them is about, for the count of those that are not told.
    pub(super) noun: &'static str,
    /// The first of them, at least [`SENTENCES`] where there are so many.
    pub(super) first: Vec<String>,
    /// How many there are.
    pub(super) total: usize,
}

impl Group {
    /// Findings about containers, of which these are the first.
    pub(super) const fn of_findings(first: Vec<String>, total: usize) -> Self {
        Self { noun: "finding", first, total }
    }

    pub(super) fn of(noun: &'static str, sentences: BTreeSet<String>) -> Self {
        let total = sentences.len();
        Self { noun, first: sentences.into_iter().take(SENTENCES).collect(), total }
    }
}

/// The message of the condition where nothing is wrong but `total` findings, of which these are the first.
pub fn of_findings(first: Vec<String>, total: usize) -> String {
    joined(&[Group::of_findings(first, total)])
}

/// What stands before each note.
const NOTE: &str = "Note: ";

/// A note as the condition has it, after all else.
pub(in super::super) fn note(text: &str) -> String {
    format!("{NOTE}{text}.")
}

/// Whether the message of a condition has a note.
pub fn has_note(message: &str) -> bool {
    message.contains(NOTE)
}

/// One message of all groups: of each as many of the first sentences as fit, and the count of the rest. The very first
/// sentence is told in any case.
pub(super) fn joined(groups: &[Group]) -> String {
    // Room for the count of the rest.
    let room = MAX_MESSAGE_BYTES - 40;
    let mut message = String::new();
    for group in groups {
        let mut told = 0;
        for sentence in group.first.iter().take(SENTENCES) {
            if !message.is_empty() && message.len() + 1 + sentence.len() > room {
                break;
            }
            push(&mut message, &cut(sentence.clone(), room));
            told += 1;
        }
        let rest = group.total.saturating_sub(told);
        if rest > 0 {
            push(
                &mut message,
                &format!("And {rest} more {}{}.", group.noun, if rest == 1 { "" } else { "s" }),
            );
        }
    }
    message
}

fn push(message: &mut String, sentence: &str) {
    if !message.is_empty() {
        message.push(' ');
    }
    message.push_str(sentence);
}
