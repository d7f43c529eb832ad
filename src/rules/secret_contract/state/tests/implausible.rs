//! Tests which implausible values are violations, which get only a note, and which similar values pass.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::*;
use crate::rules::plausibility::Implausible::{
    self, CutOff, EncodedTwice, Mismatched, NoCertificate, NoPrivateKey, OneLinePem, Padded, Quoted,
    TemplateError,
};

const TLS: &str = "kubernetes.io/tls";

/// Keys, each with its problem.
type Problems<'a> = &'a [(&'a str, Implausible)];

/// A new certificate, its private key, a signing request and the public key, all as PEM.
struct Pair {
    certificate: String,
    key: String,
    request: String,
    public_key: String,
}

impl Pair {
    fn new() -> Self {
        let key = rcgen::KeyPair::generate().unwrap();
        let params = rcgen::CertificateParams::default();
        Self {
            certificate: params.self_signed(&key).unwrap().pem(),
            key: key.serialize_pem(),
            request: params.serialize_request(&key).unwrap().pem().unwrap(),
            public_key: key.public_key_pem(),
        }
    }
}

fn strict(type_: &str, rules: Value, data: &[(&str, &[u8])]) -> Report {
    let mut secret = secret(data);
    secret.type_ = type_.into();
    let spec = json!({"requiredKeys": rules, "policy": {"requirePlausibleValues": true}});
    evaluated(spec, Lookup::Found(secret))
}

fn of_pair(type_: &str, certificate: impl AsRef<[u8]>, key: impl AsRef<[u8]>) -> Report {
    strict(type_, json!([]), &[("tls.crt", certificate.as_ref()), ("tls.key", key.as_ref())])
}

/// Compares whole messages, which also shows that they have no part of a value.
#[track_caller]
fn assert_reports(report: &Report, violations: Problems<'_>, notes: Problems<'_>, case: &str) {
    let text = |(key, implausible): &(&str, Implausible)| format!("\"{key}\" {}", implausible.error());
    let found: Vec<_> = report.violations.iter().map(|it| it.text.summary.to_string()).collect();
    assert_eq!(found, violations.iter().map(text).collect::<Vec<_>>(), "{case}");
    let remarks: Vec<_> =
        report.notes.iter().map(|(_, note)| note.trim_start_matches("the value of ")).collect();
    assert_eq!(remarks, notes.iter().map(text).collect::<Vec<_>>(), "{case}");
    assert_eq!(reported(report, Is::Ready).0, if violations.is_empty() { True } else { False }, "{case}");
}

fn without_line(pem: &str, number: usize) -> String {
    let mut lines: Vec<_> = pem.split_inclusive('\n').collect();
    lines.remove(number);
    lines.concat()
}

fn first_lines(pem: &str, count: usize) -> String {
    pem.split_inclusive('\n').take(count).collect()
}

#[test]
fn a_pair_that_no_program_could_load_is_a_violation() {
    let Pair { certificate, key, request, public_key } = &Pair::new();
    let parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
    let swapped = [("tls.crt", NoCertificate), ("tls.key", NoPrivateKey)];
    let cases: &[(&str, &str, Problems<'_>)] = &[
        (key, certificate, &swapped),
        (&format!("{parameters}{key}"), certificate, &swapped),
        (request, key, &[("tls.crt", NoCertificate)]),
        (certificate, certificate, &[("tls.key", NoPrivateKey)]),
        (certificate, public_key, &[("tls.key", NoPrivateKey)]),
        (certificate, &first_lines(key, 1), &[("tls.key", CutOff)]),
        (certificate, &first_lines(key, 3), &[("tls.key", CutOff)]),
        (certificate, key.split_at(90).0, &[("tls.key", CutOff)]),
        (certificate, key.trim_end().strip_suffix(" KEY-----").unwrap(), &[("tls.key", CutOff)]),
        (certificate, &without_line(key, 2), &[("tls.key", CutOff)]),
        (certificate, &format!("{certificate}{}", first_lines(key, 2)), &[("tls.key", CutOff)]),
        (&first_lines(certificate, 3), key, &[("tls.crt", CutOff)]),
        (&without_line(certificate, 2), key, &[("tls.crt", CutOff)]),
        (certificate, &Pair::new().key, &[("tls.key", Mismatched)]),
    ];

    for (number, (certificate, key, violations)) in cases.iter().enumerate() {
        for type_ in [TLS, "Opaque"] {
            assert_reports(&of_pair(type_, certificate, key), violations, &[], &format!("{number}, {type_}"));
        }
    }
}

#[test]
fn a_pair_that_some_program_might_load_passes() {
    let Pair { certificate, key, public_key, .. } = &Pair::new();
    let other = Pair::new();
    let both = format!("{key}{certificate}");
    let with_headers = "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n\
        MIICAAAA\n-----END EC PRIVATE KEY-----\n";
    let cases: &[(&str, &str)] = &[
        (certificate, key),
        ("", ""),
        ("stand-in", "stand-in"),
        (public_key, key),
        (&both, &both),
        (&both, ""),
        (&format!("{}{certificate}", key.trim_end()), &format!("{}{key}", certificate.trim_end())),
        (&format!("subject=web\n{certificate}"), &format!("\u{feff}{key}")),
        (&certificate.replace('\n', "\r\n"), key.trim_end()),
        (certificate, with_headers),
        (certificate, &other.key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY")),
        (certificate, "-----BEGIN PRIVATE KEY-----\n${KEY}\n-----END PRIVATE KEY-----\n"),
        (certificate, &first_lines(key, 2).replace("PRIVATE KEY", "PKCS#11 PROVIDER URI")),
        (&certificate.replace("CERTIFICATE", "PKCS7"), key),
        (&format!("{certificate}{}", first_lines(&other.certificate, 2)), key),
        // Go skips a block that has no end.
        (certificate, &format!("{}{key}", first_lines(key, 2))),
        (certificate, &format!("{}{key}", first_lines(&other.key, 4))),
        (&format!("{}{certificate}", first_lines(&other.certificate, 3)), key),
    ];

    let der = |text: &str| pem::parse(text).unwrap().into_contents();
    for type_ in [TLS, "Opaque"] {
        for (number, (certificate, key)) in cases.iter().enumerate() {
            assert_reports(&of_pair(type_, certificate, key), &[], &[], &format!("{number}, {type_}"));
        }
        assert_reports(&of_pair(type_, der(certificate), der(key)), &[], &[], "DER");
    }
}

#[test]
fn only_a_tls_secret_must_have_plain_pem_and_its_leaf_first() {
    let Pair { certificate, key, .. } = &Pair::new();
    let leaf_last = format!("{}{certificate}", Pair::new().certificate);
    let twice = [("tls.crt", EncodedTwice), ("tls.key", EncodedTwice)];
    let encoded = |type_| of_pair(type_, STANDARD.encode(certificate), STANDARD.encode(key));

    assert_reports(&encoded(TLS), &twice, &[], "base64");
    assert_reports(&encoded("Opaque"), &[], &[], "base64");

    assert_reports(&of_pair(TLS, &leaf_last, key), &[("tls.key", Mismatched)], &[], "leaf last");
    assert_reports(&of_pair("Opaque", &leaf_last, key), &[], &[], "leaf last");
    assert_reports(&of_pair("Opaque", leaf_last.replace("-\n-", "--"), key), &[], &[], "joined");
    assert_reports(&of_pair("Opaque", &leaf_last, Pair::new().key), &[("tls.key", Mismatched)], &[], "chain");

    for separator in [" ", "\\n"] {
        let one_line = key.replace('\n', separator);
        assert_reports(&of_pair(TLS, certificate, &one_line), &[], &[("tls.key", OneLinePem)], separator);
        assert_reports(&of_pair("Opaque", certificate, &one_line), &[], &[], separator);
    }
}

#[test]
fn an_rsa_key_without_line_breaks_is_not_taken_for_another_key() {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).unwrap();
    let certificate = rcgen::CertificateParams::default().self_signed(&key).unwrap().pem();
    for separator in [" ", ""] {
        let one_line = key.serialize_pem().replace('\n', separator);
        assert_reports(&of_pair(TLS, &certificate, &one_line), &[], &[("tls.key", OneLinePem)], separator);
        assert_reports(&of_pair("Opaque", &certificate, &one_line), &[], &[], separator);
    }
    assert_reports(
        &of_pair(TLS, &certificate, Pair::new().key),
        &[("tls.key", Mismatched)],
        &[],
        "other key",
    );
}

#[test]
fn an_opaque_secret_has_a_pair_only_if_the_contract_covers_both_keys() {
    let Pair { certificate, .. } = &Pair::new();
    let foreign = Pair::new().key;
    for (key, problem) in [(&foreign, Mismatched), (certificate, NoPrivateKey)] {
        let data = [("tls.crt", certificate.as_bytes()), ("tls.key", key.as_bytes())];
        let both = json!([{"name": "tls.crt"}, {"name": "tls.key"}]);
        assert_reports(&strict("Opaque", both, &data), &[("tls.key", problem)], &[], "both");
        for name in ["tls.crt", "tls.key"] {
            assert_reports(&strict("Opaque", json!([{"name": name}]), &data), &[], &[], name);
        }
        assert_reports(&strict("Opaque", json!([]), &data[1..]), &[], &[], "alone");
    }
    // The type requires a `tls.key`, so the Secret of a CA may have a stand-in that nothing reads.
    let data = [("tls.crt", certificate.as_bytes()), ("tls.key", certificate.as_bytes())];
    assert_reports(&strict(TLS, json!([{"name": "tls.crt"}]), &data), &[], &[], "stand-in");
}

fn of_value(rule: Value, value: &str) -> Report {
    let name = rule["name"].as_str().unwrap().to_owned();
    strict("Opaque", json!([rule]), &[(&name, value.as_bytes())])
}

#[test]
fn the_error_of_a_go_template_is_a_violation() {
    for value in [
        "postgres://app:pw@db:%!s(float64=5432)/app",
        "postgres://app:%!s(<nil>)@db/app",
        "Bearer <no value>",
        "Bearer <no value>\n",
        "\"db:%!d(string=80)\"",
        "db:%!s(MISSING)",
        "db%!(EXTRA int=1)",
        "postgres://app:x%!@(MISSING)db/app",
        "postgres://app:x%!@(string=db)/app",
        "postgres://app:<nil>@db/app",
        "redis://:%3Cnil%3E@cache:6379",
        "postgresql+psycopg_async://app:%3Cno+value%3E@db/app",
        "postgres://app:%3Cno%20value%3E@db/app",
        r#"{"login": {"token": "<no value>"}}"#,
    ] {
        assert_reports(&of_value(json!({"name": "a"}), value), &[("a", TemplateError)], &[], value);
    }

    for value in [
        "x7%!kQ",
        "x7%!s(kQ=1)",
        "x7%!(kQ)",
        "%!",
        "x7%!@(kQ)",
        "x7%!é",
        "x7<nil>kQ",
        "app:<nil>@db",
        "postgres://app:x7%3Cnil%3EkQ@db/app",
        "postgres://app:pw@db/app?application_name=%3Cno+value%3E",
        "no value",
        "host: db\nunused: <no value>\n",
        "host: db\nunused: %!s(<nil>)",
        r#"{{ if ne .token "<no value>" }}x{{ end }}"#,
        r#"{{ .port | replace "%!s(<nil>)" "80" }}"#,
    ] {
        assert_reports(&of_value(json!({"name": "a"}), value), &[], &[], value);
    }
}

#[test]
fn the_error_of_a_template_in_a_pull_secret_counts_only_where_a_login_uses_it() {
    const NIL: &str = "%!s(<nil>)";
    let auth = STANDARD.encode("app:pw");
    for (registry, login, is_usable) in [
        ("example.com", json!({"username": "app", "password": "pw", "email": NIL, "auth": auth}), true),
        ("example.com", json!({"username": "app", "password": "pw", "Email": "<no value>"}), true),
        ("example.com", json!({"auth": auth, "serveraddress": NIL, "expires": 7}), true),
        ("example.com", json!({"username": NIL, "auth": auth}), true),
        ("example.com", json!({"username": NIL, "password": "pw"}), false),
        ("example.com", json!({"username": "app", "Password": NIL, "auth": ""}), false),
        ("example.com", json!({"password": NIL, "auth": STANDARD.encode(format!("app:{NIL}"))}), false),
        ("example.com", json!({"auth": "<no value>"}), false),
        ("example.com", json!({"auth": auth, "identitytoken": NIL}), false),
        ("example.com", json!({"registrytoken": NIL}), false),
        ("example.com", json!(NIL), false),
        (NIL, json!({"auth": auth}), false),
    ] {
        let logins = json!({registry: login});
        let config = json!({"auths": logins});
        for (key, value) in
            [(".dockerconfigjson", &config), ("config.json", &config), (".dockercfg", &logins)]
        {
            let violations: Problems<'_> = if is_usable { &[] } else { &[(key, TemplateError)] };
            let value = value.to_string();
            assert_reports(&of_value(json!({"name": key}), &value), violations, &[], &value);
        }
    }

    let other = json!({"email": NIL}).to_string();
    assert_reports(&of_value(json!({"name": "a"}), &other), &[("a", TemplateError)], &[], &other);
}

#[test]
fn by_default_a_mismatched_key_is_a_violation_only_if_the_contract_covers_the_pair() {
    let (certificate, foreign) = (Pair::new().certificate, Pair::new().key);
    let data = [("ca.crt", &certificate), ("tls.crt", &certificate), ("tls.key", &foreign)];
    for (name, violations, notes) in [("ca.crt", 0, 1), ("tls.crt", 1, 0), ("tls.key", 1, 0)] {
        let mut tls = secret(&data.map(|(key, value)| (key, value.as_bytes())));
        tls.type_ = TLS.to_owned();
        let report = evaluated(json!({"requiredKeys": [{"name": name}]}), Lookup::Found(tls));
        assert_eq!((report.violations.len(), report.notes.len()), (violations, notes), "{name}");
    }
}

#[test]
fn without_the_policy_only_what_no_program_can_use_is_a_violation() {
    // The numbers of violations, of notes, and of values that block a restart.
    let counts = |policy: Option<bool>, key: &str, value: &str| {
        let spec = json!({"requiredKeys": [{"name": key}], "policy": {"requirePlausibleValues": policy}});
        let report = evaluated(spec, Lookup::Found(secret(&[(key, value.as_bytes())])));
        assert_eq!(reported(&report, Is::Ready).0 == True, report.violations.is_empty(), "{value}");
        [
            report.violations.len(),
            report.notes.len(),
            report.guesses.iter().filter(|it| it.is_suspect).count(),
        ]
    };

    for (value, by_default) in [
        ("ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]", [1, 0, 0]),
        ("<no value>", [1, 0, 0]),
        ("db:%!s(float64=5432)", [1, 0, 0]),
        ("map[valueFrom:map[name:db]]", [1, 0, 0]),
        ("a: ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]\nb: c\n", [1, 0, 0]),
        ("a: ENC[AES256_GCM,data:bWFkZQ==,iv:dXA=,tag:dGFn,type:str]\nsops:\n  version: 3.9.0\n", [0, 1, 1]),
        ("{\"a\":1}\n", [0, 1, 0]),
        ("${DB_PASSWORD}", [0, 1, 1]),
        ("CHANGE_ME", [0, 1, 1]),
        ("token\n", [0, 1, 1]),
        ("token\r\r", [0, 1, 1]),
        ("postgres://app:12#ab@db/app", [0, 1, 1]),
    ] {
        let found = [None, Some(true), Some(false)].map(|policy| counts(policy, "a", value));
        assert_eq!(found, [by_default, [1, 0, 0], [0, 1, 0]], "{value}");
    }

    for (key, value, notes) in
        [("a.yaml", "a: b\n", 0), ("a", "a\nb\n", 0), ("a", "'token'", 1), ("a", " token", 1)]
    {
        assert_eq!(counts(None, key, value), [0, notes, 0], "{value}");
    }
}

#[test]
fn a_line_break_can_be_forbidden() {
    for pattern in [r"\n$", "\n$", "\n"] {
        let violations = |value| {
            let spec = json!({"requiredKeys": [{"name": "a", "forbiddenPattern": pattern}]});
            evaluated(spec, Lookup::Found(secret(&[("a", value)]))).violations.len()
        };
        assert_eq!([violations(&b"token"[..]), violations(b"token\n")], [0, 1], "{pattern:?}");
    }
}

#[test]
fn quotes_and_spaces_around_a_token_or_a_url_get_only_a_note() {
    for (value, problem) in [
        ("\"token\"", Quoted),
        ("'ghp_a-1.b+c/d='", Quoted),
        (" \"token\"", Quoted),
        ("\"https://example.com/a?b=c&d\"", Quoted),
        (" token", Padded),
        ("token  ", Padded),
        ("https://example.com/a?b=c&d ", Padded),
    ] {
        assert_reports(&of_value(json!({"name": "a"}), value), &[], &[("a", problem)], value);
        assert_reports(&of_value(json!({"name": "a.yaml"}), value), &[], &[], value);
    }

    for value in [
        "\"x7$k(Q\"",
        " x7$k(Q",
        "\"token",
        "\"token'",
        "\"a\" \"b\"",
        "two words ",
        "\"",
        "\"\"",
        " ",
        " - ",
    ] {
        assert_reports(&of_value(json!({"name": "a"}), value), &[], &[], value);
    }
}

#[test]
fn a_format_or_a_pattern_that_asks_for_the_quotes_silences_their_note() {
    for (rule, value, notes) in [
        (json!({"name": "a", "format": "JSON"}), "\"token\"", 0),
        (json!({"name": "a", "pattern": "^\""}), "\"token\"", 0),
        (json!({"name": "a", "pattern": " $"}), "Bearer ", 0),
        (json!({"name": "a", "pattern": "token"}), "\"token\"", 1),
        (json!({"name": "a", "pattern": "^token$"}), "\"token\"", 1),
    ] {
        assert_eq!(of_value(rule.clone(), value).notes.len(), notes, "{rule}");
    }
}

/// A check that is quadratic in the value's length would not end.
#[test]
#[ignore = "slow"]
fn values_of_a_mebibyte_are_checked() {
    let Pair { certificate, key, .. } = &Pair::new();
    let filled = |part: &str| part.repeat((1 << 20) / part.len() - 1);
    for part in
        ["%!s(", "<no valu", " ", "\"", "a://", "a:@", "-----BEGIN ", "-----BEGIN PRIVATE KEY-----\n", "-\n"]
    {
        let value = filled(part);
        let rules = json!([{"name": "tls.crt", "format": "URI"}, {"name": "tls.key"}]);
        let report = strict(TLS, rules, &[("tls.crt", value.as_bytes()), ("tls.key", value.as_bytes())]);
        assert_ne!(reported(&report, Is::Ready).0, Unknown, "{part}");
    }
    // Too many certificates, or too large a key, are not compared.
    let large_key = format!("-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n", filled("AAAA"));
    assert_reports(&of_pair("Opaque", certificate, large_key), &[], &[], "large key");
    assert_reports(&of_pair("Opaque", filled(&Pair::new().certificate), key), &[], &[], "many certificates");
}
