//! The syntax tree of a pattern. Each node knows its size, so the limits are checked before anything is compiled.

/// An assertion about a position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Look {
    /// `\A`, and `^` without `m`.
    TextStart,
    /// `\z`, and `$` without `m`.
    TextEnd,
    /// `^` with `m`.
    LineStart,
    /// `$` with `m`.
    LineEnd,
    /// `\b`, of ASCII words.
    WordBoundary,
    /// `\B`, of ASCII words.
    NotWordBoundary,
}

/// What a node is.
#[derive(Debug)]
pub(super) enum Kind {
    /// Matches one code point.
    CodePoint(u32),
    /// Matches one code point of the set with this index.
    Set(u32),
    /// Holds at some positions.
    Look(Look),
    /// `{min,max}`, or `{min,}` without a maximum. `*`, `+` and `?` are short forms of it.
    Repeat { of: Box<Node>, min: u32, max: Option<u32> },
    /// One after the other.
    Concat(Vec<Node>),
    /// Any one of them; never empty.
    Alternate(Vec<Node>),
}

/// A node with what is known of everything below it.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) kind: Kind,
    /// The instructions that it compiles to.
    pub(super) instructions: u64,
    /// Levels of nesting, itself included.
    pub(super) height: u32,
    /// The largest product of nested repeat counts in this subtree. The parser limits it, which keeps
    /// `instructions` from overflowing.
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
        let (mut instructions, mut height, mut copies) = (0, 1, 1);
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
