//! Tests that `scan` evaluates each root separately.

use crate::manifests::external;
use crate::repository::Repository;
use crate::scan::expected;

#[test]
fn overlays_do_not_see_each_others_makers() {
    let repository = Repository::with_overlays("overlays", &["dev", "prod"]);
    assert_eq!(repository.scan(&["--complete"]), expected(0, ""));
    repository.file("prod/mail.yaml", &external("mail", "login"));
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
    repository.overlay("prod", "", &[]);
    let left_out = "MakerLeftOut base/web.yaml:10 [prod]";
    assert_eq!(repository.scan(&[]), expected(0, &format!("warning {left_out}")));
    assert_eq!(repository.scan(&["--strict"]), expected(1, &format!("warning {left_out}")));
    assert_eq!(repository.scan(&["--complete"]), expected(1, "error SecretNotMade base/web.yaml:10 [prod]"));
    assert_eq!(repository.scan(&["--made-elsewhere", "mail", "--strict"]), expected(0, ""));
}

#[test]
fn makers_in_other_roots_count_unless_the_root_has_its_own() {
    let repository = Repository::with_overlays("borrow", &[]);
    repository.kustomization("secrets/dev", "", &[("mail.yaml", &external("mail", "login"))]);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [base]"));
    repository.kustomization("secrets/prod", "", &[("mail.yaml", &external("mail", "token"))]);
    // The files do not say which of the two the workload gets.
    assert_eq!(
        repository.scan(&["--complete"]),
        expected(0, "note ClusterUncertain base/web.yaml:10 [base]")
    );
    // If an overlay has its own ExternalSecret for `mail`, the scan ignores the ExternalSecrets in other folders.
    repository.overlay("prod", "", &[("mail.yaml", &external("mail", "other"))]);
    assert_eq!(repository.scan(&[]), expected(1, "error KeyNotMade base/web.yaml:10 [prod]"));
}
