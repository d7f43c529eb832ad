//! Tests `ImplausibleValue`, and the similar values that are right.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;

use super::objects::{
    certificate, found, mounting, mounting_whole, scan, secret, taking, taking_whole, text, web,
};
use crate::check::harness::check_input;

const WARNING: &str = "warning ImplausibleValue";

#[test]
fn a_final_line_break_quotes_and_spaces_matter_only_in_a_variable() {
    for password in ["CANARY\n", "CANARY\r", "\"CANARY\"", "'https://CANARY'", "CANARY "] {
        let cache = || secret("cache", json!({"password": password, "user": "app"}));
        assert_eq!(found(&[], &[cache(), web(taking("cache", &["password"]))]), WARNING);
        assert_eq!(found(&[], &[cache(), taking_whole("cache")]), WARNING);
        assert_eq!(found(&[], &[cache(), web(taking("cache", &["user"]))]), "");
        assert_eq!(found(&[], &[cache(), mounting_whole("cache")]), "");
    }
}

#[test]
fn the_advice_for_a_value_fits_its_cause() {
    for (value, advice) in [
        ("CANARY\n", "remove the line break; use printf instead of echo, and in YAML write |-"),
        ("CANARY\r", "Windows line ends"),
        // In another order, the `%` of an earlier escape would be encoded again.
        ("postgresql://app:12#CANARY@db/app", "first write % as %25, then # as %23"),
    ] {
        scan(&[], &[secret("db", json!({"a": value})), taking_whole("db")]).assert_prints(advice);
    }
}

#[test]
fn warning_points_at_the_line_of_the_value_and_never_shows_it() {
    let objects = [secret("db", json!({"a": "fine", "url": "postgresql://CANARY:12#CANARY@db:5432/app"}))];
    let line = text(&objects).lines().position(|line| line.contains("postgresql:")).unwrap() + 1;
    assert_eq!(scan(&["-o", "json"], &objects).json()["findings"][0]["line"], line);
    for format in ["text", "markdown", "sarif", "junit", "github"] {
        assert!(scan(&["-o", format], &objects).out.contains("percent-encoded"), "{format}");
    }
}

#[test]
fn placeholders_and_double_encoding_are_warnings() {
    let twice = |text: &str| STANDARD.encode(text);
    let (pem, _) = certificate(4000);
    for (key, value, expected) in [
        ("password", "CHANGE_ME".to_owned(), WARNING),
        ("password", "${PASSWORD}".to_owned(), WARNING),
        ("header", "CANARY <no value>".to_owned(), WARNING),
        ("url", "postgresql://app:CANARY@db:%!s(float64=5432)/app".to_owned(), WARNING),
        ("url", twice("postgresql://app:CANARY@db/app"), WARNING),
        ("account.json", twice(r#"{"key": "CANARY"}"#), WARNING),
        ("tls.crt", twice(&pem), WARNING),
        ("fernet-key", twice("CANARY is printable, and meant so"), ""),
        ("TUNNEL_TOKEN", twice(r#"{"a": "CANARY"}"#), ""),
    ] {
        assert_eq!(found(&[], &[secret("a", json!({key: value})), mounting_whole("a")]), expected, "{key}");
    }

    let mut filled_in = secret("a", json!({"password": "<password>"}));
    filled_in["metadata"]["annotations"] = json!({"avp.kubernetes.io/path": "secret/data/a"});
    assert_eq!(found(&[], &[filled_in, taking_whole("a")]), "");
}

#[test]
fn broken_expired_and_mismatched_certificates_are_warnings() {
    let ((valid, key), (expired, old_key)) = (certificate(4000), certificate(2020));
    let truncated: String = valid.split_inclusive('\n').take(3).collect();

    for (data, expected) in [
        (json!({"tls.crt": valid, "tls.key": key}), None),
        (json!({"tls.crt": "", "tls.key": ""}), None),
        (json!({"ca.crt": format!("{expired}{valid}")}), None),
        (json!({"tls.crt": expired, "tls.key": old_key}), Some("has expired")),
        (json!({"tls.crt": valid, "tls.key": old_key}), Some("does not belong")),
        (json!({"tls.crt": format!("{expired}{valid}"), "tls.key": key}), None),
        (json!({"tls.crt": key, "tls.key": ""}), Some("but no certificate")),
        (json!({"tls.crt": valid, "tls.key": valid}), Some("but no private key")),
        (json!({"tls.crt": valid, "tls.key": key.get(..93).unwrap()}), Some("is cut off")),
        (json!({"ca.crt": truncated}), Some("cannot be parsed")),
        (json!({"tls.crt": valid.replace('\n', " ")}), Some("cannot be parsed")),
    ] {
        let objects = [secret("tls", data), mounting_whole("tls")];
        assert_eq!(found(&[], &objects), expected.map_or("", |_| WARNING), "{expected:?}");
        assert!(scan(&[], &objects).out.contains(expected.unwrap_or_default()), "{expected:?}");
    }
}

#[test]
fn pem_with_escaped_line_breaks_is_explained() {
    let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "a"},
        "spec": {"secretRef": {"name": "a"}, "requiredKeys": [{"name": "key", "format": "PEM"}]}});
    for (separator, is_escaped) in [(r"\n", true), (r"\r\n", true), (" ", false)] {
        let value = ["-----BEGIN PRIVATE KEY-----", "CANARY==", "-----END PRIVATE KEY-----"].join(separator);
        let run = check_input(&["-"], &text(&[secret("a", json!({"key": value})), contract.clone()]));
        run.assert_code(1).assert_stdout_lacks("CANARY");
        assert_eq!(run.out.contains(r"line breaks are spelled \n"), is_escaped, "{}", run.out);
    }
}

#[test]
fn whether_a_value_is_wrong_depends_on_how_it_is_taken() {
    const WARNING: &str = "warning ImplausibleValue";
    let mut binary = secret("mail", json!({}));
    // These bytes are not UTF-8, which matters only in a variable.
    binary["data"] = json!({"TOKEN": "//79"});
    let key = ["BEGIN", "END"].map(|word| format!("-----{word} OPENSSH PRIVATE KEY-----")).join("\nCANARY\n");

    for (secret, as_variable, as_file) in [
        (binary, WARNING, ""),
        (secret("mail", json!({"TOKEN": null, "LOGIN": "ENC[AES256_GCM,data:x]"})), "", ""),
        (secret("mail", json!({"TOKEN": null})), WARNING, ""),
        // An OpenSSH key file needs its final line break.
        (secret("mail", json!({"TOKEN": key})), "", WARNING),
        (secret("mail", json!({"TOKEN": format!("{key}\n")})), "", ""),
    ] {
        assert_eq!(found(&[], &[secret.clone(), web(taking("mail", &["TOKEN"]))]), as_variable, "{secret}");
        let mounted = mounting(json!({"name": "v", "secret": {"secretName": "mail"}}), json!({}));
        assert_eq!(found(&[], &[secret.clone(), mounted]), as_file, "{secret}");
    }
}

#[test]
fn a_registry_without_credentials_is_no_login() {
    for (login, expected) in [(json!({}), "warning ImplausibleValue"), (json!({"auth": "CANARY"}), "")] {
        let config = json!({"auths": {"registry.example.com": login}, "credsStore": "desktop"});
        let mut pull = secret("pull", json!({".dockerconfigjson": config.to_string()}));
        pull["type"] = json!("kubernetes.io/dockerconfigjson");
        assert_eq!(
            found(&[], &[pull, web(json!({"containers": [], "imagePullSecrets": [{"name": "pull"}]}))]),
            expected
        );
    }
}

#[test]
fn a_login_with_a_field_that_is_not_text_is_reported() {
    for (login, expected) in [
        (json!({"username": "u", "password": ["CANARY"]}), "warning ImplausibleValue"),
        (json!({"Username": 7, "password": "CANARY"}), "warning ImplausibleValue"),
        (json!({"auth": "CANARY", "email": false}), "warning ImplausibleValue"),
        (json!({"auth": {}}), "warning ImplausibleValue"),
        (json!({"auth": "CANARY", "email": null, "expires": 7}), ""),
    ] {
        let config = json!({"auths": {"r.example.com": login}});
        let mut pull = secret("pull", json!({".dockerconfigjson": config.to_string()}));
        pull["type"] = json!("kubernetes.io/dockerconfigjson");
        let objects = [pull, web(json!({"containers": [], "imagePullSecrets": [{"name": "pull"}]}))];
        assert_eq!(found(&[], &objects), expected, "{login}");
    }
}
