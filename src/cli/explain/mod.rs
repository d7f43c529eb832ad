//! `covenant explain`: prints the documentation of a CRD field, or of a term in Covenant's output.
//!
//! A term, called a *word* in the code, is for example a condition's reason or a rule identifier. Terms are described by
//! their doc comments, and fields by the CRD schemas.

mod field;
mod glossary;

use std::fmt::Write as _;

pub use self::glossary::GLOSSARY;
use super::exit::Failure;
use super::kinds::{kind, short_names};
use super::layout::{Style, paragraphs, remedy};
use super::words::{self, Word};
use crate::api::Kind;
use crate::rules::suggestion::{misplaced_field, nearest};

/// Explains a term or field. Without a topic, lists all terms.
pub fn explain(topic: Option<&str>) -> Result<String, Failure> {
    let Some(topic) = topic else { return Ok(listed()) };
    // Accept a finding's name as it is printed, in brackets.
    let topic = topic.trim();
    let topic = topic.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(topic);
    let (first, path) = topic.split_once('.').map_or((topic, None), |(first, path)| (first, Some(path)));
    if let Ok(kind) = kind(first) {
        return field::explain(kind, path.unwrap_or_default());
    }
    let known = words::all();
    let meant: Vec<&Word> = known.iter().filter(|word| word.word.eq_ignore_ascii_case(topic)).collect();
    let mut texts: Vec<String> = meant.into_iter().map(entry_text).collect();
    if let Some((word, meaning)) = glossary::find(topic) {
        texts.push(format!("{word}  (glossary)\n\n{}", paragraphs(meaning, 4, Style::of_output().width)));
    }
    if texts.is_empty() {
        return Err(unknown(topic, &known));
    }
    Ok(texts.join("\n"))
}

fn entry_text(word: &Word) -> String {
    let style = Style::of_output();
    let width = style.width;
    let step = if word.next_step.is_empty() { String::new() } else { remedy(word.next_step, 4, width) };
    let title = style.line(&format!("{}  ({})", word.word, word.of));
    format!("{title}\n{}{step}", paragraphs(&word.meaning, 4, width))
}

fn unknown(topic: &str, known: &[Word]) -> Failure {
    if let Some(remedy) = misplaced_field(topic) {
        return Failure::new(format!("{topic} is a field"), remedy);
    }
    let names = || known.iter().map(|word| word.word.as_str()).chain(GLOSSARY.map(|(word, _)| word));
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
    let glossary = GLOSSARY.map(|(word, _)| word).join(", ");
    let _ = write!(text, "\nGLOSSARY\n{}", paragraphs(&glossary, 4, Style::of_output().width));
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
            text += &paragraphs(&format!("{of}:"), 2, Style::of_output().width);
            text += &paragraphs(&names.join(", "), 4, Style::of_output().width);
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
    fn glossary_words_are_found_in_any_spelling() {
        for (topic, word) in [("Twin", "twin"), ("reopen", "re-open"), ("hand-back", "hand back")] {
            assert!(explain(Some(topic)).unwrap().contains(&format!("{word}  (glossary)")), "{topic}");
        }
        assert_eq!(explain(Some("[KeyNotMade]")), explain(Some("KeyNotMade")));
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
            ("tenant.spec.reclaimPolicy", "spec.reclaimPolicy of the PostgreSQLDatabase"),
            ("secretcontrat", "SecretContract"),
            ("nonsense-beyond-repair", "covenant explain lists them"),
        ] {
            let error = explain(Some(topic)).unwrap_err().to_string();
            assert!(error.contains(proposal) && error.lines().count() == 1, "{error}");
        }
        assert!(explain(Some(ContractReason::Pending.as_str())).unwrap().starts_with("Pending  (reason of"));
    }
}
