//! Merges, case-folds and negates character classes. A class is a list of code point ranges.
//!
//! A class may include the UTF-16 surrogates (U+D800 to U+DFFF), because Go allows them in a pattern. Surrogates never
//! match, because decoding UTF-8 never produces one.

use std::sync::OnceLock;

use regex_syntax::hir::{ClassUnicode, ClassUnicodeRange};

use crate::go::unicode::{self, Ranges};

/// The greatest code point.
pub(super) const MAX_CODE_POINT: u32 = 0x0010_FFFF;

/// Every code point.
pub(super) const ANY: &[(u32, u32)] = &[(0, MAX_CODE_POINT)];

/// Every code point but the line feed.
pub(super) const ANY_BUT_NEWLINE: &[(u32, u32)] = &[(0, 0x09), (0x0B, MAX_CODE_POINT)];

/// Returns the ranges of `\d`, `\s` or `\w`. As in Go, these are ASCII only, and `\s` excludes the vertical tab.
pub(super) fn perl(letter: char) -> Option<&'static [(u32, u32)]> {
    match letter {
        'd' => posix("digit"),
        's' => Some(&[(0x09, 0x0A), (0x0C, 0x0D), (0x20, 0x20)]),
        'w' => posix("word"),
        _ => None,
    }
}

/// Returns the ranges of the POSIX class `[:name:]`, or `None` for an unknown name.
pub(super) fn posix(name: &str) -> Option<&'static [(u32, u32)]> {
    Some(match name {
        "alnum" => &[(0x30, 0x39), (0x41, 0x5A), (0x61, 0x7A)],
        "alpha" => &[(0x41, 0x5A), (0x61, 0x7A)],
        "ascii" => &[(0x00, 0x7F)],
        "blank" => &[(0x09, 0x09), (0x20, 0x20)],
        "cntrl" => &[(0x00, 0x1F), (0x7F, 0x7F)],
        "digit" => &[(0x30, 0x39)],
        "graph" => &[(0x21, 0x7E)],
        "lower" => &[(0x61, 0x7A)],
        "print" => &[(0x20, 0x7E)],
        "punct" => &[(0x21, 0x2F), (0x3A, 0x40), (0x5B, 0x60), (0x7B, 0x7E)],
        "space" => &[(0x09, 0x0D), (0x20, 0x20)],
        "upper" => &[(0x41, 0x5A)],
        "word" => &[(0x30, 0x39), (0x41, 0x5A), (0x5F, 0x5F), (0x61, 0x7A)],
        "xdigit" => &[(0x30, 0x39), (0x41, 0x46), (0x61, 0x66)],
        _ => return None,
    })
}

/// Sorts `ranges`, and merges those that overlap or are adjacent.
pub(super) fn normalized(mut ranges: Ranges) -> Ranges {
    // Use the stable sort on purpose: the input is usually a few sorted runs, which it merges in linear time.
    #[allow(clippy::stable_sort_primitive)]
    ranges.sort();
    ranges.dedup_by(|(low, high), (_, last)| {
        let touches = *low <= last.saturating_add(1);
        if touches {
            *last = (*last).max(*high);
        }
        touches
    });
    ranges
}

/// Returns the complement of `ranges`, which must be sorted and merged.
pub(super) fn negated(ranges: &[(u32, u32)]) -> Ranges {
    let mut gaps = Ranges::with_capacity(ranges.len() + 1);
    let mut next = 0;
    for &(low, high) in ranges {
        if let Some(before) = low.checked_sub(1).filter(|&before| next <= before) {
            gaps.push((next, before));
        }
        next = high + 1;
    }
    if next <= MAX_CODE_POINT {
        gaps.push((next, MAX_CODE_POINT));
    }
    gaps
}

/// Adds all case variants of the code points in `ranges` (Unicode simple case folding). `ranges` must be sorted and merged.
pub(super) fn folded(ranges: &[(u32, u32)]) -> Ranges {
    let pairs = case_pairs();
    let mut added = Ranges::new();
    for &(low, high) in ranges {
        let start = pairs.partition_point(|&(point, _)| point < low);
        let inside = pairs.iter().skip(start).take_while(|&&(point, _)| point <= high);
        let outside = inside.filter(|(_, other)| !(low..=high).contains(other));
        added.extend(outside.map(|&(_, other)| (other, other)));
    }
    if added.is_empty() {
        return ranges.to_vec();
    }
    added.extend_from_slice(ranges);
    normalized(added)
}

/// All pairs of code points that differ only in case, sorted. There are about 3,000.
fn case_pairs() -> &'static [(u32, u32)] {
    static PAIRS: OnceLock<Ranges> = OnceLock::new();
    PAIRS.get_or_init(|| {
        let mut pairs = Ranges::new();
        let cased = unicode::ranges_of(CASED);
        for point in cased.into_iter().flat_map(|(low, high)| low..=high) {
            let Some(character) = char::from_u32(point) else {
                continue;
            };
            let mut orbit = ClassUnicode::new([ClassUnicodeRange::new(character, character)]);
            // The error can be ignored. It occurs only if `regex-syntax` is built without its case tables, and the tests of
            // case folding would catch such a build.
            let _ = orbit.try_case_fold_simple();
            let members = orbit.iter().flat_map(|range| u32::from(range.start())..=u32::from(range.end()));
            pairs.extend(members.filter(|&member| member != point).map(|member| (point, member)));
        }
        pairs
    })
}

/// A character class with every code point that has an upper-case or lower-case variant. The class also includes a few code
/// points without such a variant.
const CASED: &str = r"[\p{Changes_When_Casemapped}\p{Changes_When_Casefolded}]";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joins_overlapping_and_touching_ranges() {
        assert_eq!(normalized(vec![(9, 9), (1, 3), (4, 5), (2, 2), (7, 7)]), [(1, 5), (7, 7), (9, 9)]);
        assert_eq!(normalized(vec![(0, MAX_CODE_POINT), (5, 6)]), ANY);
        assert_eq!(normalized(vec![]), []);
    }

    #[test]
    fn negation_includes_the_first_and_last_code_point() {
        assert_eq!(negated(&[]), ANY);
        assert_eq!(negated(ANY), []);
        assert_eq!(negated(&[(0x0A, 0x0A)]), ANY_BUT_NEWLINE);
        assert_eq!(negated(&[(0, 4), (8, MAX_CODE_POINT)]), [(5, 7)]);
    }

    #[test]
    fn folding_adds_all_case_variants_and_keeps_surrogates() {
        assert_eq!(folded(&[(0x6B, 0x6B)]), [(0x4B, 0x4B), (0x6B, 0x6B), (0x212A, 0x212A)]);
        assert_eq!(folded(&[(0x3C2, 0x3C2)]), [(0x3A3, 0x3A3), (0x3C2, 0x3C3)]);
        assert_eq!(folded(&[(0x130, 0x131)]), [(0x130, 0x131)]);
        assert_eq!(folded(&[(0xD800, 0xDFFF)]), [(0xD800, 0xDFFF)]);
        assert_eq!(folded(&[(0xD7FF, 0xE000)]), [(0xD7FF, 0xE000)]);
    }

    #[test]
    fn cased_class_contains_every_code_point_that_folds() {
        let mut others = regex_syntax::parse(CASED).map(|hir| match hir.into_kind() {
            regex_syntax::hir::HirKind::Class(regex_syntax::hir::Class::Unicode(set)) => set,
            _ => ClassUnicode::empty(),
        });
        let others = others.as_mut().unwrap();
        others.negate();
        let before = others.clone();
        others.case_fold_simple();
        assert_eq!(*others, before);
        assert!((2_800..3_200).contains(&case_pairs().len()), "{}", case_pairs().len());
    }

    #[test]
    fn folding_matches_regex_syntax() {
        for ranges in [
            &[(0x41, 0x5A)][..],
            &[(0, 0xFFFF)],
            &[(0x61, 0x1E900)],
            &[(0x370, 0x3FF), (0x1F00, 0x1FFF)],
            &[(0x100, 0x100), (0x103, 0x17E), (0x13A0, 0x13A3), (0x10400, 0x10410)],
        ] {
            let scalar = |point| char::from_u32(point).unwrap();
            let mut set = ClassUnicode::new(
                ranges.iter().map(|&(low, high)| ClassUnicodeRange::new(scalar(low), scalar(high))),
            );
            set.case_fold_simple();
            let expected: Ranges =
                set.iter().map(|range| (range.start().into(), range.end().into())).collect();

            // `ClassUnicode` skips the surrogates, so add them back.
            assert_eq!(
                folded(ranges),
                normalized(expected.into_iter().chain(surrogates_of(ranges)).collect())
            );
        }
    }

    fn surrogates_of(ranges: &[(u32, u32)]) -> Ranges {
        let inside = |&(low, high): &(u32, u32)| low < 0xD800 && high > 0xDFFF;
        ranges.iter().filter(|range| inside(range)).map(|_| (0xD800, 0xDFFF)).collect()
    }

    #[test]
    fn contains_handles_ascii_and_non_ascii() {
        let class = [(0x30, 0x39), (0x7F, 0x80), (0x100, MAX_CODE_POINT)];
        for point in [0x30, 0x39, 0x7F, 0x80, 0x100, MAX_CODE_POINT] {
            assert!(unicode::contains(&class, point), "{point:x}");
        }
        for point in [0, 0x2F, 0x3A, 0x7E, 0x81, 0xFF] {
            assert!(!unicode::contains(&class, point), "{point:x}");
        }
    }
}
