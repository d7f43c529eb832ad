//! Tests the warning for a pattern whose meaning YAML has changed.

use super::harness::{SECRET, check_input, contract};

#[test]
fn a_forbidden_pattern_that_yaml_has_changed_gets_a_warning_and_approves_nothing() {
    for (written, is_changed, words) in [
        ("|\n      ^CANARY", true, "has a line break"),
        (">\n      ^CANARY", true, "has a line break"),
        (r#""\bCANARY""#, true, "has a backspace"),
        ("|-\n      ^CANARY", false, "matches the rule's forbiddenPattern"),
        (r"'\bCANARY'", false, "matches the rule's forbiddenPattern"),
    ] {
        let spec = format!(
            "\n  secretRef: {{name: web}}\n  requiredKeys:\n  - name: token\n    forbiddenPattern: {written}"
        );
        let run = check_input(&["-o", "json", "-"], &format!("{}---\n{SECRET}", contract("web", &spec)));

        let report = run.json();
        let result = &report["results"][0];
        assert_eq!((run.code, result["verdict"].as_str()), (1, Some("Valid")), "{}", run.out);
        let findings = result["findings"].as_array().unwrap().iter();
        let findings = findings.filter(|finding| finding["message"].as_str().unwrap().contains(words));
        let mut severities: Vec<_> = findings.map(|finding| finding["severity"].as_str().unwrap()).collect();
        severities.sort_unstable();
        assert_eq!(
            severities,
            if is_changed { &["error", "warning"][..] } else { &["error"] },
            "{}",
            run.out
        );
    }
}
