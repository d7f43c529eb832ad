//! The syntax tree of a pattern. Each node knows its size, so the limits are checked before anything is compiled.

/// A zero-width assertion, such as `^` or `\b`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Look {
    /// `\A`, or `^` outside multi-line mode.
    TextStart,
    /// `\z`, or `$` outside multi-line mode.
    TextEnd,
    /// `^` in multi-line mode, `(?m)`.
    LineStart,
    /// `$` in multi-line mode, `(?m)`.
    LineEnd,
    /// `\b`. Only ASCII letters, digits and `_` count as word characters.
    WordBoundary,
    /// `\B`, the opposite of `\b`.
    NotWordBoundary,
}

/// The type of a syntax tree node, with its operands.
#[derive(Debug)]
pub(super) enum Kind {
    /// Matches one code point.
    CodePoint(u32),
    /// Matches one code point from a character set. The number is an index into the parser's list of sets.
    Set(u32),
    /// Matches the empty string where the assertion holds.
    Look(Look),
    /// Repeats the node `of` from `min` to `max` times, or without limit if `max` is `None`. Also represents `*`, `+` and
    /// `?`.
    Repeat { of: Box<Node>, min: u32, max: Option<u32> },
    /// Matches the child nodes in sequence.
    Concat(Vec<Node>),
    /// Matches any one of the child nodes, as in `a|b`. The list is never empty.
    Alternate(Vec<Node>),
}

/// A node of the syntax tree, with the size of its subtree.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) kind: Kind,
    /// The number of instructions that this subtree compiles to.
    pub(super) instructions: u64,
    /// The height of this subtree. A leaf has height 1.
    pub(super) height: u32,
    /// The largest product of nested repeat counts in this subtree. For `(a{2}){3}`, it is 6. The parser limits this number,
    /// so that `instructions` cannot overflow.
    pub(super) copies: u32,
}

impl Node {
    pub(super) fn new(kind: Kind) -> Self {
        let children = match &kind {
            Kind::CodePoint(_) | Kind::Set(_) | Kind::Look(_) => {
                return Self { kind, instructions: 1, height: 1, copies: 1 };
            }
            Kind::Repeat { of, .. } => std::slice::from_ref(&**of),
            Kind::Concat(of) | Kind::Alternate(of) => of,
        };

        let mut instructions = 0;
        let mut height = 1;
        let mut copies = 1;
        for child in children {
            instructions += child.instructions;
            height = height.max(child.height + 1);
            copies = copies.max(child.copies);
        }

        if let Kind::Repeat { min, max, .. } = kind {
            let times = max.unwrap_or(min.max(1));
            let splits = match max {
                None => 1,
                // Repeating an empty node needs no instructions.
                Some(_) if instructions == 0 => 0,
                Some(max) => max - min,
            };
            instructions = instructions * u64::from(times) + u64::from(splits);
            copies *= times;
        } else if let Kind::Alternate(of) = &kind {
            instructions += of.len() as u64 - 1;
        }
        Self { kind, instructions, height, copies }
    }
}
