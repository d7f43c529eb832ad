//! The terms that are values of a serialized enum. Their meanings come from its JSON Schema.

use schemars::{JsonSchema, schema_for};

use crate::api::secret_contract::RestartState;
use crate::cli::json::text_at;
use crate::cli::scan::Outcome;

/// The values that `topic` names, each with its category and meaning. `keys unknown` finds `KeysUnknown`.
pub(super) fn find(topic: &str) -> impl Iterator<Item = (String, &'static str, String)> {
    // The scan's table has a shorter word than its JSON.
    let topic = if topic == "unknown" { "NoMaker".to_owned() } else { topic.replace(' ', "") };
    let all =
        [of::<Outcome>("result of a Secret in covenant scan"), of::<RestartState>("state of a restart")];
    all.into_iter().flatten().filter(move |(word, ..)| word.eq_ignore_ascii_case(&topic))
}

fn of<T: JsonSchema>(category: &'static str) -> Vec<(String, &'static str, String)> {
    let schema = schema_for!(T);
    let variants = schema.get("oneOf").and_then(|variants| variants.as_array()).into_iter().flatten();
    variants
        .map(|one| {
            (text_at(one, "/const").to_owned(), category, text_at(one, "/description").replace('\n', " "))
        })
        .collect()
}
