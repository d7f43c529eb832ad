//! Tests that YAML is parsed as kubectl parses it, including line numbers, limits and errors.

use serde_json::{Value, json};

use super::*;
use crate::api::Message;

/// A document's number, and either its value or the line and message of its parse error.
type Read = (u32, Result<Value, (u32, Message)>);

fn read(text: &str) -> Vec<Read> {
    documents(text)
        .map(|document| {
            let root = document.root.map(|root| root.value);
            (document.number, root.map_err(|error| (error.line, error.problem)))
        })
        .collect()
}

fn one(text: &str) -> Result<Value, Message> {
    let mut read = read(text);
    assert_eq!(read.len(), 1, "{text:?}");
    read.remove(0).1.map_err(|(_, problem)| problem)
}

/// Converts numbers as the API server's decoder does: to `i64` if they fit, otherwise to `f64`.
fn as_decoded(value: Value) -> Value {
    match value {
        Value::Number(number) => match number.as_i64() {
            Some(whole) => json!(whole),
            None if number.as_f64() == Some(0.0) => json!(0),
            None => json!(number.as_f64().unwrap()),
        },
        Value::Array(items) => items.into_iter().map(as_decoded).collect(),
        Value::Object(fields) => {
            Value::Object(fields.into_iter().map(|(key, value)| (key, as_decoded(value))).collect())
        }
        other => other,
    }
}

#[test]
fn scalars_mean_what_they_mean_to_kubectl() {
    let mut rows = 0;
    let mut wrong = Vec::new();
    for line in include_str!("../../../../tests/assets/yaml/scalars.tsv")
        .lines()
        .filter(|line| !line.starts_with('#'))
    {
        rows += 1;
        let (text, expected) = line.split_once('\t').unwrap();
        let text: String = serde_json::from_str(text).unwrap();
        let expected = (expected != "!").then(|| as_decoded(serde_json::from_str(expected).unwrap()));

        let got = one(&text).ok();
        if got != expected {
            wrong.push(format!("{text:?}: {got:?} instead of {expected:?}"));
        }
    }

    assert!(rows > 150, "{rows}");
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn empty_documents_are_numbered_but_skipped() {
    let numbers = |text| read(text).into_iter().map(|(number, _)| number).collect::<Vec<_>>();
    assert_eq!(numbers("a: 1\n---\nb: 2\n"), [1, 2]);
    assert_eq!(numbers("---\n---\n# nothing\n---\na: 1\n---\n"), [3]);
    assert_eq!(numbers("# head\n---\na: 1\n...\n---\nb: 1"), [1, 2]);
    assert_eq!(numbers(""), [] as [u32; 0]);
    assert_eq!(numbers("# only a comment\n"), [] as [u32; 0]);
    assert_eq!(numbers("{\"a\": 1}\n{\"b\": 2}{\"c\": 3}"), [1, 2, 3]);
    assert_eq!(numbers("a: 1\r\n---\r\nb: 2\r\n"), [1, 2]);
}

#[test]
fn a_broken_document_does_not_hide_the_next() {
    let all = read("a: 1\n---\nb: [1, 2\n---\nc: \"x\n---\nd: 4\n---\n\n\n\n\tg: 1\n---\nh: 8\n");
    let good: Vec<_> =
        all.iter().filter_map(|(number, root)| Some((*number, root.as_ref().ok()?.clone()))).collect();
    assert_eq!(good, [(1, json!({"a": 1})), (4, json!({"d": 4})), (6, json!({"h": 8}))]);
    let bad: Vec<_> =
        all.iter().filter_map(|(number, root)| Some((*number, root.as_ref().err()?.clone()))).collect();
    assert_eq!(bad[0].0, 2);
    assert_eq!(bad[0].1.1, problem::BRACKETS);
    assert_eq!(bad[1].0, 3);
    assert_eq!(bad[1].1.1, problem::QUOTES);
    assert_eq!((bad[2].0, bad[2].1.0), (5, 12));
    assert_eq!(bad.len(), 3);
}

#[test]
fn every_node_knows_its_line() {
    let text = "# head\na:\n  b: 1\n\n  c:\n  - x\n  - y: 1\n    z: 2\n";
    let root = documents(text).next().unwrap().root.unwrap_or_else(|_| panic!("readable"));
    assert_eq!(root.lines.line, 2);
    assert_eq!(root.lines.line_of(["a", "b"]), 3);
    assert_eq!(root.lines.line_of(["a", "c", "1"]), 7);
    assert_eq!(root.lines.line_of(["a", "c", "1", "z"]), 8);
    // A missing field gets the line of its nearest parent.
    assert_eq!(root.lines.line_of(["a", "d", "e"]), 2);
    let second = documents("{\n\"a\": 1}\n\n\n{\t\"b\":\n\t[\n\t\t7]}").nth(1).unwrap();
    let root = second.root.unwrap_or_else(|error| panic!("{error:?}"));
    assert_eq!(root.lines.line_of(["b", "0"]), 7);
    assert_eq!(root.value, json!({"b": [7]}));
}

#[test]
fn json_is_read_as_json() {
    assert_eq!(one("{\"a\": \"b\\/c\\u00e9\\ud83d\\ude00\"}"), Ok(json!({"a": "b/cé😀"})));
    assert_eq!(one("\u{20}{\"a\":\"\u{7f}\u{85}\"}"), Ok(json!({"a": "\u{7f}\u{85}"})));
    let long = "k".repeat(5_000);
    assert_eq!(one(&format!("{{\"{long}\":1}}")), Ok(json!({ long: 1 })));
    assert!(one("{\"a\": }}").is_err());
    assert_eq!(one("{a: b}"), Ok(json!({"a": "b"})));
}

#[test]
fn alias_expansion_and_depth_are_limited() {
    let mut laughs = String::from("a0: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol]\n");
    for level in 1..12 {
        let line = format!("a{level}: &a{level} [{}]\n", vec![format!("*a{}", level - 1); 9].join(", "));
        laughs.push_str(&line);
    }
    assert_eq!(one(&laughs), Err(problem::ALIASES));

    assert_eq!(one("a: &a [*a]"), Err(problem::ALIAS));
    assert_eq!(one("a: &a web\n*a : 1"), one("{a: web, web: 1}"));
    assert_eq!(one("a: &a [web]\n*a : 1"), Err(problem::KEY));

    assert!(one(&format!("a: {}{}", "[".repeat(240), "]".repeat(240))).is_err(), "flow style");
    assert!(one(&format!("{}x", "- ".repeat(10_000))).is_err(), "block style");

    let mut deep = String::from("a0: &a0 [x]\n");
    for level in 1..40 {
        let line = format!("a{level}: &a{level} {}*a{}{}\n", "[".repeat(20), level - 1, "]".repeat(20));
        deep.push_str(&line);
    }
    assert_eq!(one(&deep), Err(problem::DEPTH));

    assert_eq!(
        one("a: &x {b: 1}\nc: *x\nd: {<<: *x, e: 2}"),
        Ok(json!({"a": {"b": 1}, "c": {"b": 1}, "d": {"b": 1, "e": 2}}))
    );
}

#[test]
fn an_alias_is_a_key_also_without_a_space_before_its_colon() {
    for (text, expected) in [
        ("m:\n  *app: x", json!({"shop": "x"})),
        ("m:\n  *app: x\n  b: c", json!({"shop": "x", "b": "c"})),
        ("m:\n  b: c\n  *app: x\n  d: e", json!({"b": "c", "shop": "x", "d": "e"})),
        ("m:\r\n  b: c\r\n  *app:\r\n    *app: *app\r\n", json!({"b": "c", "shop": {"shop": "shop"}})),
        ("m:\n  *app:\n  - x", json!({"shop": ["x"]})),
        ("m:\n  *app: # é\n    b: c", json!({"shop": {"b": "c"}})),
        ("m:\n  b: c\n  *app:", json!({"b": "c", "shop": null})),
        ("m:\n  *app:\tx", json!({"shop": "x"})),
        ("m:\n  *app: &b 'x'\n  *b: [c]", json!({"shop": "x", "x": ["c"]})),
        ("m:\n  b: c\n  *app: {d: e}", json!({"b": "c", "shop": {"d": "e"}})),
        ("m:\n  b: c\n  *app: |\n    *app: x\n", json!({"b": "c", "shop": "*app: x\n"})),
        ("m:\n- *app: x\n  b: '*app: c'", json!([{"shop": "x", "b": "*app: c"}])),
        ("m: {*app: x, b: {*app: \"c\"}}", json!({"shop": "x", "b": {"shop": "c"}})),
    ] {
        assert_eq!(
            one(&format!("a: &app shop\n{text}")),
            Ok(json!({"a": "shop", "m": expected})),
            "{text:?}"
        );
    }

    for text in ["a: &app shop\n*other: x", "a: b\n*app: x\nc: &app shop", "a:\n  *app: x"] {
        assert_eq!(read(text), [(1, Err((2, problem::ALIAS)))], "{text:?}");
    }
    assert_eq!(one("a: &app [shop]\n*app: x"), Err(problem::KEY));
    assert!(one("a: &app shop\nb: *app: x").is_err());
}

#[test]
fn duplicate_keys_are_reported_and_the_last_wins() {
    let repeated = |text: &str| {
        let root = documents(text).next().unwrap().root.unwrap_or_else(|error| panic!("{error:?}"));
        (root.value, repeated_keys(&root.repeated))
    };
    let (value, told) = repeated("{\"a\":1,\n\"a\":2}");
    let once = "a key appears twice in one map, first on line 1; keep one of them";
    assert_eq!((value, told.to_string().as_str()), (json!({"a": 2}), once));
    let mut text = (0..500).map(|number| format!("key-{number}: {number}\n")).collect::<Vec<_>>().concat();
    text.push_str("key-499: again\nkey-7: again\n");
    let (value, told) = repeated(&text);
    assert_eq!((value.as_object().unwrap().len(), &value["key-7"]), (500, &json!("again")));
    let twice = "2 keys appear twice in one map: on lines 500 and 501, on lines 8 and 502; keep one of each";
    assert_eq!(told.to_string(), twice);
}

#[test]
fn the_cause_is_named_where_something_is_mistyped() {
    let space = problem::lookalike('\u{a0}').unwrap();
    let quote = problem::lookalike('“').unwrap();

    for (text, line, problem) in [
        ("apiVersion: v1\nkind:Secret\nmetadata: {name: a}\n", 2, problem::MISSING_SPACE),
        ("kind:Secret\napiVersion: v1\n", 1, problem::MISSING_SPACE),
        ("a:\n  d: e\n  b:c\nf: g\n", 3, problem::MISSING_SPACE),
        ("a:\n- postgres:16\n- b: c: d\n", 3, problem::COLON),
        ("a: 1\nkind:\u{a0}Secret\nb: 2\n", 2, space.clone()),
        ("a:\n\u{a0}\u{a0}b: c\n", 2, space),
        ("a: “b: c”\n", 1, quote.clone()),
        ("{“a”: “b”}\n", 1, quote),
        ("a: don’t: x\n", 1, problem::COLON),
        ("{\n  // why\n  \"a\": 1\n}\n", 2, problem::COMMENT),
        ("{\n  \"a\": 1, // why\n  \"b\": 1\n}\n", 2, problem::COMMENT),
        ("{\n  \"a\": 1,\n\n}\n", 2, problem::TRAILING_COMMA),
        ("{\"a\": [\"é\",\n 2, ]}", 2, problem::TRAILING_COMMA),
        ("{}\n{}\n---\na: 1\n", 3, problem::NOT_JSON),
        ("a: 1\rb: 2\r---\rc: 3\r", 3, problem::CARRIAGE_RETURN),
        ("// why\n{\n  \"a\": 1\n}\n", 1, problem::COMMENT),
        ("```yaml\na: 1\n```\n", 1, problem::CODE_FENCE),
        ("a: 1\n{% if b %}\nb: 1\n{% endif %}\n", 2, problem::TEMPLATE),
    ] {
        assert_eq!(read(text)[0].1, Err((line, problem)), "{text:?}");
    }
}

#[test]
fn no_message_quotes_the_document() {
    for text in [
        "a: \"canary",
        "a: [canary",
        "a: canary: canary",
        "a: @canary",
        "a: !!int canary",
        "a: *canary",
        "? [canary]\n: 1",
        "a: !canary!x y",
        "a: \"\\canary\"",
        "%canary x\na: 1",
        "a: 'x'canary",
    ] {
        for document in documents(text) {
            let Err(error) = document.root else { panic!("{text:?} is readable") };
            assert!(!format!("{} {error:?}", error.problem).contains("canary"), "{text:?}");
        }
    }
}

#[test]
fn yaml_that_begins_like_json_is_read_with_a_warning() {
    for (text, is_warned) in
        [("{a: b}", true), ("{}\n---\na: b", true), ("---\n{a: b,}", false), ("{}{}", false)]
    {
        assert!(documents(text).all(|document| document.root.is_ok()), "{text:?}");
        assert_eq!(portability_warning(text).is_some(), is_warned, "{text:?}");
    }
}

#[test]
fn what_only_go_accepts_is_read_and_keeps_its_lines() {
    let text = "é: 'b'# c\n---\nd: [cat, -]\ne: \"it\\'s \\\\'\"# f\n---\ng: |\n  \"h\\'\"# [-]\ni: [-]\n---\nj: [-]\nk: \"\\q\"\n";
    let expected = [
        (1, Ok(json!({"é": "b"}))),
        (2, Ok(json!({"d": ["cat", "-"], "e": "it's \\'"}))),
        (3, Ok(json!({"g": "\"h\\'\"# [-]\n", "i": ["-"]}))),
        (4, Err((11, problem::QUOTES))),
    ];
    assert_eq!(read(text), expected);
    assert_eq!(one(&"- [-]\n".repeat(200)), Err(problem::LONE_DASH));
}
