//! Pattern errors, with the messages of Go's `regexp/syntax`.

use std::fmt;

use super::{MAX_INSTRUCTIONS, MAX_PATTERN_BYTES};

/// Why a pattern does not compile.
///
/// `Display` prints Go's message: ``error parsing regexp: CODE: `EXPRESSION` ``. Line breaks in the expression are not
/// escaped. [`PatternCode::TooLarge`] and [`PatternCode::TooLong`] have different messages, because these limits are
/// Covenant's, not Go's.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PatternError {
    code: PatternCode,
    expression: String,
}

/// The kinds of pattern error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PatternCode {
    /// An escape that Go does not know, such as `\h` or `\1`.
    InvalidEscape,
    /// A reversed range such as `[b-a]`, or an unknown name in `[:name:]` or `\p{Name}`.
    InvalidClassRange,
    /// A character class that is not closed.
    MissingBracket,
    /// A group that is not closed.
    MissingParenthesis,
    /// A `)` without a matching `(`.
    UnexpectedParenthesis,
    /// A repetition operator with nothing to repeat, as in `*a`.
    MissingRepeatArgument,
    /// Two repetition operators in a row, as in `a**`.
    NestedRepeat,
    /// A repeat count above 1,000, nested counts whose product is above 1,000, or reversed bounds as in `x{2,1}`.
    InvalidRepeatCount,
    /// A group name that is empty, lacks its closing `>`, or has characters other than letters, digits and `_`.
    InvalidNamedCapture,
    /// A `(?…` construct that Go does not have, such as look-around.
    UnsupportedPerlSyntax,
    /// A lone backslash at the end.
    TrailingBackslash,
    /// Expressions nested deeper than [`MAX_NESTING`](super::MAX_NESTING).
    NestsTooDeeply,
    /// The pattern compiles to more than [`MAX_INSTRUCTIONS`] instructions. This limit is Covenant's, not Go's.
    TooLarge,
    /// The pattern is longer than [`MAX_PATTERN_BYTES`] bytes. This limit is Covenant's, not Go's.
    TooLong,
}

impl PatternCode {
    /// The text that describes this kind of error in a message, in Go's wording.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::InvalidEscape => "invalid escape sequence",
            Self::InvalidClassRange => "invalid character class range",
            Self::MissingBracket => "missing closing ]",
            Self::MissingParenthesis => "missing closing )",
            Self::UnexpectedParenthesis => "unexpected )",
            Self::MissingRepeatArgument => "missing argument to repetition operator",
            Self::NestedRepeat => "invalid nested repetition operator",
            Self::InvalidRepeatCount => "invalid repeat count",
            Self::InvalidNamedCapture => "invalid named capture",
            Self::UnsupportedPerlSyntax => "invalid or unsupported Perl syntax",
            Self::TrailingBackslash => "trailing backslash at end of expression",
            Self::NestsTooDeeply => "expression nests too deeply",
            Self::TooLarge => "expression too large",
            Self::TooLong => "expression too long",
        }
    }
}

impl PatternError {
    pub(super) fn new(code: PatternCode, expression: &str) -> Self {
        Self { code, expression: expression.to_owned() }
    }

    /// The kind of error.
    pub fn code(&self) -> PatternCode {
        self.code
    }

    /// The invalid part of the pattern, as Go reports it. Empty for a trailing backslash.
    pub fn expression(&self) -> &str {
        &self.expression
    }
}

impl fmt::Display for PatternError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let code = self.code.as_str();
        match self.code {
            PatternCode::TooLarge => write!(
                formatter,
                "{code}: it expands to more than {MAX_INSTRUCTIONS} instructions; use smaller repeat counts"
            ),
            PatternCode::TooLong => {
                write!(formatter, "{code}: it may not be more than {MAX_PATTERN_BYTES} bytes")
            }
            _ => write!(formatter, "error parsing regexp: {code}: `{}`", self.expression),
        }
    }
}

impl std::error::Error for PatternError {}
