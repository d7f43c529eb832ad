//! Test cases for the `malformed-reviews` check: unusual or broken AdmissionReviews, each with its expected response. The
//! "envelope" is the part of a review around the object.

use harness::reviews::{four_kib, four_kib_faulty, many, review};
use serde_json::{Value, json};

/// How the webhook must respond to a test case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Expected {
    /// The object is allowed.
    Allowed,
    /// The object is refused, with this code in `response.status`.
    Refused(u64),
    /// The webhook returns this HTTP error instead of a verdict, so the API server would apply its `failurePolicy`.
    Http(u16),
}

pub(super) struct Case {
    pub(super) name: String,
    pub(super) body: Vec<u8>,
    pub(super) expected: Expected,
}

const UNREADABLE: Expected = Expected::Http(400);
const INVALID: Expected = Expected::Refused(422);

/// The `request.uid` in the test cases.
pub(super) const UID: &str = "705ab4f5-6393-11e8-b7cc-42010a800002";

pub(super) fn all() -> Vec<Case> {
    let mut cases = tolerated();
    cases.extend(broken());
    cases.extend(objects());
    cases
}

fn case(name: impl Into<String>, body: impl Into<Vec<u8>>, expected: Expected) -> Case {
    Case { name: name.into(), body: body.into(), expected }
}

fn create(object: &Value) -> String {
    review("CREATE", "SecretContract", object, &Value::Null)
}

/// Returns edits to an AdmissionReview that must not affect whether the webhook allows it. They leave the reviewed object
/// unchanged. Each edit is (test case name, text to find, replacement).
fn changes() -> Vec<(&'static str, String, String)> {
    let user = json!({"username": "dev", "groups": ["developers", "system:authenticated"]});
    let user = format!("\"userInfo\":{user},");
    let options = ",\"options\":{\"apiVersion\":\"meta.k8s.io/v1\",\"kind\":\"CreateOptions\"}";
    let extra = many(1000, |number| format!("\"k{number}\":[\"v\"],"));
    let with = |text: &str| text.to_owned();
    let mut all: Vec<_> = [
        (
            "an unknown field",
            "{\"kind\":\"AdmissionReview\"",
            with("{\"future\":{\"a\":[1]},\"kind\":\"AdmissionReview\""),
        ),
        ("an unknown field of the request", "\"operation\"", with("\"future\":[{}],\"operation\"")),
        (
            "a response beside the request",
            "\"request\"",
            with("\"response\":{\"uid\":\"x\",\"allowed\":true},\"request\""),
        ),
        ("dryRun null", "\"dryRun\":false", with("\"dryRun\":null")),
        ("no dryRun", "\"dryRun\":false,", String::new()),
        ("dryRun", "\"dryRun\":false", with("\"dryRun\":true")),
        ("name null", "\"name\":\"payments\",\"namespace\"", with("\"name\":null,\"namespace\"")),
        ("no name", "\"name\":\"payments\",\"namespace\"", with("\"namespace\"")),
        ("namespace null", "\"namespace\":\"shop\",\"operation\"", with("\"namespace\":null,\"operation\"")),
        ("no namespace", "\"namespace\":\"shop\",\"operation\"", with("\"operation\"")),
        ("subResource null", "\"operation\"", with("\"subResource\":null,\"operation\"")),
        ("subResource empty", "\"operation\"", with("\"subResource\":\"\",\"operation\"")),
        ("no oldObject", "\"oldObject\":null,", String::new()),
        ("spaces", "\"dryRun\":false", with("\n\t \"dryRun\" : \r\n false")),
        ("escapes", "\"operation\":\"CREATE\"", with("\"operation\":\"\\u0043REATE\"")),
        ("an escaped field name", "\"operation\"", with("\"oper\\u0061tion\"")),
        (
            "a PartialObjectMetadata as options",
            "\"kind\":\"CreateOptions\"",
            with("\"kind\":\"PartialObjectMetadata\""),
        ),
    ]
    .into_iter()
    .map(|(name, from, to)| (name, from.to_owned(), to))
    .collect();
    for (name, value) in [
        ("no userInfo", String::new()),
        ("userInfo null", with("\"userInfo\":null,")),
        ("userInfo a list", with("\"userInfo\":[],")),
        ("a null group", with("\"userInfo\":{\"groups\":[null]},")),
        ("extra null", with("\"userInfo\":{\"extra\":null},")),
        ("a null in extra", with("\"userInfo\":{\"extra\":{\"a\":null,\"b\":[null]}},")),
        ("1,000 extras", format!("\"userInfo\":{{\"extra\":{{{extra}\"z\":[]}}}},")),
        ("odd names", with("\"userInfo\":{\"username\":\"a\\u0000\\u202e\\ud83d\\ude00\\n\\u001b[31m\"},")),
    ] {
        all.push((name, user.clone(), value));
    }
    for (name, value) in [
        ("no options", String::new()),
        ("options null", with(",\"options\":null")),
        ("options a number", with(",\"options\":5")),
        ("options a text", with(",\"options\":\"x\"")),
        ("options deep", format!(",\"options\":{}{}", "[".repeat(5000), "]".repeat(5000))),
    ] {
        all.push((name, options.to_owned(), value));
    }
    all
}

fn tolerated() -> Vec<Case> {
    let (good, faulty) = (create(&four_kib()), create(&four_kib_faulty()));
    let mut cases = vec![
        case("as it is", good.clone(), Expected::Allowed),
        case("with faults", faulty.clone(), Expected::Refused(422)),
    ];
    for (name, from, to) in changes() {
        assert!(good.contains(&from), "{name}: {from}");
        cases.push(case(name, good.replacen(&from, &to, 1), Expected::Allowed));
        cases.push(case(
            format!("{name}, with faults"),
            faulty.replacen(&from, &to, 1),
            Expected::Refused(422),
        ));
    }
    // The webhook does not validate these operations, kinds and subresources, so it must allow even an invalid object.
    for (name, from, to) in [
        ("an operation that is not known", "\"operation\":\"CREATE\"", "\"operation\":\"TELEPORT\""),
        ("CONNECT", "\"operation\":\"CREATE\"", "\"operation\":\"CONNECT\""),
        ("DELETE", "\"operation\":\"CREATE\"", "\"operation\":\"DELETE\""),
        ("no operation", "\"operation\":\"CREATE\",", ""),
        ("operation null", "\"operation\":\"CREATE\"", "\"operation\":null"),
        ("another group", "\"kind\":{\"group\":\"secrets.codepop.tech\"", "\"kind\":{\"group\":\"apps\""),
        ("another kind", "\"kind\":\"SecretContract\",\"version\"", "\"kind\":\"Deployment\",\"version\""),
        (
            "kind null",
            "\"kind\":{\"group\":\"secrets.codepop.tech\",\"kind\":\"SecretContract\",\"version\":\"v1alpha1\"}",
            "\"kind\":null",
        ),
        ("a subresource", "\"operation\"", "\"subResource\":\"status\",\"operation\""),
    ] {
        assert!(faulty.contains(from), "{name}: {from}");
        cases.push(case(name, faulty.replacen(from, to, 1), Expected::Allowed));
    }
    cases
}

fn broken() -> Vec<Case> {
    let good = create(&four_kib());
    let mut cases = Vec::new();
    let after_uid = good.find(UID).unwrap() + UID.len() + 1;
    for share in 1..=20 {
        let end = after_uid + (good.len() - 1 - after_uid) * share / 20;
        cases.push(case(format!("cut off after {end} bytes"), &good.as_bytes()[..end], UNREADABLE));
    }
    for end in [0, 1, 20, after_uid - 20] {
        cases.push(case(format!("cut off before its uid, at {end}"), &good.as_bytes()[..end], UNREADABLE));
    }
    for (name, body) in [
        ("two reviews", format!("{good}{good}")),
        ("something behind", format!("{good}x")),
        (
            "a field of the envelope twice",
            good.replacen("\"request\":", "\"apiVersion\":\"admission.k8s.io/v1\",\"request\":", 1),
        ),
        ("two uids", good.replacen("\"operation\"", "\"uid\":\"other\",\"operation\"", 1)),
        ("two objects", good.replacen("\"oldObject\"", "\"object\":{},\"oldObject\"", 1)),
        ("two operations", good.replacen("\"dryRun\"", "\"operation\":\"DELETE\",\"dryRun\"", 1)),
        ("v1beta1", good.replacen("admission.k8s.io/v1\"", "admission.k8s.io/v1beta1\"", 1)),
        ("v2", good.replacen("admission.k8s.io/v1\"", "admission.k8s.io/v2\"", 1)),
        ("another kind of envelope", good.replacen("\"AdmissionReview\"", "\"ConversionReview\"", 1)),
        ("no version", good.replacen("\"apiVersion\":\"admission.k8s.io/v1\",", "", 1)),
        (
            "a lone surrogate",
            good.replacen("\"name\":\"payments\",\"namespace\"", "\"name\":\"\\ud800\",\"namespace\"", 1),
        ),
        ("an operation that is a number", good.replacen("\"CREATE\"", "5", 1)),
        ("dryRun that is a text", good.replacen("\"dryRun\":false", "\"dryRun\":\"no\"", 1)),
        ("a control character in a text", good.replacen("\"shop\"", "\"sh\u{1}op\"", 1)),
        ("a comma too many", good.replacen(",\"dryRun\"", ",,\"dryRun\"", 1)),
        ("a comment", good.replacen("\"dryRun\"", "/* no */\"dryRun\"", 1)),
        ("an object that is cut", good.replacen("\"oldObject\":null", "\"oldObject\":nul", 1)),
        ("a number that is none", good.replacen("\"dryRun\":false", "\"dryRun\":false,\"x\":01", 1)),
    ] {
        cases.push(case(name, body, UNREADABLE));
    }
    let no_uid = |text: &str| good.replacen(&format!("\"uid\":\"{UID}\","), text, 1);
    for (name, body) in [
        ("no uid", no_uid("")),
        ("uid null", no_uid("\"uid\":null,")),
        ("uid empty", no_uid("\"uid\":\"\",")),
        ("uid a number", no_uid("\"uid\":5,")),
        ("no request", "{\"kind\":\"AdmissionReview\",\"apiVersion\":\"admission.k8s.io/v1\"}".to_owned()),
        (
            "request null",
            "{\"kind\":\"AdmissionReview\",\"apiVersion\":\"admission.k8s.io/v1\",\"request\":null}"
                .to_owned(),
        ),
        (
            "request a list",
            "{\"kind\":\"AdmissionReview\",\"apiVersion\":\"admission.k8s.io/v1\",\"request\":[]}".to_owned(),
        ),
        ("a list", format!("[{good}]")),
        ("a text", "\"AdmissionReview\"".to_owned()),
        ("a number", "5".to_owned()),
        ("null", "null".to_owned()),
        ("spaces alone", "  \n".to_owned()),
        ("nested without end", "[".repeat(1_000_000)),
    ] {
        cases.push(case(name, body, UNREADABLE));
    }
    let mut bytes = good.clone().into_bytes();
    let place = good.find("\"shop\"").unwrap() + 1;
    bytes[place] = 0xff;
    cases.push(case("bytes that are no UTF-8", bytes, UNREADABLE));
    cases.push(case("a byte order mark", format!("\u{feff}{good}"), UNREADABLE));
    cases
}

/// Builds a CREATE review with this raw JSON text as `request.object`.
fn of(object: &str) -> String {
    create(&json!("OBJECT")).replacen("\"OBJECT\"", object, 1)
}

fn with_spec(spec: &str) -> String {
    of(&format!(
        r#"{{"apiVersion":"secrets.codepop.tech/v1alpha1","kind":"SecretContract","metadata":{{"name":"payments"}},"spec":{spec}}}"#
    ))
}

/// Builds a review of a valid SecretContract, and adds `field` (raw JSON) to the spec.
fn with_field(field: &str) -> String {
    with_spec(&format!(r#"{{"secretRef":{{"name":"s"}},{field}}}"#))
}

/// Builds a review of a valid SecretContract, and adds `field` (raw JSON) to `requiredKeys[0]`.
fn with_key(field: &str) -> String {
    with_field(&format!(r#""requiredKeys":[{{"name":"a",{field}}}]"#))
}

fn objects() -> Vec<Case> {
    let refused = [
        ("an empty object", of("{}"), INVALID),
        ("a list as object", of("[]"), UNREADABLE),
        ("a text as object", of("\"x\""), UNREADABLE),
        ("a number as object", of("5"), UNREADABLE),
        ("a spec that is a text", with_spec("\"hello\""), INVALID),
        ("a spec that is null", with_spec("null"), INVALID),
        ("a spec that is a list", with_spec("[]"), INVALID),
        ("keys that are no list", with_field("\"requiredKeys\":5"), INVALID),
        ("keys that are numbers", with_field("\"requiredKeys\":[1,null,[]]"), INVALID),
        ("a length that is 1.5", with_key("\"minLength\":1.5"), INVALID),
        ("a length beyond all integers", with_key("\"minLength\":99999999999999999999"), INVALID),
        ("a length of -1", with_key("\"minLength\":-1"), INVALID),
        ("a pattern that is costly to compile", with_key("\"pattern\":\"((a{1000}){1000}){1000}\""), INVALID),
        ("a number beyond all ranges", with_field("\"x\":1e400"), UNREADABLE),
        ("a lone surrogate", with_key("\"envName\":\"\\udc00\""), UNREADABLE),
        (
            "odd characters in a name",
            with_key("\"envName\":\"a\\u0000\\n\\u001b[31m\\u202e\\ud83d\\ude00\""),
            INVALID,
        ),
    ];
    let allowed = [
        ("a length of 1.0", with_key("\"minLength\":1.0")),
        ("a length of 1e1", with_key("\"minLength\":1e1")),
        ("a length of -0", with_key("\"minLength\":-0")),
        ("object null", of("null")),
    ];
    refused
        .into_iter()
        .chain(large_objects())
        .map(|(name, body, expected)| case(name, body, expected))
        .chain(allowed.into_iter().map(|(name, body)| case(name, body, Expected::Allowed)))
        .collect()
}

fn large_objects() -> [(&'static str, String, Expected); 7] {
    let nested = |depth: usize| with_spec(&format!("{}{}", "[".repeat(depth), "]".repeat(depth)));
    let megabyte = "x".repeat(1 << 20);
    [
        ("nested 129 deep", nested(129), UNREADABLE),
        ("nested 10,000 deep", nested(10_000), UNREADABLE),
        ("nested a million deep", nested(1_000_000), UNREADABLE),
        ("a million digits", with_field(&format!("\"x\":{}", "9".repeat(1_000_000))), UNREADABLE),
        ("a name of a megabyte", with_key(&format!("\"envName\":\"{megabyte}\"")), INVALID),
        ("a field name of a megabyte", with_field(&format!("\"{megabyte}\":1")), INVALID),
        (
            "a hundred thousand fields",
            with_field(many(100_000, |number| format!("\"f{number}\":1,")).trim_end_matches(',')),
            INVALID,
        ),
    ]
}
