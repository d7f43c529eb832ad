//! Compiles a pattern's syntax tree to NFA instructions, and expands counted repetitions such as `x{3}`.
//!
//! The tree is compiled from the end of the pattern to its start, so the address of the next instruction is always known.
//! The parser's nesting limit bounds the recursion.

use super::set::Set;
use super::syntax::{Kind, Look, Node};

/// The index of an instruction in its program.
pub(super) type Address = u32;

/// A character class, as sorted ranges of code points.
pub(super) type Class = Box<[(u32, u32)]>;

/// One instruction of a program.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Instruction {
    /// The pattern has matched.
    Match,
    /// Consumes the next code point of the value if it equals `code_point`.
    CodePoint { code_point: u32, next: Address },
    /// Consumes the next code point of the value if it is in the class with the index `class`.
    Class { class: u32, next: Address },
    /// Continues at `next` if the zero-width assertion, such as `^` or `\b`, holds at the current position.
    Look { look: Look, next: Address },
    /// Continues at both addresses.
    Split { first: Address, second: Address },
}

/// Compiles a syntax tree, and returns the instructions and the start address. The caller must have checked the size limit.
pub(super) fn compile(root: &Node) -> (Vec<Instruction>, Address) {
    let mut code = vec![Instruction::Match];
    let start = node(&mut code, root, 0);
    (code, start)
}

/// Expands each parsed character set to a class: a list of code point ranges.
///
/// Equal classes are stored only once, because a class can take kilobytes. Each later duplicate gets an empty entry, and the
/// instructions in `code` are updated to use the first copy.
pub(super) fn classes(sets: &[Set], code: &mut [Instruction]) -> Vec<Class> {
    let mut classes: Vec<Class> = Vec::new();
    let mut firsts = Vec::new();
    for ranges in sets.iter().map(Set::ranges) {
        let first = (0..).zip(&classes).find(|(_, class)| ***class == *ranges).map(|(index, _)| index);
        classes.push(if first.is_some() { Class::default() } else { ranges.into() });
        firsts.push(first);
    }

    for instruction in code {
        if let Instruction::Class { class, .. } = instruction
            && let Some(Some(first)) = firsts.get(*class as usize)
        {
            *class = *first;
        }
    }
    classes
}

/// Compiles the syntax node `this`, and returns the address of its first instruction. `next` is the address of the
/// instruction to run after the node has matched.
fn node(code: &mut Vec<Instruction>, this: &Node, mut next: Address) -> Address {
    if this.instructions == 0 {
        return next;
    }

    match &this.kind {
        &Kind::CodePoint(code_point) => emit(code, Instruction::CodePoint { code_point, next }),
        &Kind::Set(class) => emit(code, Instruction::Class { class, next }),
        &Kind::Look(look) => emit(code, Instruction::Look { look, next }),
        Kind::Repeat { of, min, max } => repeat(code, of, *min, *max, next),
        Kind::Concat(parts) => {
            for part in parts.iter().rev() {
                next = node(code, part, next);
            }
            next
        }
        Kind::Alternate(branches) => {
            let Some((last, others)) = branches.split_last() else { return next };
            let mut entry = node(code, last, next);
            for branch in others {
                let first = node(code, branch, next);
                entry = emit(code, Instruction::Split { first, second: entry });
            }
            entry
        }
    }
}

/// Compiles a repetition by expanding it: `x{2,}` becomes `xx+`, and `x{2,4}` becomes `xx(x(x)?)?`.
fn repeat(code: &mut Vec<Instruction>, of: &Node, mut min: u32, max: Option<u32>, exit: Address) -> Address {
    let mut entry = exit;
    if let Some(max) = max {
        for _ in min..max {
            let first = node(code, of, entry);
            entry = emit(code, Instruction::Split { first, second: exit });
        }
    } else {
        // The repetition has no maximum, so compile a loop. A `Split` instruction either enters the loop's body or exits.
        // The body is not compiled yet, so `first: 0` is a placeholder for its address.
        let split = emit(code, Instruction::Split { first: 0, second: exit });
        let body = node(code, of, split);
        if let Some(Instruction::Split { first, .. }) = code.get_mut(split as usize) {
            *first = body;
        }
        entry = if min == 0 { split } else { body };
        min = min.saturating_sub(1);
    }

    for _ in 0..min {
        entry = node(code, of, entry);
    }
    entry
}

fn emit(code: &mut Vec<Instruction>, instruction: Instruction) -> Address {
    // The conversion cannot fail: the instruction limit is far below `Address::MAX`.
    let address = Address::try_from(code.len()).unwrap_or(Address::MAX);
    code.push(instruction);
    address
}
