//! Evaluates the `${…}` expressions of Flux's `postBuild`, which are a subset of those in Bash. An expression whose value is
//! unknown stays in the text, so that the name or key around it counts as unknown.

/// How deeply expressions may be nested, as in `${A:=${B}}`.
const MAX_DEPTH: usize = 10;
/// The length beyond which nothing more is substituted in one string, in bytes. No cluster accepts a longer string.
const MAX_LENGTH: usize = 2 << 20;

/// What the files say about a variable.
#[derive(Clone, Copy)]
pub(crate) enum Variable<'a> {
    Set(&'a str),
    /// No source defines the variable, so a default applies.
    Unset,
    /// A source that was not read may define the variable.
    Unknown,
}

/// Substitutes the variables in `text`.
pub(crate) fn substitute<'a>(text: &str, lookup: &dyn Fn(&str) -> Variable<'a>) -> String {
    substitute_at(text, lookup, 0)
}

fn substitute_at<'a>(text: &str, lookup: &dyn Fn(&str) -> Variable<'a>, depth: usize) -> String {
    let mut result = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        if result.len() > MAX_LENGTH {
            break;
        }
        let Some(inside) = after.strip_prefix('{') else {
            // `$$` is an escape for `$`.
            result.extend([before, "$"]);
            rest = after.strip_prefix('$').unwrap_or(after);
            continue;
        };

        let Some((expression, after)) = split_outside_braces(inside, '}') else { break };
        match evaluate(expression, lookup, depth) {
            Some(value) => result.extend([before, &value]),
            None => result.extend([before, "${", expression, "}"]),
        }
        rest = after;
    }
    result + rest
}

/// Splits `text` at the first `separator` that is not in a nested expression. A slash can be escaped with a backslash.
fn split_outside_braces(text: &str, separator: char) -> Option<(&str, &str)> {
    let mut depth = 0_usize;
    let mut previous = ' ';
    for (index, character) in text.char_indices() {
        let is_escaped = previous == '\\' && character == '/';
        if character == separator && depth == 0 && !is_escaped {
            return Some((text.get(..index)?, text.get(index + 1..)?));
        }

        match (previous, character) {
            ('$', '{') => depth += 1,
            (_, '}') => depth = depth.saturating_sub(1),
            _ => {}
        }
        previous = character;
    }
    None
}

/// Evaluates the inside of `${…}`. Returns `None` if the result is unknown.
fn evaluate<'a>(expression: &str, lookup: &dyn Fn(&str) -> Variable<'a>, depth: usize) -> Option<String> {
    if depth > MAX_DEPTH {
        return None;
    }
    if let Some(name) = expression.strip_prefix('#') {
        let Variable::Set(value) = lookup(name) else { return None };
        return Some(value.len().to_string());
    }

    let end = expression.find(|character: char| !character.is_ascii_alphanumeric() && character != '_');
    let (name, operation) = expression.split_at_checked(end.unwrap_or(expression.len()))?;
    let argument = |text: &str| {
        let substituted = substitute_at(text, lookup, depth + 1);
        if substituted.contains("${") { None } else { Some(substituted) }
    };

    let default = [":=", ":-", "="].iter().find_map(|operator| operation.strip_prefix(operator));
    match (lookup(name), default) {
        (Variable::Set("") | Variable::Unset, Some(default)) => argument(default),
        (Variable::Set(value), Some(_)) => Some(value.to_owned()),
        (Variable::Set(value), None) => apply(operation, value, &argument),
        (Variable::Unset | Variable::Unknown, _) => None,
    }
}

/// Applies a function such as `,,` or `/old/new` to `value`. `argument` evaluates the expressions in an argument.
fn apply(operation: &str, value: &str, argument: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let operators = [",,", ",", "^^", "^", "##", "#", "%%", "%", "//", "/#", "/%", "/", ":", ""];
    let (operator, rest) = operators.iter().find_map(|it| Some((*it, operation.strip_prefix(it)?)))?;
    let (first, others) = value.split_at(value.ceil_char_boundary(1));

    match (operator, rest) {
        ("", "") => Some(value.to_owned()),
        (",,", "") => Some(value.to_lowercase()),
        ("^^", "") => Some(value.to_uppercase()),
        (",", "") => Some(first.to_lowercase() + others),
        ("^", "") => Some(first.to_uppercase() + others),
        ("#" | "##" | "%" | "%%", _) => trim(operator, value, &argument(rest)?).map(str::to_owned),
        (":", _) => substring(value, &argument(rest)?).map(str::to_owned),
        ("/" | "//" | "/#" | "/%", _) => {
            let (old, new) = split_outside_braces(rest, '/')?;
            replace(operator, value, &argument(old)?.replace("\\/", "/"), &argument(new)?.replace("\\/", "/"))
        }
        _ => None,
    }
}

/// Removes a prefix (`#`) or a suffix (`%`). The pattern is a fixed text, with or without a `*` at its open end.
fn trim<'a>(operator: &str, value: &'a str, pattern: &str) -> Option<&'a str> {
    let is_prefix = operator.starts_with('#');
    let open = if is_prefix { pattern.strip_prefix('*') } else { pattern.strip_suffix('*') };
    let fixed = open.unwrap_or(pattern);
    if fixed.is_empty() || fixed.contains(['*', '?', '[', '\\']) {
        return None;
    }

    let trimmed = match (operator, open) {
        (_, None) if is_prefix => value.strip_prefix(fixed),
        (_, None) => value.strip_suffix(fixed),
        ("#", _) => value.split_once(fixed).map(|(_, after)| after),
        ("##", _) => value.rsplit_once(fixed).map(|(_, after)| after),
        ("%", _) => value.rsplit_once(fixed).map(|(before, _)| before),
        _ => value.split_once(fixed).map(|(before, _)| before),
    };
    Some(trimmed.unwrap_or(value))
}

/// Evaluates `position` or `position:length`.
fn substring<'a>(value: &'a str, range: &str) -> Option<&'a str> {
    let (start, length) = match range.split_once(':') {
        Some((start, length)) => (start, length.parse().ok()?),
        None => (range, value.len()),
    };
    // A sign makes another operator, as in `${name:+text}`.
    if start.starts_with('+') {
        return None;
    }
    let start: usize = start.parse().ok()?;
    value.get(start.min(value.len())..start.saturating_add(length).min(value.len()))
}

fn replace(operator: &str, value: &str, old: &str, new: &str) -> Option<String> {
    let replaced = match operator {
        "//" if value.len().saturating_mul(new.len()) > MAX_LENGTH => return None,
        "//" => Some(value.replace(old, new)),
        "/#" => value.strip_prefix(old).map(|rest| format!("{new}{rest}")),
        "/%" => value.strip_suffix(old).map(|rest| format!("{rest}{new}")),
        _ => Some(value.replacen(old, new, 1)),
    };
    Some(replaced.unwrap_or_else(|| value.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn substituted(text: &str) -> String {
        substitute(text, &|name| match name {
            "HOST" => Variable::Set("Web.example.com"),
            "EMPTY" => Variable::Set(""),
            "HIDDEN" => Variable::Unknown,
            _ => Variable::Unset,
        })
    }

    #[test]
    fn functions_are_evaluated() {
        for (text, expected) in [
            ("${HOST/./-}-db", "Web-example.com-db"),
            ("${HOST//./-}", "Web-example-com"),
            ("${HOST/#Web/a\\/b} ${HOST/%.com/}", "a/b.example.com Web.example"),
            ("${HOST,,} ${HOST,} ${HOST^^}", "web.example.com web.example.com WEB.EXAMPLE.COM"),
            ("${HOST#*.} ${HOST##*.} ${HOST%.*} ${HOST%%.*}", "example.com com Web.example Web"),
            ("${HOST#Web.} ${HOST%.org}", "example.com Web.example.com"),
            ("${HOST:4} ${HOST:0:3} ${HOST:99} ${#HOST}", "example.com Web  15"),
            ("${OTHER:=${HOST%%.*}-db} ${EMPTY:-a}${EMPTY^}", "Web-db a"),
            ("$${HOST} $HOST $$", "${HOST} $HOST $"),
        ] {
            assert_eq!(substituted(text), expected);
        }
    }

    #[test]
    fn an_unknown_value_stays() {
        let deep = format!("{}a{}", "${A:=".repeat(50), "}".repeat(50));
        for text in
            ["${OTHER}", "${HIDDEN:=a}", "${OTHER:=${HIDDEN}}", "${HOST:+1}", "${HOST#?}", "${HOST", &deep]
        {
            assert_eq!(substituted(text), text);
        }
    }
}
