//! Tests the warning for a pattern whose meaning YAML has changed.

use super::harness::{SECRET, check_input, contract};

#[test]
fn a_forbidden_pattern_either_forbids_or_gets_a_warning() {
    for (written, code, words) in [
        ("|\n      ^CANARY", 0, "has a line break"),
        (">\n      ^CANARY", 0, "has a line break"),
        (r#""\bCANARY""#, 0, "has a backspace"),
        ("|-\n      ^CANARY", 1, "matches the rule's forbiddenPattern"),
        (r"'\bCANARY'", 1, "matches the rule's forbiddenPattern"),
    ] {
        let spec = format!(
            "\n  secretRef: {{name: web}}\n  requiredKeys:\n  - name: token\n    forbiddenPattern: {written}"
        );
        let run = check_input(&["-o", "json", "-"], &format!("{}---\n{SECRET}", contract("web", &spec)));

        let report = run.json();
        let result = &report["results"][0];
        assert_eq!((run.code, result["verdict"].as_str()), (code, Some("Valid")), "{}", run.out);
        assert!(result["findings"][0]["message"].as_str().unwrap().contains(words), "{}", run.out);
        assert_eq!(result["findings"][0]["severity"] == "warning", code == 0, "{}", run.out);
    }
}
