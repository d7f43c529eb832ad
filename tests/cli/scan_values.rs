//! Tests two warnings of `covenant scan`: a Secret value looks wrong, or a container refers to a file that its Secret volume
//! does not contain.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::cli::input::yaml;
use serde_json::{Value, json};

use crate::check::harness::check_input;
use crate::scan::{external, found, scan, secret, taking, text, web};

const WARNING: &str = "warning ImplausibleValue";

fn mounting(volume: Value, mut container: Value) -> Value {
    let mounts = container["volumeMounts"].as_array().cloned().unwrap_or_default();
    container["name"] = json!("app");
    container["volumeMounts"] =
        [vec![json!({"name": "keys", "mountPath": "/etc/app/"})], mounts].concat().into();
    web(
        json!({"containers": [container], "volumes": [{"name": "keys", "secret": volume}, {"name": "other"}]}),
    )
}

fn mounting_whole(name: &str) -> Value {
    mounting(json!({"secretName": name}), json!({}))
}

fn taking_whole(name: &str) -> Value {
    web(json!({"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": name}}]}]}))
}

/// Returns a self-signed certificate that expires at the start of `year`, and its key, both as PEM.
fn certificate(year: i32) -> (String, String) {
    let key = rcgen::KeyPair::generate().unwrap();
    let mut parameters = rcgen::CertificateParams::default();
    parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
    (parameters.self_signed(&key).unwrap().pem(), key.serialize_pem())
}

#[test]
fn a_final_line_break_quotes_and_spaces_matter_only_in_a_variable() {
    for password in ["CANARY\n", "\"CANARY\"", "'https://CANARY'", "CANARY "] {
        let cache = || secret("cache", json!({"password": password, "user": "app"}));
        assert_eq!(found(&[], &[cache(), web(taking("cache", &["password"]))]), WARNING);
        assert_eq!(found(&[], &[cache(), taking_whole("cache")]), WARNING);
        assert_eq!(found(&[], &[cache(), web(taking("cache", &["user"]))]), "");
        assert_eq!(found(&[], &[cache(), mounting_whole("cache")]), "");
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
    for (key, value, expected) in [
        ("password", "CHANGE_ME".to_owned(), WARNING),
        ("password", "${PASSWORD}".to_owned(), WARNING),
        ("header", "CANARY <no value>".to_owned(), WARNING),
        ("url", "postgresql://app:CANARY@db:%!s(float64=5432)/app".to_owned(), WARNING),
        ("url", twice("postgresql://app:CANARY@db/app"), WARNING),
        ("account.json", twice(r#"{"key": "CANARY"}"#), WARNING),
        ("tls.crt", twice(&certificate(4000).0), WARNING),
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
        (json!({"tls.crt": valid, "tls.key": key.split_at(93).0}), Some("is cut off")),
        (json!({"ca.crt": truncated}), Some("cannot be parsed")),
        (json!({"tls.crt": valid.replace('\n', " ")}), Some("cannot be parsed")),
    ] {
        let objects = [secret("tls", data), mounting_whole("tls")];
        assert_eq!(found(&[], &objects), expected.map_or("", |_| WARNING), "{expected:?}");
        assert!(scan(&[], &objects).out.contains(expected.unwrap_or_default()), "{expected:?}");
    }
}

#[test]
fn path_into_a_mount_must_name_one_of_its_files() {
    let (whole, missing) = (|| json!({"secretName": "gcp"}), "warning FileNotMounted");
    let renamed = || json!({"secretName": "gcp", "items": [{"key": "key.json", "path": "a/renamed.json"}]});
    let variable = |path: &str| json!({"env": [{"name": "CREDENTIALS", "value": path}]});
    let inner = json!([{"name": "other", "mountPath": "/etc/app/cache/run"}]);

    for (volume, container, expected) in [
        (whole(), variable("/etc/app/key.json"), ""),
        (whole(), variable("/etc/app/keys.json"), missing),
        (whole(), json!({"args": ["--credentials=/etc/app/account.json"]}), missing),
        (
            whole(),
            json!({"args": ["/etc/app", "/etc/app/*.json", "/etc/app/$(NAME)", "/etc/app/..data/a"]}),
            "",
        ),
        (whole(), variable("/etc/application/account.json"), ""),
        (whole(), json!({"args": ["/etc/app/cache", "/etc/app/cache/run/a"], "volumeMounts": inner}), ""),
        (renamed(), variable("/etc/app/a/renamed.json"), ""),
        (renamed(), variable("/etc/app/key.json"), missing),
        (json!({"secretName": "gcp", "optional": true}), variable("/etc/app/account.json"), ""),
    ] {
        let objects = [external("gcp", "key.json", json!({})), mounting(volume, container.clone())];
        assert_eq!(found(&[], &objects), expected, "{container}");
    }
}

#[test]
fn contracts_list_the_keys_of_a_whole_secret_and_say_why_a_policy_is_left_out() {
    let objects = [secret("cache", json!({"password": "CANARY\n", "user": "app"})), taking_whole("cache")];
    let run = scan(&["--contracts"], &objects);
    let spec = &yaml::documents(&run.out).next().unwrap().root.ok().unwrap().value["spec"];
    assert_eq!(spec["requiredKeys"], json!([{"name": "password"}, {"name": "user"}]));
    assert_eq!(spec["policy"], json!({"requireWorkloadReference": true}));
    assert!(
        run.err.contains("no policy.requirePlausibleValues, because the current value of \"password\""),
        "{}",
        run.err
    );
    assert!(check_input(&["-q", "-"], &(text(&objects) + &run.out)).out.contains("1 Ready"));

    let run = scan(&["--contracts"], &[objects[0].clone(), web(taking("cache", &["user"]))]);
    run.assert_prints("requirePlausibleValues: true");
    assert!(run.err.is_empty(), "{}", run.err);
}

#[test]
fn a_generated_contract_keeps_the_form_of_urls_and_json_objects() {
    let url = json!({"pattern": "^[A-Za-z][A-Za-z0-9+.:_-]*://"});
    let object = json!({"format": "JSON"});
    let pem = certificate(4000).0;
    for (value, mut rule, has_policy) in [
        ("postgresql://app:a^b@CANARY/app", url.clone(), true),
        ("jdbc:postgresql://CANARY/app", url.clone(), true),
        ("SASL_SSL://CANARY:9094", url.clone(), true),
        ("postgresql://app:${CANARY}@db/app", url.clone(), true),
        ("https://CANARY\n", url, false),
        (r#"{"type": "service_account", "private_key": "CANARY"}"#, object.clone(), true),
        (r#"{"a": "CANARY"}"#, object.clone(), true),
        ("{\"a\": \"CANARY\"}\n", object.clone(), true),
        (r#"{"CANARY": "<no value>"}"#, object, false),
        ("\"https://CANARY\"", json!({}), true),
        ("https://CANARY\nhttps://CANARY\n", json!({}), true),
        ("{CANARY}", json!({}), true),
        (r#"["CANARY"]"#, json!({}), true),
        ("12345678", json!({}), true),
        (&pem, json!({}), true),
    ] {
        let objects = |value: &str| [secret("app", json!({"a": value})), taking_whole("app")];
        let written = scan(&["--contracts"], &objects(value)).out;
        let spec = &yaml::documents(&written).next().unwrap().root.ok().unwrap().value["spec"];
        let has_form = rule != json!({});
        rule["name"] = json!("a");
        assert_eq!(spec["requiredKeys"], json!([rule]), "{value}");
        assert_eq!(spec["policy"]["requirePlausibleValues"] == true, has_policy, "{value}");

        let checked = |value: &str| check_input(&["-q", "-"], &(text(&objects(value)) + &written));
        assert!(checked(value).out.contains("1 Ready"), "{value}");
        assert_eq!(checked("Error: permission denied").code, i32::from(has_form), "{value}");
    }
}

#[test]
fn a_generated_contract_accepts_the_next_right_value() {
    let encrypted =
        r#"{"data": "ENC[AES256_GCM,data:Q0FO,iv:dXA=,tag:dGFn,type:str]", "sops": {"version": "3.9.0"}}"#;
    for (key, scanned, next) in [
        ("a", encrypted, "CANARY"),
        ("a", "ref+vault://shop/db#/password", "CANARY"),
        ("a", "secretref+awssecrets://shop/db", "CANARY"),
        ("a", "op://shop/db/password", "CANARY"),
        ("a", "{}", "level: debug"),
        ("a", " {\n}\n", "level: debug"),
        ("settings.yaml", r#"{"level": "info"}"#, "level: debug"),
        ("SETTINGS_YML", r#"{"level": "info"}"#, "level: debug"),
        ("a", "SSL://kafka:9093", "SASL_SSL://kafka:9094"),
        ("a", "postgresql+psycopg://db/app", "postgresql+psycopg_async://db/app"),
    ] {
        let objects = |value: &str| [secret("app", json!({key: value})), mounting_whole("app")];
        let written = scan(&["--contracts"], &objects(scanned)).out;

        let checked = check_input(&["-q", "-"], &(text(&objects(next)) + &written));
        assert_eq!(checked.code, 0, "{scanned}: {}", checked.out);
        assert!(checked.out.contains("1 Ready"), "{scanned}: {}", checked.out);
    }
}

fn sealed(value: &Value) -> Value {
    json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "db"},
        "spec": {"encryptedData": {"a": ciphertext(530), "host": value}}})
}

/// What kubeseal writes with a key of 4,096 bits, with `length` bytes after the two that announce 512.
fn ciphertext(length: usize) -> String {
    STANDARD.encode([vec![2, 0], vec![7; length]].concat())
}

#[test]
fn a_value_of_a_sealed_secret_must_look_sealed() {
    let whole = ciphertext(530);
    let (start, end) = whole.split_at(64);
    let cases = [
        (json!("CANARY.example.test"), WARNING),
        (json!(STANDARD.encode("db.example.test")), WARNING),
        (json!("CANARY12"), WARNING),
        (json!(ciphertext(511)), WARNING),
        (json!(format!("{start} {end}")), WARNING),
        (json!("AA=="), WARNING),
        (json!(""), WARNING),
        (json!("CANARY é".repeat(1 << 17)), WARNING),
        (json!(ciphertext(512)), ""),
        (json!(format!("{start}\r\n{end}\n")), ""),
        (json!(ciphertext(3 << 18)), ""),
        (json!("${SEALED_HOST}"), ""),
        (json!("Ag{{ .Values.host }}"), ""),
        (json!("ENC[AES256_GCM,data:Q0FO,iv:dXA=,tag:dGFn,type:str]"), ""),
        (json!(5432), ""),
        (json!(null), ""),
        (json!({"CANARY": ["CANARY"]}), ""),
    ];

    for (number, (value, expected)) in cases.into_iter().enumerate() {
        assert_eq!(found(&[], &[sealed(&value), taking_whole("db")]), expected, "case {number}");
    }
}

#[test]
fn a_value_that_is_not_sealed_is_located_and_never_shown() {
    let mut object = sealed(&json!("CANARY.example.test"));
    let line = text(&[object.clone()]).lines().position(|line| line.contains("CANARY")).unwrap() + 1;
    assert_eq!(scan(&["-o", "json"], &[object.clone()]).json()["findings"][0]["line"], line);

    // `scan` fails if the output has the value. In flow style, a comma makes a key of the rest of a value.
    object["spec"]["encryptedData"]["CANARY!"] = json!("");
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        assert!(scan(&["-o", format], &[object.clone()]).out.contains("is not sealed"), "{format}");
    }
}

#[test]
fn policy_refuses_a_url_that_its_password_breaks() {
    let checked = |policy: Value| {
        let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "db"},
            "spec": {"secretRef": {"name": "db"}, "requiredKeys": [{"name": "url", "format": "URI"}], "policy": policy}});
        check_input(
            &["-"],
            &text(&[contract, secret("db", json!({"url": "postgresql://app:1234#abc@db:5432/app"}))]),
        )
    };
    assert_eq!(checked(json!({})).code, 0);
    let refused = checked(json!({"requirePlausibleValues": true}));
    refused.assert_code(1).assert_prints("percent-encoded");
}

#[test]
fn volume_that_a_path_names_must_be_mounted() {
    let found_with = |path: &str, mounts: Value| {
        let container = json!({"name": "app", "args": [format!("--cert={path}")], "volumeMounts": mounts});
        let volumes = json!([{"name": "tls", "secret": {"secretName": "web"}}, {"name": "data"}]);
        found(
            &[],
            &[
                secret("web", json!({"cert": "a"})),
                web(json!({"containers": [container], "volumes": volumes})),
            ],
        )
    };

    assert_eq!(found_with("/mnt/tls/cert", json!([])), "warning FileNotMounted");
    assert_eq!(found_with("/mnt/tls/cert", json!([{"name": "tls", "mountPath": "/mnt/tls"}])), "");
    assert_eq!(found_with("/mnt/tls/cert", json!([{"name": "data", "mountPath": "/mnt"}])), "");
    assert_eq!(found_with("/etc/ssl/cert", json!([])), "");
}

#[test]
fn input_that_states_its_namespace_only_in_part_gets_the_flag_as_advice() {
    let mut mail = secret("mail", json!({"token": "CANARY"}));
    mail["metadata"]["namespace"] = json!("shop");
    let objects = [mail, web(taking("mail", &["token"]))];
    for flags in [&[][..], &["--complete"]] {
        let out = scan(flags, &objects).out;
        assert!(out.contains("scan again with -n shop"), "{out}");
    }
    assert_eq!(found(&["--complete", "-n", "shop"], &objects), "");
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
