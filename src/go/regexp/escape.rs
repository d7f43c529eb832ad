//! Parses backslash escapes for a code point or a class, inside and outside brackets.

use super::class;
use super::cursor::Cursor;
use super::error::{PatternCode, PatternError};
use super::property;
use super::set::Named;

/// Parses `\d`, `\s`, `\w`, `\pN`, `\p{Name}` or their negations. Otherwise consumes nothing and returns
/// `None`.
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
    // `fold` is false here, because `property::find` has already applied case folding.
    Ok(Some(Named { table, fold: false, negate }))
}

/// Parses an escape for one code point, starting at the backslash.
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
        '\0'..='\x7f' if !letter.is_ascii_alphanumeric() => Some(u32::from(letter)),
        _ => None,
    };
    value.ok_or_else(|| PatternError::new(PatternCode::InvalidEscape, cursor.since(start)))
}

/// Parses the rest of an octal escape such as `\0`, `\12` or `\123`. Returns `None` for `\1` to `\7` alone: those would be
/// back-references, which Go does not support.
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

/// Parses a hex escape such as `\x4F` or `\x{4F}`, starting after the `\x`. An invalid digit is consumed too, so that the
/// error message quotes that digit, as Go's does.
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
                if next > class::MAX_CODE_POINT {
                    return None;
                }
                value = Some(next);
            }
        }
    }
}
