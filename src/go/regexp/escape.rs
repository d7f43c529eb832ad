//! What begins with a backslash and stands for one code point or for a class, inside and outside of brackets.

use super::class;
use super::cursor::Cursor;
use super::error::{PatternCode, PatternError};
use super::property;
use super::set::Named;

/// Reads `\d`, `\s`, `\w`, `\pN`, `\p{Name}` or a negation of them; `None`, with nothing read, where none lies ahead.
pub(super) fn class(cursor: &mut Cursor<'_>, fold: bool) -> Result<Option<Named>, PatternError> {
    let start = cursor.position();
    let [b'\\', letter, ..] = *cursor.rest().as_bytes() else { return Ok(None) };
    let perl = class::perl(letter.to_ascii_lowercase().into());
    if perl.is_none() && !matches!(letter, b'p' | b'P') {
        return Ok(None);
    }
    cursor.take("\\");
    cursor.next();
    let mut negate = letter.is_ascii_uppercase();
    if let Some(table) = perl {
        return Ok(Some(Named { table, fold, negate }));
    }
    let name = if cursor.take("{") {
        cursor
            .take_until("}")
            .ok_or_else(|| PatternError::new(PatternCode::InvalidClassRange, cursor.from(start)))?
    } else {
        let name_start = cursor.position();
        cursor.next();
        cursor.since(name_start)
    };
    negate ^= name.starts_with('^');
    let table = property::find(name.strip_prefix('^').unwrap_or(name), fold)
        .ok_or_else(|| PatternError::new(PatternCode::InvalidClassRange, cursor.since(start)))?;
    // The table is a folded one already, where Go has one.
    Ok(Some(Named { table, fold: false, negate }))
}

/// Reads an escape that stands for one code point; the backslash lies ahead.
pub(super) fn code_point(cursor: &mut Cursor<'_>) -> Result<u32, PatternError> {
    let start = cursor.position();
    cursor.take("\\");
    let Some(letter) = cursor.next() else {
        return Err(PatternError::new(PatternCode::TrailingBackslash, ""));
    };
    let value = match letter {
        'a' => Some(0x07),
        'f' => Some(0x0C),
        'n' => Some(0x0A),
        'r' => Some(0x0D),
        't' => Some(0x09),
        'v' => Some(0x0B),
        'x' => hexadecimal(cursor),
        '0'..='7' => octal(cursor, letter),
        _ => Some(u32::from(letter)).filter(|_| letter.is_ascii() && !letter.is_ascii_alphanumeric()),
    };
    value.ok_or_else(|| PatternError::new(PatternCode::InvalidEscape, cursor.since(start)))
}

/// The rest of `\0`, `\12` or `\123`. A single digit other than zero would be a back-reference, which there is none of.
fn octal(cursor: &mut Cursor<'_>, first: char) -> Option<u32> {
    let mut value = first.to_digit(8)?;
    let mut digits = 1;
    while digits < 3
        && let Some(digit) = cursor.take_if(|byte| matches!(byte, b'0'..=b'7'))
    {
        value = value * 8 + u32::from(digit - b'0');
        digits += 1;
    }
    (digits > 1 || value == 0).then_some(value)
}

/// The rest of `\x4F` or `\x{…}`. What follows is read even where it is no digit: Go shows it in the error.
fn hexadecimal(cursor: &mut Cursor<'_>) -> Option<u32> {
    let first = cursor.next()?;
    if first != '{' {
        let second = cursor.next();
        return Some(first.to_digit(16)? * 16 + second?.to_digit(16)?);
    }
    let mut value = None;
    loop {
        match cursor.next()? {
            '}' => return value,
            character => {
                let digit = character.to_digit(16)?;
                let next = value.unwrap_or(0) * 16 + digit;
                value = Some(next).filter(|&next| next <= class::MAX_CODE_POINT);
                value?;
            }
        }
    }
}
