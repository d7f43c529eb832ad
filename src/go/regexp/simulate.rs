//! Matches a compiled pattern against a value by NFA simulation. All alternatives advance together, one code point at a
//! time, without backtracking. So the time is at most instructions × code points, for any pattern.

use super::compile::{Address, Instruction};
use super::syntax::Look;
use super::{Program, StepsExceeded, decode};
use crate::go::unicode;

/// Whether the program matches anywhere in `value`. Decrements `steps` for each executed instruction, and fails if none
/// remain.
pub(super) fn is_match(program: &Program, value: &[u8], steps: &mut u64) -> Result<bool, StepsExceeded> {
    // `entered[i]` is the position in `value` at which instruction `i` last ran. It is used to run each instruction at most
    // once per position.
    let mut entered = vec![usize::MAX; program.instructions.len()];
    // `waiting` has the instructions to run at the current position, and `following` those for the next position.
    let mut waiting = Vec::new();
    let mut following = Vec::new();
    let mut previous = None;

    for (position, current) in decode::code_points(value).map(Some).chain([None]).enumerate() {
        if position == 0 || !program.anchored {
            waiting.push(program.start);
        } else if waiting.is_empty() {
            break;
        }

        while let Some(address) = waiting.pop() {
            let index = address as usize;
            let Some(last) = entered.get_mut(index).filter(|last| **last != position) else { continue };
            *last = position;
            *steps = steps.checked_sub(1).ok_or(StepsExceeded)?;

            let Some(instruction) = program.instructions.get(index) else { continue };
            match *instruction {
                Instruction::Match => return Ok(true),
                Instruction::CodePoint { code_point, next } if current == Some(code_point) => {
                    following.push(next);
                }
                Instruction::Class { class, next } => {
                    let class = program.classes.get(class as usize);
                    if class.zip(current).is_some_and(|(class, point)| unicode::contains(class, point)) {
                        following.push(next);
                    }
                }
                Instruction::Look { look, next } if holds(look, previous, current) => waiting.push(next),
                Instruction::Split { first, second } => waiting.extend([second, first]),
                Instruction::CodePoint { .. } | Instruction::Look { .. } => {}
            }
        }

        std::mem::swap(&mut waiting, &mut following);
        previous = current;
    }
    Ok(false)
}

/// Whether every path through the program begins with `\A` or an equivalent `^`, so that a match can only start at position
/// 0.
pub(super) fn is_anchored(instructions: &[Instruction], start: Address) -> bool {
    let mut seen = vec![false; instructions.len()];
    let mut waiting = vec![start];
    while let Some(address) = waiting.pop() {
        let index = address as usize;
        let (Some(seen), Some(instruction)) = (seen.get_mut(index), instructions.get(index)) else {
            continue;
        };
        if std::mem::replace(seen, true) {
            continue;
        }

        match *instruction {
            Instruction::Look { look: Look::TextStart, .. } => {}
            Instruction::Look { next, .. } => waiting.push(next),
            Instruction::Split { first, second } => waiting.extend([first, second]),
            Instruction::Match | Instruction::CodePoint { .. } | Instruction::Class { .. } => return false,
        }
    }
    true
}

/// Evaluates an assertion such as `\b` between the code points `previous` and `current`. `None` is the start or the end of
/// the value.
fn holds(look: Look, previous: Option<u32>, current: Option<u32>) -> bool {
    const NEWLINE: u32 = 0x0A;
    match look {
        Look::TextStart => previous.is_none(),
        Look::TextEnd => current.is_none(),
        Look::LineStart => previous.is_none_or(|point| point == NEWLINE),
        Look::LineEnd => current.is_none_or(|point| point == NEWLINE),
        Look::WordBoundary => is_word(previous) != is_word(current),
        Look::NotWordBoundary => is_word(previous) == is_word(current),
    }
}

/// Whether `code_point` is a word character for `\b`. As in Go, only ASCII letters, digits and `_` count, even under `(?i)`.
fn is_word(code_point: Option<u32>) -> bool {
    code_point
        .and_then(|point| u8::try_from(point).ok())
        .is_some_and(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}
