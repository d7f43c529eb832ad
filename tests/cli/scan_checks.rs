//! Tests the checks of `covenant scan` for Secrets that exist and still do not reach the container. Each test also has the
//! similar inputs that are right.

use serde_json::{Value, json};

use crate::scan::{external, found, scan, secret, taking, text, web};

fn mail() -> Value {
    secret("mail", json!({"TOKEN": "CANARY"}))
}

fn with_container(mut container: Value) -> Value {
    container["name"] = json!("app");
    web(json!({"containers": [container]}))
}

fn mounting(volume: Value, context: Value) -> Value {
    let container = json!({"name": "app", "volumeMounts": [{"name": "v", "mountPath": "/v"}]});
    web(json!({"containers": [container], "volumes": [volume], "securityContext": context}))
}

fn config_map(name: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data})
}

fn tenant(rotation: Value) -> Value {
    json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant", "metadata": {"name": "shop"},
        "spec": {"provision": {"instanceRef": {"name": "main"}}, "secretName": "db", "rotation": rotation}})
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
        ([external("mail", PASSWORD, json!({})), variable("mail", "TOKEN")], "SecretNotMade"),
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

fn assert_not_printed(part: &str, objects: &[Value]) {
    for format in ["text", "json", "markdown", "sarif", "junit", "github"] {
        let run = scan(&["--all", "--complete", "-o", format], objects);
        assert!(run.code < 2, "{}{}", run.out, run.err);
        run.assert_stdout_lacks(part);
        assert!(!run.err.contains(part), "{}{}", run.out, run.err);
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
fn only_an_empty_value_that_comes_last_overrides_a_secret_by_mistake() {
    let (from_secret, defaults) =
        (json!({"secretRef": {"name": "mail"}}), json!({"configMapRef": {"name": "defaults"}}));
    let setting = |name: &str, value: &str| json!([{"name": name, "value": value}]);

    for (sources, env, is_reported) in [
        (json!([from_secret]), setting("TOKEN", ""), true),
        (json!([from_secret]), setting("TOKEN", "other"), false),
        (json!([from_secret]), setting("LOGIN", ""), false),
        (json!([{"prefix": "MAIL_", "secretRef": {"name": "mail"}}]), setting("TOKEN", ""), false),
        (json!([from_secret, defaults]), json!([]), true),
        (json!([from_secret, defaults]), setting("TOKEN", "other"), false),
        (json!([defaults, from_secret]), json!([]), false),
    ] {
        let objects = [
            mail(),
            config_map("defaults", json!({"TOKEN": ""})),
            with_container(json!({"envFrom": sources, "env": env})),
        ];
        let expected = if is_reported { "warning VariableOverridden" } else { "" };
        assert_eq!(found(&[], &objects), expected, "{sources} {env}");
    }

    let workload = with_container(json!({"envFrom": [from_secret], "env": setting("TOKEN", "")}));
    let remarks = scan(&["--contracts"], &[mail(), workload]).err;
    assert!(remarks.contains("does not list Deployment \"web\""), "{remarks}");
}

#[test]
fn the_last_source_of_a_key_overrides_it_only_if_it_is_known_to_be_empty() {
    let empty = || secret("empty", json!({"TOKEN": ""}));
    let defaults = || config_map("defaults", json!({"TOKEN": ""}));
    let mut generated = empty();
    generated["metadata"]["annotations"] = json!({"secret-generator.v1.mittwald.de/autogenerate": "TOKEN"});
    let merging = external("empty", "TOKEN", json!({"creationPolicy": "Merge"}));
    let mut unlisted = external("other", "", json!({}));
    unlisted["spec"] = json!({"dataFrom": [{"extract": {"key": "other"}}]});

    // The sources `defaults` and `settings` are ConfigMaps.
    for (sources, mut objects, is_reported) in [
        ("mail empty", vec![empty()], true),
        ("empty mail", vec![empty()], false),
        ("mail empty", vec![generated], false),
        ("mail empty", vec![empty(), merging], false),
        ("mail other", vec![secret("other", json!({"TOKEN": "second"}))], false),
        ("mail empty other", vec![empty(), secret("other", json!({"LOGIN": "shop"}))], true),
        ("mail defaults other", vec![defaults(), secret("other", json!({"LOGIN": "shop"}))], true),
        ("mail defaults other", vec![defaults(), external("other", "LOGIN", json!({}))], true),
        ("mail defaults other", vec![defaults(), external("other", "TOKEN", json!({}))], false),
        ("mail defaults other", vec![defaults(), unlisted], false),
        ("mail defaults other", vec![defaults()], false),
        ("mail empty settings", vec![empty(), config_map("settings", json!({"MODE": "a"}))], true),
        ("mail empty settings", vec![empty(), config_map("settings", json!({"TOKEN": "a"}))], false),
        ("mail empty settings", vec![empty(), config_map("settings", json!({"${KEY}": "a"}))], false),
        ("mail empty settings", vec![empty(), config_map("settings", json!({}))], false),
        ("mail empty settings", vec![empty()], false),
    ] {
        let source = |name: &str| match name {
            "defaults" | "settings" => json!({"configMapRef": {"name": name}}),
            _ => json!({"secretRef": {"name": name}}),
        };
        let env_from: Value = sources.split(' ').map(source).collect();
        objects.extend([mail(), with_container(json!({"envFrom": env_from}))]);
        assert_eq!(found(&[], &objects).contains("VariableOverridden"), is_reported, "{}", text(&objects));
    }

    let sources = json!([{"secretRef": {"name": "mail"}}, {"secretRef": {"name": "empty"}}]);
    let report =
        scan(&["-o", "json"], &[mail(), empty(), with_container(json!({"envFrom": sources}))]).json();
    let message = report["findings"][0]["message"].as_str().unwrap();
    let expected = r#"an empty value in Secret "empty" replaces the variable "TOKEN" from Secret "mail""#;
    assert!(message.contains(expected), "{message}");
}

#[test]
fn a_config_map_ref_that_names_only_an_unused_secret_is_a_warning() {
    let reference = json!({"configMapRef": {"name": "mail"}});
    let workload = || with_container(json!({"envFrom": [reference]}));
    assert_eq!(found(&[], &[mail(), workload()]), "warning SecretAsConfigMap");
    assert_eq!(found(&[], &[mail(), workload(), config_map("mail", json!({}))]), "");
    assert_eq!(
        found(
            &[],
            &[mail(), with_container(json!({"envFrom": [reference, {"secretRef": {"name": "mail"}}]}))]
        ),
        ""
    );
}

#[test]
fn root_only_files_are_a_warning_only_if_run_as_user_names_another_user() {
    for (context, expected) in [
        (json!({"runAsUser": 1000}), "warning FileNotReadable"),
        (json!({"runAsUser": 0}), ""),
        (json!({"runAsNonRoot": true}), ""),
    ] {
        let volume = json!({"name": "v", "secret": {"secretName": "mail", "defaultMode": 0o400}});
        assert_eq!(found(&[], &[mail(), mounting(volume, context)]), expected);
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

#[test]
fn template_mistakes_are_reported_even_if_data_from_hides_the_fetched_keys() {
    let template = |text: &str| json!({"template": {"data": {"TOKEN": text}}});
    let entry = json!({"secretKey": "a", "remoteRef": {"key": "a"}});

    for (mut spec, expected) in [
        // Go templates do not allow a hyphen in a field name.
        (json!({"target": template("{{ .api-key }}")}), "error TemplateFieldMissing"),
        // Valid hyphens: in a string, as a trim marker, and in plain text.
        (json!({"target": template("{{ index . \"api-key\" }}{{ .a -}} .b-c")}), ""),
        // The template is directly under `spec`, instead of under `spec.target`.
        (template("{{ .a }}"), "warning MakerFieldIgnored"),
        // An entry that is repeated exactly is harmless.
        (json!({"data": [entry, entry]}), ""),
    ] {
        spec["dataFrom"] = json!([{"extract": {"key": "mail"}}]);
        let mut maker = external("mail", "", json!({}));
        maker["spec"] = spec.clone();
        assert_eq!(found(&[], &[maker, web(taking("mail", &["TOKEN"]))]), expected, "{spec}");
    }
}

#[test]
fn swapped_name_and_key_are_recognised() {
    let maker = || external("portal", "token", json!({}));
    assert_eq!(found(&[], &[maker(), web(taking("token", &["portal"]))]), "warning SimilarSecret");
    assert_eq!(found(&[], &[maker(), web(taking("login", &["portal"]))]), "note MakerUnknown");
}

#[test]
fn makers_that_replace_all_keys_conflict() {
    let writer = |key, policy| external(key, key, json!({"name": "db", "creationPolicy": policy}));
    let both = || web(taking("db", &["a", "b"]));
    assert_eq!(found(&[], &[writer("a", "Orphan"), writer("b", "Orphan"), both()]), "error MakerConflict");
    assert_eq!(found(&[], &[writer("a", "Orphan"), writer("b", "Merge"), both()]), "");

    let mut objects =
        [secret("db", json!({"uri": "CANARY"})), tenant(Value::Null), web(taking("db", &["uri"]))];
    assert_eq!(found(&[], &objects), "error MakerConflict");
    objects[0]["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "covenant"});
    assert_eq!(found(&[], &objects), "");
}

#[test]
fn the_user_name_is_needed_only_with_rotation() {
    assert_eq!(
        found(&[], &[tenant(json!({})), web(taking("db", &["password"]))]),
        "warning UsernameNotTaken"
    );
    assert_eq!(found(&[], &[tenant(json!({})), web(taking("db", &["uri"]))]), "");
    assert_eq!(found(&[], &[tenant(Value::Null), web(taking("db", &["password"]))]), "");
}

#[test]
fn only_a_sealed_secret_that_patches_keeps_other_keys() {
    for (annotation, expected) in [("managed", "error KeyNotMade"), ("patch", "")] {
        let metadata = json!({"annotations": {format!("sealedsecrets.bitnami.com/{annotation}"): "true"}});
        let sealed = json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "mail"},
            "spec": {"encryptedData": {"TOKEN": "AAEA"}, "template": {"metadata": metadata}}});
        assert_eq!(found(&[], &[sealed, web(taking("mail", &["LOGIN"]))]), expected);
    }
}
