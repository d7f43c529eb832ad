//! Tests the guesses about a Secret that Covenant has delivered.

use super::*;
use crate::api::names::{ROTATED_AT_ANNOTATION, TENANT_SECRET_TYPE};

#[test]
fn a_line_break_that_covenant_has_delivered_blocks_no_restart() {
    for (is_delivered, blocks) in [(true, false), (false, true)] {
        let mut login = secret(&[(".pgpass", b"db:5432:app:app:made-up\n")]);
        login.type_ = TENANT_SECRET_TYPE.to_owned();
        if is_delivered {
            let time = SecretBytes::new("2026-01-01T00:00:00Z".into());
            login.annotations.insert(ROTATED_AT_ANNOTATION.to_owned(), time);
        }
        let report = evaluated(json!({}), Lookup::Found(login));
        assert_eq!(report.guesses.iter().any(|guess| guess.is_suspect), blocks);
    }
}
