//! A minimal JSON Schema validator that supports only the keywords that our schemas use. It panics on any other keyword, so
//! that no constraint is silently ignored.

use serde_json::Value;

/// Validates `value` against `schema`, and returns the errors, each prefixed with its path.
pub fn faults(schema: &Value, value: &Value) -> Vec<String> {
    let mut found = Vec::new();
    Validator { root: schema, found: &mut found }.validate(schema, value, "");
    found
}

struct Validator<'a> {
    root: &'a Value,
    found: &'a mut Vec<String>,
}

impl Validator<'_> {
    fn validate(&mut self, schema: &Value, value: &Value, at: &str) {
        let Some(keywords) = schema.as_object() else {
            assert!(schema.is_boolean(), "{at}: no schema: {schema}");
            return self.expect(schema == true, at, "nothing may stand here");
        };
        for (keyword, wanted) in keywords {
            match keyword.as_str() {
                // Skip these keywords here. `fields` checks `properties`, `required` and `additionalProperties`, and the
                // others do not affect validity.
                "$schema"
                | "$defs"
                | "title"
                | "description"
                | "format"
                | "$comment"
                | "properties"
                | "required"
                | "additionalProperties" => {}
                "$ref" => {
                    let pointer = wanted.as_str().unwrap().strip_prefix('#').unwrap();
                    let target = self.root.pointer(pointer).unwrap_or_else(|| panic!("{pointer}"));
                    self.validate(target, value, at);
                }
                "type" => {
                    let types =
                        wanted.as_array().map_or_else(|| vec![wanted], |types| types.iter().collect());
                    let is = types.iter().any(|wanted| is_of_type(value, wanted.as_str().unwrap()));
                    self.expect(is, at, &format!("is no {wanted}: {value}"));
                }
                "const" => self.expect(value == wanted, at, &format!("is not {wanted}: {value}")),
                "enum" => {
                    let listed = wanted.as_array().unwrap().contains(value);
                    self.expect(listed, at, &format!("is none of {wanted}: {value}"));
                }
                "anyOf" | "oneOf" => {
                    let fits = |schema: &&Value| {
                        let mut found = Vec::new();
                        Validator { root: self.root, found: &mut found }.validate(schema, value, at);
                        found.is_empty()
                    };
                    let count = wanted.as_array().unwrap().iter().filter(fits).count();
                    let right = if keyword == "oneOf" { count == 1 } else { count > 0 };
                    self.expect(right, at, &format!("fits {count} of {wanted}: {value}"));
                }
                "minimum" => {
                    let above = value.as_f64().is_none_or(|number| number >= wanted.as_f64().unwrap());
                    self.expect(above, at, &format!("is below {wanted}: {value}"));
                }
                "minLength" => {
                    let enough = value
                        .as_str()
                        .is_none_or(|text| text.chars().count() as u64 >= wanted.as_u64().unwrap());
                    self.expect(enough, at, &format!("is shorter than {wanted}"));
                }
                "minItems" => {
                    let enough =
                        value.as_array().is_none_or(|all| all.len() as u64 >= wanted.as_u64().unwrap());
                    self.expect(enough, at, &format!("has fewer items than {wanted}"));
                }
                "items" => {
                    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
                        self.validate(wanted, item, &format!("{at}/{index}"));
                    }
                }
                other => panic!("{at}: the keyword {other} is not known here"),
            }
        }
        self.fields(schema, value, at);
    }

    fn fields(&mut self, schema: &Value, value: &Value, at: &str) {
        let Some(fields) = value.as_object() else { return };
        for name in schema["required"].as_array().into_iter().flatten() {
            self.expect(fields.contains_key(name.as_str().unwrap()), at, &format!("lacks {name}"));
        }
        for (name, value) in fields {
            let at = format!("{at}/{name}");
            match (schema["properties"].get(name), schema.get("additionalProperties")) {
                (Some(schema), _) | (None, Some(schema)) => self.validate(schema, value, &at),
                (None, None) => {}
            }
        }
    }

    fn expect(&mut self, holds: bool, at: &str, otherwise: &str) {
        if !holds {
            self.found.push(format!("{at} {otherwise}"));
        }
    }
}

fn is_of_type(value: &Value, wanted: &str) -> bool {
    match wanted {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "integer" => value.is_i64() || value.is_u64(),
        "number" => value.is_number(),
        "boolean" => value.is_boolean(),
        "null" => value.is_null(),
        other => panic!("the type {other} is not known here"),
    }
}
