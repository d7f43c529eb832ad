//! Tests how commands are taken out of messages.

use harness::advice::extract::{SHELL, SQL, commands, is_simple};

#[test]
fn a_command_ends_where_the_prose_resumes() {
    let message = "To re-open it: kubectl patch a -p '[\"b. c\"]' (needs the verb reopen). Or: covenant x.";
    assert_eq!(commands(message, &SHELL), ["kubectl patch a -p '[\"b. c\"]'", "covenant x"]);
    let message = "A DROP DATABASE failed. Run: ALTER ROLE \"a\"\"; b\" LOGIN; DO $$BEGIN; END$$; Then its owner runs \
                   CREATE EXTENSION c in the database d. Note: e";
    assert_eq!(
        commands(message, &SQL),
        ["ALTER ROLE \"a\"\"; b\" LOGIN; DO $$BEGIN; END$$", "CREATE EXTENSION c"]
    );
}

#[test]
fn scripts_patches_and_two_commands_are_not_simple() {
    assert!(is_simple("Run: DROP ROLE a; DROP ROLE b; Or: covenant revoke pgt/a"));
    for advice in [
        "kubectl a && kubectl b",
        "kubectl a=$(date)",
        "kubectl patch --type=json",
        "kubectl a. Or: covenant b",
    ] {
        assert!(!is_simple(&format!("Run: {advice}")), "{advice}");
    }
}
