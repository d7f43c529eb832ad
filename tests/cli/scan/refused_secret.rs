//! Tests Secrets that the API server would refuse.

use super::{expected, scan_file};
use crate::manifests::{deployment, external, with_target};

#[test]
fn a_secret_that_lacks_a_key_of_its_type_is_never_made() {
    let web = deployment("web", "other", "token");
    let scan = |type_: &str, keys: &str| {
        let maker = with_target(&format!("{{template: {{type: kubernetes.io/{type_}, data: {{{keys}}}}}}}"));
        scan_file("typed", &[&web, &maker], &["--made-elsewhere", "other"])
    };
    assert_eq!(scan("dockerconfigjson", ".dockerconfig: a"), expected(1, "error SecretNotMade"));
    assert_eq!(scan("tls", "tls.crt: a"), expected(1, "error SecretNotMade"));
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
