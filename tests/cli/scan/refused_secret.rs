//! Tests Secrets that the API server would refuse.

use super::{expected, scan_file};
use crate::manifests::{deployment, external, with_target};
use crate::repository::Repository;

#[test]
fn a_secret_that_lacks_a_key_of_its_type_is_never_made() {
    let web = deployment("web", "other", "token");
    let scan = |type_: &str, keys: &str| {
        let keys = keys.replace(": a", ": '{{ .token }}'");
        let maker = with_target(&format!("{{template: {{type: kubernetes.io/{type_}, data: {{{keys}}}}}}}"));
        scan_file("typed", &[&web, &maker], &["--made-elsewhere", "other"])
    };
    assert_eq!(scan("dockerconfigjson", ".dockerconfig: a"), expected(1, "error SecretRefused"));
    assert_eq!(scan("tls", "tls.crt: a"), expected(1, "error SecretRefused"));
    assert_eq!(scan("tls", "tls.crt: a, tls.key: b"), expected(0, ""));
    assert_eq!(scan("tls", "tls.crt: a, '${KEY}': b"), expected(0, ""));
    assert_eq!(scan("basic-auth", "password: a"), expected(0, ""));
}

#[test]
fn a_secret_with_an_invalid_name_is_never_made() {
    for (name, code) in
        [("myMail", 1), ("my_mail", 1), ("mail-", 1), ("mail-ENV", 0), ("'mail-${env}'", 0), ("a.b", 0)]
    {
        let found =
            scan_file("invalid-name", &[&deployment("web", name, "token"), &external(name, "token")], &[]);
        assert_eq!(found.code, code, "{name}: {}", found.findings);
    }
}

#[test]
fn ignoring_a_missing_secret_does_not_hide_a_refused_one() {
    let repository = Repository::new("refused");
    repository.file("mail.yaml", &with_target("{template: {type: kubernetes.io/tls}}"));

    for (ignored, code) in [("SecretNotMade", 1), ("SecretRefused", 0)] {
        repository
            .file(".covenant.yaml", &format!("scan: {{ignore: [{{finding: {ignored}, secret: mail}}]}}\n"));
        assert_eq!(repository.scan(&[]).code, code, "{ignored}");
    }
}
