//! Tests the contracts that `--contracts` generates.

use covenant::cli::input::yaml;
use serde_json::{Value, json};

use crate::check::harness::check_input;
use crate::repository::Repository;
use crate::scan::objects::{
    certificate, external, external_mail, mounting_whole, scan, secret, taking, taking_whole, text, web,
    workload,
};

#[test]
fn contracts_follow_the_keys_that_containers_take_and_pass_check() {
    let mut objects = vec![
        secret("jwt", json!({"private": "CANARY", "public": ""})),
        secret("draft", json!({"a": "CHANGE_ME"})),
        workload("CronJob", "login", taking("jwt", &["private", "public", "next?"])),
        workload("Rollout", "canary", taking("draft", &["a"])),
        workload("Deployment", "mesh", taking("own-ca", &["a?"])),
    ];
    objects.extend((10..27).map(|at| workload("Deployment", &format!("w{at}"), taking("jwt", &["public"]))));

    let written = scan(&["--contracts"], &objects).out;
    let contracts: Vec<_> = yaml::documents(&written).map(|it| it.root.ok().unwrap().value).collect();
    let names: Vec<_> = contracts.iter().map(|it| it["metadata"]["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["draft", "jwt-login", "jwt-w10", "jwt-w26"]);
    assert_eq!(
        contracts[0]["spec"],
        json!({"secretRef": {"name": "draft"}, "requiredKeys": [{"name": "a"}],
            "policy": {"requirePlausibleValues": false}})
    );

    let login = &contracts[1]["spec"];
    assert_eq!(
        login["requiredKeys"],
        json!([{"name": "next", "required": false}, {"name": "private", "envName": "private"},
            {"name": "public", "nonEmpty": false, "envName": "public"}])
    );
    assert_eq!(login["workloadRefs"][0]["kind"], "CronJob");
    assert_eq!(login["policy"], json!({"requireWorkloadReference": true, "requirePlausibleValues": true}));

    let checked = check_input(&["-q", "-"], &(text(&objects) + &written));
    checked.assert_code(0).assert_prints("4 Ready");
}

#[test]
fn a_generated_contract_does_not_approve_a_secret_whose_values_are_all_empty() {
    for (other, is_approved) in [("", false), ("CANARY", true)] {
        let objects = [
            secret("mail", json!({"token": "", "other": other})),
            workload("Deployment", "web", taking("mail", &["token"])),
        ];
        let written = scan(&["--contracts"], &objects).out;
        assert_eq!(written.contains("nonEmpty"), is_approved, "{written}");
        let checked = check_input(&["-"], &(text(&objects) + &written));
        assert_eq!(checked.code, i32::from(!is_approved), "{}", checked.out);
    }
}

#[test]
fn a_generated_contract_notices_a_renamed_variable() {
    let reading = |name: &str, variable: &str| {
        let mut pod = taking("mail", &["token"]);
        pod["containers"][0]["env"][0]["name"] = json!(variable);
        workload("Deployment", name, pod)
    };
    let written = scan(&["--contracts"], &[external_mail(), reading("web", "TOKEN")]).out;
    let checked = check_input(&["-"], &(text(&[external_mail(), reading("web", "APP_TOKEN")]) + &written));
    checked.assert_code(1).assert_prints("APP_TOKEN");

    for (first, second) in [("TOKEN", "OTHER"), ("mail.token", "mail.token")] {
        let written =
            scan(&["--contracts"], &[external_mail(), reading("web", first), reading("job", second)]).out;
        assert!(written.contains("name: job"), "{written}");
        assert!(!written.contains("envName"), "{written}");
    }
}

#[test]
fn a_generated_contract_requires_its_sync_and_offers_a_validity() {
    let objects = [external("shop", "tls.crt", json!({})), web(taking("shop", &["tls.crt"]))];
    let written = scan(&["--contracts"], &objects).out;
    let spec = |text: &str| yaml::documents(text).next().unwrap().root.ok().unwrap().value["spec"].clone();
    assert_eq!(spec(&written)["policy"]["requireExternalSecretReady"], true);
    assert_eq!(spec(&written)["requiredKeys"], json!([{"name": "tls.crt"}]));
    let uncommented = spec(&written.replace("# minValidity", "minValidity"));
    assert_eq!(uncommented["requiredKeys"], json!([{"name": "tls.crt", "minValidity": "336h"}]));
}

#[test]
fn contracts_list_the_keys_of_a_whole_secret_and_say_why_a_policy_is_turned_off() {
    let objects = [secret("cache", json!({"password": "CANARY\n", "user": "app"})), taking_whole("cache")];
    let run = scan(&["--contracts"], &objects);
    let spec = &yaml::documents(&run.out).next().unwrap().root.ok().unwrap().value["spec"];
    assert_eq!(spec["requiredKeys"], json!([{"name": "password"}, {"name": "user"}]));
    assert_eq!(spec["policy"], json!({"requireWorkloadReference": true, "requirePlausibleValues": false}));
    assert!(
        run.err.contains("policy.requirePlausibleValues: false, because the current value of \"password\""),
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
    let (pem, _) = certificate(4000);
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
        assert_eq!(spec["policy"]["requirePlausibleValues"], has_policy, "{value}");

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
fn generating_contracts_for_two_overlays_at_once_is_refused() {
    let repository = Repository::with_overlays("contracts", &["dev", "prod"]);
    let refused = repository.run(&["scan", ".", "--contracts"]);
    refused.assert_code(2);
    assert!(refused.out.is_empty(), "{}", refused.out);
    refused.assert_stderr_has("dev, ").assert_stderr_has("prod;");
    let written = repository.run(&["scan", "prod", "--contracts"]);
    written.assert_code(0).assert_prints("kind: SecretContract");
}
