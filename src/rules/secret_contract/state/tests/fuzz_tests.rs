//! Fuzzes the checks of text values: for implausible values, and for the part of a URI that fails.

use super::*;
use crate::fuzz::check;

#[test]
fn no_message_has_a_part_of_a_mutated_value() {
    let samples = [
        "postgres://CANARY:CANARY@CANARY:5432/CANARY?CANARY=1",
        "postgres://CANARY:CANARY@CANARY:%!s(float64=5432)/CANARY",
        "\"https://CANARY/CANARY\"",
        "CANARY <no value>",
        " CANARY",
        "'CANARY'",
    ];
    let spec = json!({"requiredKeys": [{"name": "any"}, {"name": "uri", "format": "URI"}],
        "policy": {"requirePlausibleValues": true}});

    check(2_000, &samples.map(Vec::from), |value| {
        let report = evaluated(spec.clone(), Lookup::Found(secret(&[("any", value), ("uri", value)])));
        assert!(!format!("{report:?}").contains("CANA"));
        // A number could be a position in the value.
        let mut summaries =
            report.violations.iter().map(|violation| violation.text.summary.replace("base64", ""));
        assert!(summaries.all(|summary| !summary.contains(|letter: char| letter.is_ascii_digit())));
        report.violations.is_empty()
    });
}
