//! A cursor that the parser uses to read a pattern. It has no knowledge of regex syntax.

/// A read position in a pattern, always on a character boundary.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cursor<'p> {
    pattern: &'p str,
    at: usize,
}

impl<'p> Cursor<'p> {
    /// Creates a cursor at the start of `pattern`.
    pub(super) fn new(pattern: &'p str) -> Self {
        Self { pattern, at: 0 }
    }

    pub(super) fn pattern(&self) -> &'p str {
        self.pattern
    }

    /// The cursor's byte offset in the pattern.
    pub(super) fn position(&self) -> usize {
        self.at
    }

    /// The part of the pattern that has not been consumed yet.
    pub(super) fn rest(&self) -> &'p str {
        self.pattern.get(self.at..).unwrap_or_default()
    }

    /// The text from the byte offset `start` up to the cursor.
    pub(super) fn since(&self, start: usize) -> &'p str {
        self.pattern.get(start..self.at).unwrap_or_default()
    }

    /// Everything from the byte position `start` to the end of the pattern.
    pub(super) fn from(&self, start: usize) -> &'p str {
        self.pattern.get(start..).unwrap_or_default()
    }

    /// Returns the next character without consuming it.
    pub(super) fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Consumes the next character.
    pub(super) fn next(&mut self) -> Option<char> {
        let character = self.peek()?;
        self.at += character.len_utf8();
        Some(character)
    }

    /// Consumes `text` if it comes next, and returns whether it did.
    pub(super) fn take(&mut self, text: &str) -> bool {
        let ahead = self.rest().starts_with(text);
        if ahead {
            self.at += text.len();
        }
        ahead
    }

    /// Consumes up to and including `end`, and returns the text before it. Consumes nothing if `end` is not
    /// found.
    pub(super) fn take_until(&mut self, end: &str) -> Option<&'p str> {
        let (before, _) = self.rest().split_once(end)?;
        self.at += before.len() + end.len();
        Some(before)
    }

    /// Consumes and returns the rest of the pattern.
    pub(super) fn take_rest(&mut self) -> &'p str {
        let rest = self.rest();
        self.at = self.pattern.len();
        rest
    }

    /// Consumes and returns the next character if it is ASCII and `accepts` returns true for it.
    pub(super) fn take_if(&mut self, accepts: impl Fn(u8) -> bool) -> Option<u8> {
        let byte = self.rest().bytes().next().filter(u8::is_ascii).filter(|&byte| accepts(byte))?;
        self.at += 1;
        Some(byte)
    }
}
