//! A character set as written in a pattern: `a` under `(?i)`, `\pL`, `[a-z\d]`. Parsing is linear in its
//! text. It is expanded to code points only during compilation, because validation does not need them and a
//! few letters can name hundreds of ranges.

use super::class;
use crate::go::unicode::Ranges;

/// A set that has a name, such as `\D`, `[:alpha:]` or `\p{Greek}`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Named {
    /// Sorted and joined.
    pub(super) table: &'static [(u32, u32)],
    /// Whether case folding must still be applied. It precedes negation, so `(?i)\W` lacks the Kelvin sign.
    pub(super) fold: bool,
    pub(super) negate: bool,
}

/// A set of code points as a pattern writes it.
#[derive(Debug, Default)]
pub(super) struct Set {
    /// Whether case folding applies to `plain`.
    pub(super) fold: bool,
    /// Whether the set is negated.
    pub(super) negate: bool,
    /// Characters and ranges, in pattern order.
    pub(super) plain: Ranges,
    /// The named sets, without duplicates.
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

    /// Compares tables by address, because comparing their contents would cost as much as adding them.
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
