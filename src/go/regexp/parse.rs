//! Parses Go's syntax into a tree. It keeps an explicit stack of open groups, so no pattern can overflow the
//! thread's stack. It reports the same first error as Go, quoting the same part of the pattern.

use super::MAX_NESTING;
use super::class;
use super::cursor::Cursor;
use super::error::{PatternCode, PatternError};
use super::set::{Named, Set};
use super::syntax::{Kind, Look, Node};
use super::{bracket, escape};

/// The maximum repeat count, as in `x{1000}`. It also limits the product of nested counts.
const MAX_REPEAT: u32 = 1_000;

/// Parses `pattern`. Returns its character sets, and the syntax tree, which refers to the sets by index.
pub(super) fn parse(pattern: &str) -> Result<(Vec<Set>, Node), PatternError> {
    let mut parser = Parser {
        cursor: Cursor::new(pattern),
        sets: Vec::new(),
        flags: Flags::default(),
        last_name_end: pattern.rfind(":]"),
        last_repeat: None,
        outer: Vec::new(),
        group: Group::default(),
    };

    while let Some(character) = parser.cursor.peek() {
        parser.last_repeat = parser.read(character)?;
    }
    let root = parser.end_group()?;
    if !parser.outer.is_empty() {
        return Err(parser.whole_pattern_error(PatternCode::MissingParenthesis));
    }
    Ok((parser.sets, root))
}

/// The flags that `(?i)`, `(?m)` and `(?s)` set. `(?U)` (ungreedy) is accepted but ignored: it cannot change whether a value
/// matches.
#[derive(Debug, Clone, Copy, Default)]
struct Flags {
    fold: bool,
    multi_line: bool,
    dot_newline: bool,
}

/// A group that is still being parsed. The whole pattern counts as the outermost group.
#[derive(Debug, Default)]
struct Group {
    /// The flags to restore after the closing parenthesis.
    flags_outside: Flags,
    capture: bool,
    alternatives: Vec<Node>,
    sequence: Vec<Node>,
}

struct Parser<'p> {
    cursor: Cursor<'p>,
    sets: Vec<Set>,
    flags: Flags,
    /// The position of the last `:]` in the pattern. `:]` closes a POSIX class such as `[:alpha:]`. Without this position,
    /// the parser would search for `:]` after every `[:`, which takes quadratic time.
    last_name_end: Option<usize>,
    /// The start of the previous token, if that was a repetition operator. Used to reject `a**`.
    last_repeat: Option<usize>,
    /// The open groups that enclose `group`, outermost first.
    outer: Vec<Group>,
    group: Group,
}

impl Parser<'_> {
    /// Parses the token that begins with `character`. Returns the token's start position if it is a repetition operator such
    /// as `*`, and `None` for any other token.
    fn read(&mut self, character: char) -> Result<Option<usize>, PatternError> {
        let start = self.cursor.position();
        // Leave `[` and `\` unconsumed: the functions that parse classes and escapes expect to start at them.
        if !matches!(character, '[' | '\\') {
            self.cursor.next();
        }

        let Flags { fold, multi_line, dot_newline } = self.flags;
        if let Some((min, max)) = self.repetition(character) {
            self.repeat(start, min, max)?;
            return Ok(Some(start));
        }

        match character {
            '(' if self.cursor.take("?") => self.special_group(start)?,
            '(' => self.open(true),
            ')' => self.close()?,
            '|' => self.end_alternative()?,
            '[' => {
                let set = bracket::class(&mut self.cursor, fold, self.last_name_end)?;
                self.push_set(set);
            }
            '\\' => self.backslash()?,
            '.' => {
                let table = if dot_newline { class::ANY } else { class::ANY_BUT_NEWLINE };
                self.push_set(Named { table, fold: false, negate: false }.into());
            }
            '^' => self.push(Kind::Look(if multi_line { Look::LineStart } else { Look::TextStart })),
            '$' => self.push(Kind::Look(if multi_line { Look::LineEnd } else { Look::TextEnd })),
            _ => self.literal(u32::from(character)),
        }
        Ok(None)
    }

    fn error(&self, code: PatternCode, start: usize) -> PatternError {
        PatternError::new(code, self.cursor.since(start))
    }

    fn whole_pattern_error(&self, code: PatternCode) -> PatternError {
        PatternError::new(code, self.cursor.pattern())
    }

    /// Creates an inner node, and checks the nesting limit.
    fn parent(&self, kind: Kind) -> Result<Node, PatternError> {
        let node = Node::new(kind);
        if node.height > MAX_NESTING {
            return Err(self.whole_pattern_error(PatternCode::NestsTooDeeply));
        }
        Ok(node)
    }

    fn push(&mut self, leaf: Kind) {
        self.group.sequence.push(Node::new(leaf));
    }

    fn push_set(&mut self, set: Set) {
        // The index always fits in a `u32`: the pattern's length is limited, and each character set takes at least one byte
        // of it.
        self.push(Kind::Set(u32::try_from(self.sets.len()).unwrap_or(u32::MAX)));
        self.sets.push(set);
    }

    fn literal(&mut self, code_point: u32) {
        if self.flags.fold {
            self.push_set(Set { fold: true, plain: vec![(code_point, code_point)], ..Set::default() });
        } else {
            self.push(Kind::CodePoint(code_point));
        }
    }

    /// Parses a backslash escape outside brackets: an assertion, `\Q…\E`, a class or a single character.
    fn backslash(&mut self) -> Result<(), PatternError> {
        let looks = [
            ("\\A", Look::TextStart),
            ("\\z", Look::TextEnd),
            ("\\b", Look::WordBoundary),
            ("\\B", Look::NotWordBoundary),
        ];

        if let Some((_, look)) = looks.into_iter().find(|(text, _)| self.cursor.take(text)) {
            self.push(Kind::Look(look));
        } else if self.cursor.take("\\Q") {
            let quoted = match self.cursor.take_until("\\E") {
                Some(quoted) => quoted,
                None => self.cursor.take_rest(),
            };
            quoted.chars().for_each(|character| self.literal(u32::from(character)));
        } else if let Some(named) = escape::class(&mut self.cursor, self.flags.fold)? {
            self.push_set(named.into());
        } else {
            let code_point = escape::code_point(&mut self.cursor)?;
            self.literal(code_point);
        }
        Ok(())
    }

    /// Applies a repetition operator, which has already been consumed, to the previous node. A trailing `?` (lazy matching)
    /// is consumed and ignored.
    fn repeat(&mut self, start: usize, min: u32, max: Option<u32>) -> Result<(), PatternError> {
        if max.unwrap_or(min) > MAX_REPEAT || max.is_some_and(|max| min > max) {
            return Err(self.error(PatternCode::InvalidRepeatCount, start));
        }

        self.cursor.take("?");
        if let Some(first) = self.last_repeat {
            return Err(self.error(PatternCode::NestedRepeat, first));
        }
        let Some(of) = self.group.sequence.pop() else {
            return Err(self.error(PatternCode::MissingRepeatArgument, start));
        };

        let node = self.parent(Kind::Repeat { of: Box::new(of), min, max })?;
        if node.copies > MAX_REPEAT {
            return Err(self.error(PatternCode::InvalidRepeatCount, start));
        }
        self.group.sequence.push(node);
        Ok(())
    }

    /// Parses a repetition such as `*` or `{2,5}`, and returns its minimum and maximum count. `operator` is its first
    /// character, which the caller has already consumed.
    ///
    /// Returns `None`, without moving the cursor, if this is not a repetition. For example, the `{` in `a{x}` is a literal.
    fn repetition(&mut self, operator: char) -> Option<(u32, Option<u32>)> {
        match operator {
            '*' => Some((0, None)),
            '+' => Some((1, None)),
            '?' => Some((0, Some(1))),
            '{' => {
                let mut ahead = self.cursor;
                let min = integer(&mut ahead)?;
                let max = if !ahead.take(",") {
                    Some(min)
                } else if ahead.peek() == Some('}') {
                    None
                } else {
                    Some(integer(&mut ahead)?)
                };

                if !ahead.take("}") {
                    return None;
                }
                self.cursor = ahead;
                Some((min, max))
            }
            _ => None,
        }
    }

    fn open(&mut self, capture: bool) {
        let inner = Group { flags_outside: self.flags, capture, ..Group::default() };
        self.outer.push(std::mem::replace(&mut self.group, inner));
    }

    /// Handles a `)`: finishes the current group, and appends it to the enclosing group.
    fn close(&mut self) -> Result<(), PatternError> {
        let Some(outside) = self.outer.pop() else {
            return Err(self.whole_pattern_error(PatternCode::UnexpectedParenthesis));
        };
        let mut node = self.end_group()?;
        if self.group.capture {
            // In Go, a capturing group counts towards the nesting limit. Add one level to the tree so that it counts here
            // too.
            node = self.parent(Kind::Concat(vec![node]))?;
        }
        self.flags = self.group.flags_outside;
        self.group = outside;
        self.group.sequence.push(node);
        Ok(())
    }

    /// Combines the current alternative into one node.
    fn end_alternative(&mut self) -> Result<(), PatternError> {
        let sequence = std::mem::take(&mut self.group.sequence);
        self.group.alternatives.push(self.joined(sequence, Kind::Concat)?);
        Ok(())
    }

    /// Combines the current group into one node.
    fn end_group(&mut self) -> Result<Node, PatternError> {
        self.end_alternative()?;
        let alternatives = std::mem::take(&mut self.group.alternatives);
        self.joined(alternatives, Kind::Alternate)
    }

    /// Combines `nodes` under a new parent that `join` creates. A single node is returned unchanged.
    fn joined(&self, nodes: Vec<Node>, join: fn(Vec<Node>) -> Kind) -> Result<Node, PatternError> {
        match <[Node; 1]>::try_from(nodes) {
            Ok([only]) => Ok(only),
            Err(nodes) => self.parent(join(nodes)),
        }
    }

    /// Parses the text after `(?`: a named group, flags as in `(?i)`, or a group with flags as in `(?i:…)`.
    fn special_group(&mut self, start: usize) -> Result<(), PatternError> {
        for opening in ["P<", "<"] {
            // The length check is for a pattern that ends right after `(?P<` or `(?<`. Go reports that as invalid flags, not
            // as an invalid group name, so leave it to the flag parser below.
            if self.cursor.rest().len() > opening.len() && self.cursor.take(opening) {
                return self.named_group(start);
            }
        }

        let mut flags = self.flags;
        let mut value = true;
        let mut seen = true;
        while let Some(character) = self.cursor.next() {
            match character {
                'i' => flags.fold = value,
                'm' => flags.multi_line = value,
                's' => flags.dot_newline = value,
                'U' => {}
                '-' if value => {
                    value = false;
                    seen = false;
                    continue;
                }
                ':' | ')' if seen => {
                    if character == ':' {
                        self.open(false);
                    }
                    self.flags = flags;
                    return Ok(());
                }
                _ => break,
            }
            seen = true;
        }

        Err(self.error(PatternCode::UnsupportedPerlSyntax, start))
    }

    /// Parses a group's name and the closing `>`. The name is only validated, because nothing is captured. Duplicates are
    /// allowed.
    fn named_group(&mut self, start: usize) -> Result<(), PatternError> {
        let Some(name) = self.cursor.take_until(">") else {
            return Err(PatternError::new(PatternCode::InvalidNamedCapture, self.cursor.from(start)));
        };
        if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
            return Err(self.error(PatternCode::InvalidNamedCapture, start));
        }
        self.open(true);
        Ok(())
    }
}

/// Parses a decimal number without leading zeros, saturating on overflow.
fn integer(cursor: &mut Cursor<'_>) -> Option<u32> {
    let digit = |cursor: &mut Cursor<'_>| cursor.take_if(|byte| byte.is_ascii_digit());
    let first = digit(cursor)?;
    let mut value = u32::from(first - b'0');
    while let Some(next) = digit(cursor) {
        if first == b'0' {
            return None;
        }
        value = value.saturating_mul(10).saturating_add(u32::from(next - b'0'));
    }
    Some(value)
}
