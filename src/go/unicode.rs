//! Sets of code points by Unicode property, from the tables of `regex-syntax`.

use regex_syntax::hir::{Class, HirKind};

/// A set of code points as sorted, disjoint, inclusive ranges.
pub(super) type Ranges = Vec<(u32, u32)>;

/// Returns the code points of `class`, a character class in the syntax of `regex-syntax`.
///
/// Returns the empty set if `class` is invalid. No error is needed, because all callers pass hard-coded classes that tests
/// cover.
pub(super) fn ranges_of(class: &str) -> Ranges {
    let Ok(hir) = regex_syntax::parse(class) else {
        return Ranges::new();
    };
    match hir.kind() {
        HirKind::Class(Class::Unicode(set)) => {
            set.iter().map(|range| (u32::from(range.start()), u32::from(range.end()))).collect()
        }
        // `regex-syntax` simplifies a class with a single code point to a literal.
        HirKind::Literal(literal) => std::str::from_utf8(&literal.0)
            .unwrap_or_default()
            .chars()
            .map(|character| (u32::from(character), u32::from(character)))
            .collect(),
        _ => Ranges::new(),
    }
}

/// Whether the sorted, disjoint `ranges` hold `code_point`.
pub(super) fn contains(ranges: &[(u32, u32)], code_point: u32) -> bool {
    let candidate = ranges.partition_point(|&(_, high)| high < code_point);
    ranges.get(candidate).is_some_and(|&(low, _)| low <= code_point)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_classes_of_many_one_and_no_code_points() {
        assert_eq!(ranges_of("[0-9A]"), vec![(0x30, 0x39), (0x41, 0x41)]);
        assert_eq!(ranges_of(r"\p{Zl}"), vec![(0x2028, 0x2028)]);
        assert_eq!(ranges_of("[^\\x00-\\x{10FFFF}]"), vec![]);
        assert_eq!(ranges_of(r"\p{NoSuchProperty}"), vec![]);
    }

    #[test]
    fn contains_includes_both_ends_of_a_range() {
        let ranges = [(5, 7), (9, 9)];
        let held: Vec<u32> = (0..12).filter(|&point| contains(&ranges, point)).collect();
        assert_eq!(held, [5, 6, 7, 9]);
    }
}
