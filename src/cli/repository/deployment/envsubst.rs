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

/// The error for an expression that Flux cannot parse, such as `${db.url}`.
#[derive(Debug, PartialEq)]
pub(crate) struct Malformed;

/// Looks a variable up. The flag says whether the expression has a default.
type Lookup<'l, 'a> = &'l mut dyn FnMut(&str, bool) -> Variable<'a>;

/// Substitutes the variables in `text`.
pub(crate) fn substitute(text: &str, lookup: Lookup<'_, '_>) -> Result<String, Malformed> {
    substitute_at(text, lookup, 0)
}

fn substitute_at(text: &str, lookup: Lookup<'_, '_>, depth: usize) -> Result<String, Malformed> {
    let mut result = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        if result.len() > MAX_LENGTH || depth > MAX_DEPTH {
            break;
        }
        let Some(inside) = after.strip_prefix('{') else {
            // Outside an expression, `$$` is an escape for `$`.
            result.extend([before, "$"]);
            rest = after.strip_prefix('$').filter(|_| depth == 0).unwrap_or(after);
            continue;
        };

        let (expression, after) = split_outside_braces(inside, '}').ok_or(Malformed)?;
        match evaluate(expression, lookup, depth)? {
            Some(value) => result.extend([before, &value]),
            None => result.extend([before, "${", expression, "}"]),
        }
        rest = after;
    }
    Ok(result + rest)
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
fn evaluate(expression: &str, lookup: Lookup<'_, '_>, depth: usize) -> Result<Option<String>, Malformed> {
    let (name, operator, arguments) = parse(expression).ok_or(Malformed)?;
    let arguments = arguments.into_iter().map(|argument| substitute_at(argument, lookup, depth + 1));
    let arguments = arguments.collect::<Result<Vec<_>, _>>()?;

    let has_default = operator == "=";
    let value = match lookup(name, has_default) {
        Variable::Set(value) if has_default && !value.is_empty() => return Ok(Some(value.to_owned())),
        Variable::Set(value) => value,
        Variable::Unset if has_default => "",
        Variable::Unset | Variable::Unknown => return Ok(None),
    };
    let is_known = arguments.iter().all(|argument| !argument.contains("${"));
    Ok(if is_known { apply(operator, value, &arguments) } else { None })
}

/// Splits an expression into its variable, its operator and its arguments. `=` stands for all operators with a default, which
/// Flux treats alike. `#` without an argument is the length.
fn parse(expression: &str) -> Option<(&str, &str, Vec<&str>)> {
    const OPERATORS: [&str; 19] = [
        ":=", ":-", ":?", ":+", "=", ",,", ",", "^^", "^", "##", "#", "%%", "%", "//", "/#", "/%", "/", ":",
        "",
    ];
    let is_in_name = |letter: char| letter.is_alphanumeric() || letter == '_';
    if let Some(name) = expression.strip_prefix('#') {
        return (!name.is_empty() && name.chars().all(is_in_name)).then_some((name, "#", Vec::new()));
    }

    let operation = expression.trim_start_matches(is_in_name);
    let name = expression.strip_suffix(operation).filter(|name| !name.is_empty())?;
    let (operator, rest) = OPERATORS.iter().find_map(|it| Some((*it, operation.strip_prefix(it)?)))?;
    let arguments = match operator {
        ":=" | ":-" | ":?" | ":+" | "=" => return Some((name, "=", vec![rest])),
        "" | "," | ",," | "^" | "^^" => return rest.is_empty().then_some((name, operator, Vec::new())),
        "/" | "//" | "/#" | "/%" => match split_outside_braces(rest, '/')? {
            (old, "") => vec![old],
            (old, new) => vec![old, new],
        },
        ":" => split_outside_braces(rest, ':').map_or(vec![rest], |(start, length)| vec![start, length]),
        _ => vec![rest],
    };

    // Only a default may mix text and expressions.
    let is_one_piece = |argument: &&str| match argument.strip_prefix("${") {
        Some(inside) => split_outside_braces(inside, '}').is_some_and(|(_, after)| after.is_empty()),
        None => !argument.is_empty() && !argument.contains("${"),
    };
    arguments.iter().all(is_one_piece).then_some((name, operator, arguments))
}

/// Applies a function such as `,,` or `/old/new` to `value`. Returns `None` for what is not evaluated here.
fn apply(operator: &str, value: &str, arguments: &[String]) -> Option<String> {
    let (first, others) = value.split_at(value.ceil_char_boundary(1));
    let unescaped = |text: &str| text.replace("\\/", "/");
    match (operator, arguments) {
        ("", _) | ("/#" | "/%", [_]) => Some(value.to_owned()),
        ("=", [default]) => Some(default.clone()),
        ("#", []) => Some(value.len().to_string()),
        (",,", _) => Some(value.to_lowercase()),
        ("^^", _) => Some(value.to_uppercase()),
        (",", _) => Some(first.to_lowercase() + others),
        ("^", _) => Some(first.to_uppercase() + others),
        (":", [start, length @ ..]) => substring(value, start, length.first()).map(str::to_owned),
        ("#" | "##" | "%" | "%%", [pattern]) => trim(operator, value, pattern).map(str::to_owned),
        (_, [old, new @ ..]) => replace(operator, value, &unescaped(old), &unescaped(&new.concat())),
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

fn substring<'a>(value: &'a str, start: &str, length: Option<&String>) -> Option<&'a str> {
    let start: usize = start.parse().ok()?;
    let length = length.map_or(Some(value.len()), |length| length.parse().ok())?;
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

    fn substituted(text: &str) -> Result<String, Malformed> {
        substitute(text, &mut |name, _| match name {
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
            ("${HOST/#Web/a\\/b} ${HOST/%.com/}", "a/b.example.com Web.example.com"),
            ("${HOST,,} ${HOST,} ${HOST^^}", "web.example.com web.example.com WEB.EXAMPLE.COM"),
            ("${HOST#*.} ${HOST##*.} ${HOST%.*} ${HOST%%.*}", "example.com com Web.example Web"),
            ("${HOST#Web.} ${HOST%.org}", "example.com Web.example.com"),
            ("${HOST:4} ${HOST:0:3} ${HOST:99} ${#HOST}", "example.com Web  15"),
            ("${OTHER:=${HOST%%.*}-db} ${EMPTY:-a}${EMPTY^}", "Web-db a"),
            ("${HOST:+1} ${OTHER:?$$}", "Web.example.com $$"),
            ("$${HOST} $HOST $$", "${HOST} $HOST $"),
        ] {
            assert_eq!(substituted(text).unwrap(), expected);
        }
    }

    #[test]
    fn an_unknown_value_stays() {
        let deep = format!("{}a{}", "${A:=".repeat(50), "}".repeat(50));
        for text in ["${OTHER}", "${HIDDEN:=a}", "${OTHER:=${HIDDEN}}", "${HOST#?}", &deep] {
            assert_eq!(substituted(text).unwrap(), text);
        }
    }

    #[test]
    fn what_flux_cannot_parse_fails_whatever_the_variable_is() {
        let texts = "${db.url} ${} ${HOST ${HIDDEN-a} ${{a}} ${#a[@]} ${HOST#} ${HOST^a} ${HOST%a${EMPTY}} ${HOST:=${a.b}}";
        for text in texts.split(' ') {
            assert_eq!(substituted(text), Err(Malformed), "{text}");
        }
    }
}
