//! Compiles a syntax tree to instructions, expanding counted repetitions. It works backwards, so that each
//! piece knows its successor. The parser's nesting limit bounds the recursion.

use super::set::Set;
use super::syntax::{Kind, Look, Node};

/// Refers to an instruction.
pub(super) type Address = u32;

/// The code points of a set, as sorted ranges.
pub(super) type Class = Box<[(u32, u32)]>;

/// One instruction of a program.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Instruction {
    /// The pattern has matched.
    Match,
    /// Reads exactly this code point.
    CodePoint { code_point: u32, next: Address },
    /// Reads one code point of a class.
    Class { class: u32, next: Address },
    /// Continues if the assertion holds.
    Look { look: Look, next: Address },
    /// Continues at both addresses.
    Split { first: Address, second: Address },
}

/// The instructions of a tree whose size was checked, and the first one to run.
pub(super) fn compile(root: &Node) -> (Vec<Instruction>, Address) {
    let mut code = vec![Instruction::Match];
    let start = node(&mut code, root, 0);
    (code, start)
}

/// Builds the classes of the sets. A class can take kilobytes, so duplicates stay empty and `code` is
/// redirected to the first.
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

/// Compiles a node that continues at `next`, and returns its entry address.
fn node(code: &mut Vec<Instruction>, this: &Node, mut next: Address) -> Address {
    match &this.kind {
        _ if this.instructions == 0 => next,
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

/// Writes the repetition out: x{2,} as xx+, x{2,4} as xx(x(x)?)?.
fn repeat(code: &mut Vec<Instruction>, of: &Node, mut min: u32, max: Option<u32>, exit: Address) -> Address {
    let mut entry = exit;
    if let Some(max) = max {
        for _ in min..max {
            let first = node(code, of, entry);
            entry = emit(code, Instruction::Split { first, second: exit });
        }
    } else {
        // The split enters or leaves the loop. Its first target is patched once the body is compiled.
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
    // The size of a program is limited far below the range of an address.
    let address = Address::try_from(code.len()).unwrap_or(Address::MAX);
    code.push(instruction);
    address
}
