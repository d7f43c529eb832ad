//! A character set as written in a pattern, such as `\pL`, `[a-z\d]`, or `a` under `(?i)`.
//!
//! A set is expanded to code point ranges only when the pattern is compiled. Validation does not need the ranges, and
//! expansion is expensive: `\pL` alone has hundreds of them.

use super::class;
use crate::go::unicode::Ranges;

/// A predefined character class, such as `\D`, `[:alpha:]` or `\p{Greek}`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Named {
    /// The class's code point ranges, sorted and merged.
    pub(super) table: &'static [(u32, u32)],
    /// Whether to add the other case of each letter in `table` when the class is expanded. This happens before negation, so
    /// `(?i)[[:^lower:]]` matches neither `a` nor `A`.
    pub(super) fold: bool,
    pub(super) negate: bool,
}

/// A parsed character set that has not been expanded to code point ranges yet.
#[derive(Debug, Default)]
pub(super) struct Set {
    /// Whether case folding applies to `plain`.
    pub(super) fold: bool,
    /// Whether the whole set is negated, as in `[^…]`.
    pub(super) negate: bool,
    /// The literal characters and ranges, such as `a-z`, in the order of the pattern.
    pub(super) plain: Ranges,
    /// The predefined classes in the set, such as `\d`, without duplicates.
    pub(super) named: Vec<Named>,
}

impl From<Named> for Set {
    fn from(named: Named) -> Self {
        Self { named: vec![named], ..Self::default() }
    }
}

impl Named {
    fn ranges(self) -> Ranges {
        let ranges = if self.fold { class::folded(self.table) } else { self.table.to_vec() };
        if self.negate { class::negated(&ranges) } else { ranges }
    }

    /// Whether `self` and `other` are the same class. For speed, their tables are compared by address, not by content.
    fn is(self, other: Self) -> bool {
        std::ptr::eq(self.table, other.table) && (self.fold, self.negate) == (other.fold, other.negate)
    }
}

impl Set {
    /// Adds a named set, unless it is a duplicate.
    pub(super) fn add_named(&mut self, named: Named) {
        if !self.named.iter().any(|known| known.is(named)) {
            self.named.push(named);
        }
    }

    /// Expands the set to sorted, merged ranges.
    pub(super) fn ranges(&self) -> Ranges {
        let mut ranges: Ranges = self.named.iter().flat_map(|named| named.ranges()).collect();
        if self.fold {
            ranges.extend(class::folded(&class::normalized(self.plain.clone())));
        } else {
            ranges.extend(&self.plain);
        }
        let ranges = class::normalized(ranges);
        if self.negate { class::negated(&ranges) } else { ranges }
    }
}

#[cfg(test)]
mod tests {
    use super::super::cursor::Cursor;
    use super::super::{bracket, class};

    fn read(text: &str, fold: bool) -> super::Set {
        bracket::class(&mut Cursor::new(text), fold, text.rfind(":]")).unwrap()
    }

    #[test]
    fn repeated_named_set_is_stored_once() {
        let names = r"\PL\pL\d\D[:word:][:^word:]".repeat(100);
        let (once, often) = (read(r"[\PL\pL\d\D[:word:][:^word:]]", true), read(&format!("[{names}]"), true));
        assert_eq!((once.named.len(), often.named.len()), (6, 6));
        assert_eq!(often.ranges(), once.ranges());
    }

    #[test]
    fn everything_in_brackets_is_joined_then_negated() {
        assert_eq!(read("[c-ea-ceb]", false).ranges(), [(0x61, 0x65)]);
        assert_eq!(read("[k]", true).ranges(), [(0x4B, 0x4B), (0x6B, 0x6B), (0x212A, 0x212A)]);
        assert_eq!(read(r"[^\D5]", false).ranges(), [(0x30, 0x34), (0x36, 0x39)]);
        assert_eq!(read(r"[\d\D]", true).ranges(), class::ANY);
    }
}
