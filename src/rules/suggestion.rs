//! Suggests the closest known word for a typo.

use strsim::osa_distance;

/// The largest edit distance that counts as a typo.
const FARTHEST: usize = 2;

/// Longer words are not compared: a field's name is never that long, and the comparison is quadratic.
const LONGEST: usize = 64;

/// The known word nearest to `word`, if one is at most two edits away (letter case counts as no edit).
pub fn nearest<'a>(word: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    if word.len() > LONGEST {
        return None;
    }
    known
        .map(|candidate| (osa_distance(&word.to_lowercase(), &candidate.to_lowercase()), candidate))
        .filter(|(distance, candidate)| *distance <= FARTHEST && *distance < candidate.len())
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_word_that_was_meant() {
        let known = ["minLength", "maxLength", "name"];
        assert_eq!(nearest("minLenght", known.into_iter()), Some("minLength"));
        assert_eq!(nearest("MaxLength", known.into_iter()), Some("maxLength"));
        assert_eq!(nearest("nmae", known.into_iter()), Some("name"));
        assert_eq!(nearest("pattern", known.into_iter()), None);
        assert_eq!(nearest(&"n".repeat(10_000), known.into_iter()), None);
    }
}
