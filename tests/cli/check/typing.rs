//! Tests that `covenant check` recognizes typos, and reports the actual cause and its line.

use super::harness::{GOOD, SECRET, check_input, contract};

/// Runs `covenant check` on the documents. Returns its exit code, and its output joined into one line.
fn output(documents: &[&str]) -> (i32, String) {
    let run = check_input(&["-"], &documents.join("---\n"));
    assert!(!run.out.contains("CANARY"), "{}", run.out);
    (run.code, run.out.split_whitespace().collect::<Vec<_>>().join(" "))
}

#[test]
fn mistyped_secret_field_or_kind_gets_a_suggestion() {
    for (right, wrong, expected) in [
        ("stringData", "stingData", "-:9: error: unknown field \"stingData\": did you mean \"stringData\"?"),
        ("stringData", "values", "-:9: error: unknown field \"values\": remove it"),
        (
            "kind: Secret",
            "kind: secret",
            "-:7: error: kind \"secret\" does not exist: did you mean \"Secret\"?",
        ),
        (
            "kind: Secret",
            "kind: Secrets",
            "-:7: error: kind \"Secrets\" does not exist: did you mean \"Secret\"?",
        ),
        (
            "kind: Secret",
            "kind: “Secret”",
            "-:7: error: kind \"“Secret”\" does not exist: a curly quote is used ",
        ),
        (": v1", ": V1", "-:6: error: apiVersion \"V1\" does not exist: did you mean \"v1\"?"),
    ] {
        let (code, output) = output(&[GOOD, &SECRET.replace(right, wrong)]);
        let output = output.replace(" [InputUnreadable] → ", ": ");
        assert_eq!(code, 2, "{wrong}: {output}");
        assert!(output.contains(expected), "{wrong}: {output}");
    }

    for other in ["kind: Service", "kind: ServiceAccount", "kind: Event", "kind: ConfigMap"] {
        let (code, output) = output(&[GOOD, &SECRET.replace("kind: Secret", other)]);
        assert_eq!(code, 0, "{other}: {output}");
        assert!(output.ends_with("1 other object skipped"), "{other}: {output}");
    }
}

#[test]
fn mistyped_secret_name_gets_a_suggestion() {
    let web = contract("web", "{secretRef: {name: backned}, requiredKeys: [{name: token}]}");
    let (code, output) = output(&[&web, &SECRET.replace("{name: web}", "{name: backend}")]);
    let expected = "-:4: unknown: Secret \"backned\" is not part of the input, so it cannot be checked → did you mean \"backend\", \
                    on line 6?";
    assert_eq!(code, 0, "{output}");
    assert!(output.contains(expected), "{output}");
}

#[test]
fn missing_document_separator_is_reported() {
    let (code, output) = output(&[&[GOOD, SECRET].concat()]);
    assert_eq!(code, 2, "{output}");
    assert!(output.contains("begins on line 5, put --- before it"), "{output}");
}

#[test]
fn lookalike_characters_are_reported() {
    for (name, expected) in [
        ("“web”", "a curly quote is used instead of a straight one; type it again"),
        ("web\u{a0}", "a no-break space is used instead of a plain one; type it again"),
    ] {
        let (code, output) = output(&[&contract("web", &format!("{{secretRef: {{name: {name}}}}}"))]);
        assert_eq!(code, 1, "{output}");
        assert!(output.contains(expected), "{output}");
    }
    let (code, output) = output(&[&contract("web", "\n  secretRef:\n    name:web")]);
    assert_eq!(code, 1, "{output}");
    assert!(output.contains("→ a space is missing after the colon"), "{output}");
}

#[test]
fn a_bare_key_is_shown_as_an_item_with_a_name() {
    for (item, expected) in
        [("token", "→ write it as - name: token"), ("'a b'", "→ write it as {name: VALUE}")]
    {
        let (code, output) =
            output(&[&contract("web", &format!("{{secretRef: {{name: web}}, requiredKeys: [{item}]}}"))]);
        assert_eq!(code, 1, "{output}");
        assert!(output.contains(expected), "{output}");
    }
}

fn tenant(rest: &str) -> String {
    format!(
        "apiVersion: database.ayatori.ddupan.top/v1alpha1\nkind: PostgreSQLTenant\nmetadata: {{name: web}}\n{rest}\n"
    )
}

#[test]
fn a_value_in_place_of_an_object_gets_the_fields_of_that_object() {
    let fields = "→ write it as lines of FIELD: VALUE, where FIELD is every, maxOverlap or minOverlap";
    for (manifest, expected) in [
        (tenant("spec: {databaseRef: {name: a}, rotation: true}"), fields),
        (tenant("spec: {databaseRef: {name: a}, rotation: 720h}"), fields),
        (
            tenant("spec: {databaseRef: {name: a}, rotation: false}"),
            "→ it cannot be false; leave the field out",
        ),
        (tenant("spec: {provision: {instanceRef: main}}"), "→ write it as {name: VALUE}"),
        (tenant("spec: {provision: main}"), "→ write it as {instanceRef: {name: VALUE}}"),
        (tenant("spec: {delivery: {keys: CANARY}}"), "→ write it as lines of FIELD: VALUE "),
        (contract("web", "{secretRef: CANARY}"), "→ write it as {name: VALUE}"),
        (contract("web", "{secretRef: false}"), "→ write it as {name: VALUE}"),
    ] {
        let (code, output) = output(&[&manifest]);

        assert_eq!(code, 1, "{output}");
        assert!(output.contains(expected), "{output}");
    }
}

#[test]
fn a_misplaced_field_is_shown_where_the_schema_has_it() {
    for (manifest, place) in [
        (tenant("spec: {instanceRef: {name: main}}"), Some("spec.provision.instanceRef ")),
        (tenant("spec: {provision: {extensions: [vector]}}"), Some("spec.extensions ")),
        (tenant("spec: {}\nrotation: {every: 720h}"), Some("spec.rotation ")),
        (tenant("spec: {database: shop}"), Some("spec.delivery.database or spec.provision.database ")),
        (tenant("spec: {labels: {}}"), Some("metadata.labels or spec.delivery.labels ")),
        (contract("web", "{restartOnChange: true}"), Some("spec.rotation.restartOnChange ")),
        (contract("web", "{minLength: 8}"), Some("spec.requiredKeys[].minLength ")),
        (contract("web", "{name: web}"), None),
        (tenant("spec: {phase: Ready}"), None),
        (tenant("spec: {}\nstatus: {rotation: {}, grants: [], extensions: [], provision: {}}"), None),
    ] {
        let (_, output) = output(&[&manifest]);

        assert!(output.contains("unknown field"), "{output}");
        match place {
            Some(place) => assert!(output.contains(&format!("→ move it to {place}")), "{output}"),
            None => assert!(!output.contains("move it to"), "{output}"),
        }
    }
}

#[test]
fn kustomize_generated_name_is_recognised() {
    let web = contract(
        "web",
        "{secretRef: {name: web}, requiredKeys: [{name: token}], workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: \
         web}]}",
    );
    let generated = SECRET.replace("{name: web}", "{name: web-tbdk9tf7c9}");
    let workload = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {template: {spec: {containers: [{name: app, \
                    envFrom: [{secretRef: {name: web-tbdk9tf7c9}}]}]}}}\n";

    let (code, text) = output(&[&web, &generated, workload]);
    let expected = "-:4: error: Secret \"web\" does not exist [SecretNotFound] → \"web-tbdk9tf7c9\" on line 6 has a name that kustomize \
                    made";
    assert_eq!(code, 1, "{text}");
    assert!(text.contains(expected), "{text}");
    assert!(text.contains("names.yaml"), "{text}");
    assert!(!text.contains("secretKeyRef"), "the container has the right Secret: {text}");

    // `-production` does not look like a hash that kustomize appends, so `check` must treat `web-production` as an unrelated
    // Secret.
    let (code, text) = output(&[&web, &SECRET.replace("{name: web}", "{name: web-production}")]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("not part of the input"), "{text}");
}

#[test]
fn wrong_api_group_is_reported_with_the_right_one() {
    let foreign = GOOD.replace("codepop.tech", "codepop.io");
    let (code, text) = output(&[&foreign, SECRET]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("SecretContract default/good"), "{text}");
    assert!(text.contains("[ForeignGroup] → write secrets.codepop.tech/v1alpha1"), "{text}");

    let (code, text) = output(&[&GOOD.replace("SecretContract", "PostgreSQLTenant")]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("database.ayatori.ddupan.top/v1alpha1"), "{text}");
}
