//! Sets one value by a name such as `env[0].name`, as `helm --set` does.

use serde_json::Value;

use crate::cli::input::yaml::Node;

/// Helm has the same limit.
const MAX_STEPS: usize = 30;
const MAX_INDEX: usize = 1_000;

enum Step {
    Key(String),
    Index(usize),
}

/// Returns `values` with `value` at `name`, or `None` if the name is not valid.
pub(crate) fn apply(values: &Node, name: &str, value: Node) -> Option<Node> {
    Some(with(Some(values), &steps(name)?, value))
}

/// Converts the text of a value as Helm does: `{a,b}` is a list and, unless `is_string`, `true`, `null` and `1` are no
/// strings.
pub(crate) fn typed(value: &Node, is_string: bool) -> Node {
    let Some(text) = value.scalar() else { return value.clone() };
    let scalar = |text: &str| {
        if is_string {
            return Value::from(text);
        }
        match text.to_ascii_lowercase().as_str() {
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            "null" => Value::Null,
            digits if digits.starts_with('0') && digits != "0" => Value::from(text),
            digits => digits.parse::<i64>().map_or_else(|_| Value::from(text), Value::from),
        }
    };
    value.with_value(match text.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) {
        Some(items) if !items.starts_with('{') => items.split(',').map(scalar).collect(),
        _ => scalar(&text.replace("\\,", ",")),
    })
}

fn steps(name: &str) -> Option<Vec<Step>> {
    let mut steps = vec![Step::Key(String::new())];
    let mut letters = name.chars();
    while let Some(letter) = letters.next() {
        match (letter, steps.last_mut()?) {
            ('.', _) => steps.push(Step::Key(String::new())),
            ('[', _) => {
                let digits: String = letters.by_ref().take_while(|letter| *letter != ']').collect();
                steps.push(Step::Index(digits.parse().ok().filter(|index| *index <= MAX_INDEX)?));
            }
            ('\\', Step::Key(key)) => key.push(letters.next()?),
            (_, Step::Key(key)) => key.push(letter),
            (_, Step::Index(_)) => return None,
        }
    }

    let has_empty_key = steps.iter().any(|step| matches!(step, Step::Key(key) if key.is_empty()));
    if has_empty_key || steps.len() > MAX_STEPS {
        return None;
    }
    Some(steps)
}

fn with(old: Option<&Node>, steps: &[Step], value: Node) -> Node {
    match steps.split_first() {
        None => value,
        Some((Step::Key(key), rest)) => {
            let map = old.filter(|old| old.is_map()).cloned().unwrap_or_else(|| value.with_entries([]));
            map.with(key, with(map.get(key), rest, value))
        }
        Some((Step::Index(index), rest)) => {
            let mut items = old.map_or_default(Node::items).to_vec();
            items.resize(items.len().max(index + 1), value.with_value(Value::Null));
            if let Some(item) = items.get_mut(*index) {
                *item = with(Some(item), rest, value.clone());
            }
            value.with_items(items)
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn set(name: &str, text: &str, is_string: bool) -> Option<Value> {
        let values = Node::default().with_value(json!({"env": [{"name": "A"}]}));
        apply(&values, name, typed(&values.with_text(text), is_string)).map(|values| values.to_value())
    }

    #[test]
    fn names_reach_into_maps_and_lists() {
        assert_eq!(set("env[0].value", "x", false), Some(json!({"env": [{"name": "A", "value": "x"}]})));
        assert_eq!(set("env[2]", "x", false), Some(json!({"env": [{"name": "A"}, null, "x"]})));
        assert_eq!(set(r"env.a\.b", "x", false), Some(json!({"env": {"a.b": "x"}})));
        for name in ["", "a..b", "a[x]", "a[0]b", "a[99999999]", "[0]"] {
            assert_eq!(set(name, "x", false), None, "{name}");
        }
    }

    #[test]
    fn text_gets_the_type_that_helm_gives_it() {
        for (text, value) in [
            ("TRUE", json!(true)),
            ("null", json!(null)),
            ("12", json!(12)),
            ("012", json!("012")),
            ("1.5", json!("1.5")),
            ("{a,1}", json!(["a", 1])),
            ("{{name}}", json!("{{name}}")),
        ] {
            assert_eq!(set("env", text, false), Some(json!({"env": value})));
        }
        assert_eq!(set("env", "true", true), Some(json!({"env": "true"})));
    }
}
