//! Parses character classes in brackets, such as `[^a-z\d]`.

use super::class;
use super::cursor::Cursor;
use super::error::{PatternCode, PatternError};
use super::escape;
use super::set::{Named, Set};

/// Parses a character class such as `[a-z]`. The cursor must be at the `[`.
///
/// `last_name_end` is the position of the last `:]` in the pattern. Beyond that position, the parser need not look for POSIX
/// classes such as `[:alpha:]`.
pub(super) fn class(
    cursor: &mut Cursor<'_>,
    fold: bool,
    last_name_end: Option<usize>,
) -> Result<Set, PatternError> {
    let start = cursor.position();
    cursor.take("[");
    let mut bracket = Set { fold, negate: cursor.take("^"), ..Set::default() };

    let mut first = true;
    while first || !cursor.take("]") {
        first = false;
        if let Some(named) = named_class(cursor, fold, last_name_end)? {
            bracket.add_named(named);
        } else if let Some(named) = escape::class(cursor, fold)? {
            bracket.add_named(named);
        } else {
            bracket.plain.push(range(cursor, start)?);
        }
    }
    Ok(bracket)
}

/// Parses a POSIX class: `[:name:]` or `[:^name:]`. Returns `None`, without moving the cursor, if the opening `[:` or the
/// closing `:]` is missing.
fn named_class(
    cursor: &mut Cursor<'_>,
    fold: bool,
    last_name_end: Option<usize>,
) -> Result<Option<Named>, PatternError> {
    let start = cursor.position();
    let mut ahead = *cursor;
    if !ahead.take("[:") || last_name_end < Some(ahead.position()) {
        return Ok(None);
    }
    let negate = ahead.take("^");
    let Some(name) = ahead.take_until(":]") else {
        return Ok(None);
    };
    let table = class::posix(name)
        .ok_or_else(|| PatternError::new(PatternCode::InvalidClassRange, ahead.since(start)))?;
    *cursor = ahead;
    Ok(Some(Named { table, fold, negate }))
}

/// Parses one character or a range. A `-` before `]` is a literal.
fn range(cursor: &mut Cursor<'_>, class_start: usize) -> Result<(u32, u32), PatternError> {
    let start = cursor.position();
    let low = character(cursor, class_start)?;
    let behind = cursor.rest().strip_prefix('-');
    if behind.is_none_or(|rest| rest.is_empty() || rest.starts_with(']')) {
        return Ok((low, low));
    }
    cursor.take("-");
    let high = character(cursor, class_start)?;
    if high < low {
        return Err(PatternError::new(PatternCode::InvalidClassRange, cursor.since(start)));
    }
    Ok((low, high))
}

fn character(cursor: &mut Cursor<'_>, class_start: usize) -> Result<u32, PatternError> {
    match cursor.peek() {
        None => Err(PatternError::new(PatternCode::MissingBracket, cursor.from(class_start))),
        Some('\\') => escape::code_point(cursor),
        Some(character) => {
            cursor.next();
            Ok(u32::from(character))
        }
    }
}
