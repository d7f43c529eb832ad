//! `covenant explain`: prints the documentation of a CRD field, or of a term in Covenant's output.
//!
//! A term, called a *word* in the code, is for example a condition's reason or a rule identifier. Terms are described by
//! their doc comments, and fields by the CRD schemas.

mod field;

use std::fmt::Write as _;

use super::exit::Failure;
use super::kinds::{kind, short_names};
use super::layout::{Style, paragraphs, remedy};
use super::words::{self, Word};
use crate::api::Kind;
use crate::rules::suggestion::nearest;

/// Explains a term or field. Without a topic, lists all terms.
pub fn explain(topic: Option<&str>) -> Result<String, Failure> {
    let Some(topic) = topic else { return Ok(listed()) };
    let topic = topic.trim();
    let (first, path) = topic.split_once('.').map_or((topic, None), |(first, path)| (first, Some(path)));
    if let Ok(kind) = kind(first) {
        return field::explain(kind, path.unwrap_or_default());
    }
    let known = words::all();
    let meant: Vec<&Word> = known.iter().filter(|word| word.word.eq_ignore_ascii_case(topic)).collect();
    if meant.is_empty() {
        return Err(unknown(topic, &known));
    }
    let texts: Vec<String> = meant.into_iter().map(entry_text).collect();
    Ok(texts.join("\n"))
}

fn entry_text(word: &Word) -> String {
    let width = Style::of_output().width;
    let step = if word.next_step.is_empty() { String::new() } else { remedy(word.next_step, 4, width) };
    format!("{}  ({})\n\n{}{step}", word.word, word.of, paragraphs(&word.meaning, 4, width))
}

fn unknown(topic: &str, known: &[Word]) -> Failure {
    let names = || known.iter().map(|word| word.word.as_str());
    let end = format!("/{}", topic.to_ascii_lowercase());
    let near = names()
        .find(|name| name.ends_with(&end))
        .or_else(|| nearest(topic, names()))
        .or_else(|| nearest(topic, Kind::ALL.iter().map(|kind| kind.as_str())));
    let remedy = match near {
        Some(near) => format!("do you mean {near}?"),
        None => "give a term from the output, or KIND.field; covenant explain lists them".to_owned(),
    };
    Failure::new(format!("{topic:?} is not a Covenant term or kind"), remedy)
}

/// Lists every term, grouped by heading and category.
fn listed() -> String {
    let kinds = Kind::ALL.map(|kind| format!("{kind} ({})", short_names(kind).join(", "))).join(", ");
    let mut text = format!(
        "Explain any of these words (covenant explain KeysInvalid), or a field of a kind:\n    \
         covenant explain sctr.spec.rotation.maxAge\n\nKINDS\n{}",
        paragraphs(&kinds, 4, Style::of_output().width)
    );
    let words = words::all();
    for heading in words::HEADINGS {
        let _ = writeln!(text, "\n{heading}");
        let mut here: Vec<(&str, Vec<&str>)> = Vec::new();
        for word in words.iter().filter(|word| word.heading == heading) {
            match here.iter_mut().find(|(of, _)| *of == word.of) {
                Some((_, names)) => names.push(&word.word),
                None => here.push((&word.of, vec![&word.word])),
            }
        }
        for (of, names) in here {
            let _ = write!(text, "  {of}:\n{}", paragraphs(&names.join(", "), 4, Style::of_output().width));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::conditions::ContractReason;

    #[test]
    fn every_word_is_explained_with_its_own_text() {
        for word in words::all() {
            for spelling in [word.word.clone(), word.word.to_lowercase()] {
                let text = explain(Some(&spelling)).unwrap_or_else(|error| panic!("{error}"));
                let flat = text.split_whitespace().collect::<Vec<_>>().join(" ");
                assert!(flat.contains(&word.meaning) && flat.contains(&word.of), "{word:?}: {text}");
                assert!(text.lines().all(|line| line.chars().count() <= 100), "{text}");
            }
        }
    }

    #[test]
    fn the_list_has_every_word_and_fits_on_a_few_pages() {
        let list = explain(None).unwrap();
        let listed: Vec<&str> = list.split([' ', ',', '\n']).collect();
        assert!(words::all().iter().all(|word| listed.contains(&word.word.as_str())), "{list}");
        assert!(list.lines().count() < 120, "{list}");
    }

    #[test]
    fn no_term_has_the_name_of_a_kind() {
        for word in words::all() {
            assert!(kind(word.word.split('.').next().unwrap()).is_err(), "{word:?}");
        }
    }

    #[test]
    fn typos_get_a_suggestion() {
        for (topic, proposal) in [
            ("KeysInvald", "KeysInvalid"),
            ("env-name-grammar", "contract/env-name-grammar"),
            ("secretcontrat", "SecretContract"),
            ("nonsense-beyond-repair", "covenant explain lists them"),
        ] {
            let error = explain(Some(topic)).unwrap_err().to_string();
            assert!(error.contains(proposal) && error.lines().count() == 1, "{error}");
        }
        assert!(explain(Some(ContractReason::Pending.as_str())).unwrap().starts_with("Pending  (reason of"));
    }
}
