//! Tests references that cannot work. An invalid name may be a pasted password, so it is never printed.

use serde_json::{Value, json};

use super::objects::{
    external, external_mail, found, mail, mounting, scan, secret, taking, text, web, with_container,
};

fn assert_not_printed(part: &str, objects: &[Value]) {
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let run = scan(&["--all", "--complete", "-o", format], objects);
        assert!(run.code < 2, "{}{}", run.out, run.err);
        run.assert_stdout_lacks(part);
        assert!(!run.err.contains(part), "{}{}", run.out, run.err);
    }
}

#[test]
fn an_invalid_name_or_key_is_located_and_never_printed() {
    const PASSWORD: &str = "pastedCANARY!";
    let variable = |name: &str, key: &str| {
        with_container(
            json!({"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": name, "key": key}}}]}),
        )
    };

    for (objects, reason) in [
        ([mail(), variable(PASSWORD, "TOKEN")], "InvalidReference"),
        ([mail(), variable("mail", PASSWORD)], "InvalidReference"),
        (
            [mail(), mounting(json!({"name": "v", "secret": {"secretName": PASSWORD}}), json!({}))],
            "InvalidReference",
        ),
        ([external("mail", PASSWORD, json!({})), variable("mail", "TOKEN")], "SecretRefused"),
    ] {
        let line = text(&objects).lines().position(|line| line.contains(PASSWORD)).unwrap() + 1;
        let report = scan(&["-o", "json"], &objects).json();
        let finding = &report["findings"][0];
        assert_eq!((&finding["reason"], &finding["line"]), (&json!(reason), &json!(line)), "{report}");

        // `scan` fails if the output has the password.
        for format in ["text", "markdown", "sarif", "junit", "github"] {
            assert_eq!(scan(&["--all", "--complete", "-o", format], &objects).code, 1);
        }
        scan(&["--contracts"], &objects);
    }

    assert_eq!(found(&[], &[variable("db-ENV", "${KEY}")]), "note MakerUnknown");
}

#[test]
fn each_reference_with_an_invalid_key_has_its_own_secret_and_severity() {
    let variable = |name: &str, optional: bool| json!({"name": name, "valueFrom": {"secretKeyRef": {"name": name, "key": "shop/pin", "optional": optional}}});
    let container = json!({"name": "app", "env": [variable("mail", false), variable("db", true)]});
    let workload = web(json!({"containers": [container], "tolerations": [{"key": "shop/pin"}]}));
    let report = scan(&["-o", "json"], &[workload]).json();
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(findings.len(), 2, "{report}");
    for (finding, (severity, name)) in findings.iter().zip([("error", "mail"), ("warning", "db")]) {
        assert_eq!(finding["severity"], severity, "{report}");
        assert!(finding["message"].as_str().unwrap().contains(name), "{report}");
    }
}

#[test]
fn a_reference_in_a_field_that_pods_do_not_have_is_an_error() {
    let reference = json!({"name": "mail", "key": "TOKEN"});
    for workload in [
        with_container(json!({"envFrom": [{"secretKeyRef": {"name": "mail"}}]})),
        with_container(json!({"envFrom": [{"secretRef": {"secretName": "mail"}}]})),
        with_container(json!({"envFrom": [{"secretRef": null, "name": "mail"}]})),
        with_container(json!({"env": [{"name": "A", "secretKeyRef": reference}]})),
        with_container(json!({"env": [{"name": "A", "valueFrom": {"secretRef": reference}}]})),
        mounting(json!({"name": "v", "secret": {"name": "mail"}}), json!({})),
        mounting(json!({"name": "v", "secretRef": {"name": "mail"}}), json!({})),
    ] {
        assert_eq!(found(&[], &[mail(), workload.clone()]), "error InvalidReference", "{workload}");
    }
    let other_storage = json!({"name": "v", "cephfs": {"secretRef": {"name": "mail"}}});
    assert_eq!(found(&[], &[mail(), mounting(other_storage, json!({}))]), "");
}

#[test]
fn a_password_is_not_printed_for_a_maker_or_for_resembling_a_placeholder() {
    for password in
        ["Zq9xv<Tr0>b", "Zq9xv%Tr0%", "zq9xv-KWPT-7h2m", "$Zq9xv", "-Zq9xv!", "Zq9xv${A}", "Zq9xv"]
    {
        let mut objects = vec![
            secret(password, json!({"a": "changeme"})),
            external("mail", "a", json!({"name": password})),
            web(taking(password, &["b"])),
        ];
        // Scan all three objects, then without the Secret, then the Deployment alone.
        while !objects.is_empty() {
            assert_not_printed("q9xv", &objects);
            objects.remove(0);
        }
    }

    for key in ["Zq9xv<Tr0>b", "Zq9xv%Tr0%"] {
        assert_not_printed("q9xv", &[mail(), web(taking("mail", &[key]))]);
        assert_not_printed("q9xv", &[external("mail", key, json!({})), web(taking("mail", &["a"]))]);
    }

    assert_eq!(found(&[], &[web(taking("zq9xv-KWPT-7h2m", &["a"]))]), "note MakerUnknown");
    for name in ["${APP}-db", "db-$ENV", "{{.name}}", "<secret-name>", "__name__", "db-%ENV%", "-db"] {
        assert_eq!(scan(&["-o", "json"], &[web(taking(name, &["a"]))]).json()["secrets"][0]["name"], name);
    }
}

#[test]
fn the_invalid_name_of_a_maker_is_located() {
    for maker in [secret("Zq9xv", json!({})), external("mail", "a", json!({"name": "Zq9xv"}))] {
        let objects = [maker];
        let line = text(&objects).lines().position(|line| line.contains("Zq9xv")).unwrap() + 1;
        assert_eq!(scan(&["-o", "json"], &objects).json()["findings"][0]["line"], line);
    }
}

#[test]
fn a_misplaced_or_empty_reference_is_not_fine() {
    let (error, warning) = ("error InvalidReference", "warning InvalidReference");
    let source = json!({"secretRef": {"name": "mail"}});
    let with_value = |value: &str| {
        let mut pod = taking("mail", &["TOKEN"]);
        pod["containers"][0]["env"][0]["value"] = json!(value);
        web(pod)
    };

    for (workload, expected) in [
        (web(json!({"containers": [], "envFrom": [source]})), warning),
        (with_container(json!({"volumes": [{"name": "v", "secret": {"secretName": "mail"}}]})), warning),
        (with_container(json!({"envFrom": source})), error),
        (with_container(json!({"envFrom": {}, "imagePullSecrets": []})), ""),
        (with_container(json!({"envFrom": [{"secretRef": "mail"}]})), error),
        (mounting(json!({"name": "v", "secret": "mail"}), json!({})), error),
        (web(json!({"containers": [], "imagePullSecrets": ["${PULL_SECRETS}"]})), ""),
        (
            with_container(json!({"env": [{"name": "A", "value": "a", "secret": false, "secretName": ""}]})),
            "",
        ),
        (with_value("CANARY"), error),
        (with_value(""), ""),
        (web(taking("", &["TOKEN"])), warning),
        (mounting(json!({"name": "v", "secret": {"secretName": null}}), json!({})), warning),
        (web(json!({"containers": [], "imagePullSecrets": [{"name": ""}]})), ""),
    ] {
        assert_eq!(found(&[], &[mail(), workload.clone()]), expected, "{workload}");
    }

    assert_eq!(found(&[], &[with_container(json!({"imagePullSecrets": [{"name": "pull"}]}))]), warning);
    assert_eq!(found(&[], &[web(json!({"containers": [], "imagePullSecrets": ["pull"]}))]), error);
}

#[test]
fn a_reference_without_a_name_is_invalid() {
    for (source, findings) in [
        (json!({"secretKeyRef": null}), "warning InvalidReference"),
        (json!({"secretKeyRef": {"key": "token"}}), "warning InvalidReference"),
        (json!({"secretKeyRef": null, "name": "mail", "key": "token"}), "error InvalidReference"),
        (json!({"secretKeyRef": null, "fieldRef": {"fieldPath": "metadata.name"}}), ""),
    ] {
        let pod = json!({"containers": [{"name": "app", "env": [{"name": "A", "valueFrom": source}]}]});
        assert_eq!(found(&[], &[external_mail(), web(pod)]), findings, "{source}");
    }
}
