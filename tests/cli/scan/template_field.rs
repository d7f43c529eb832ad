//! Tests the mistakes in the template of an ExternalSecret.

use serde_json::json;

use super::objects::{external, found, scan, taking, taking_whole, web};

#[test]
fn a_template_replaces_keys_and_reads_only_what_is_fetched() {
    let template = |text: &str| external("db", "password", json!({"template": {"data": {"url": text}}}));
    let replaced = scan(&[], &[template("{{ .password }}"), web(taking("db", &["password"]))]);
    replaced.assert_code(1).assert_prints("mergePolicy to Merge");
    assert_eq!(
        found(&[], &[template("{{ .pasword }}"), web(taking("db", &["url"]))]),
        "error TemplateFieldMissing"
    );
    let indexed = template(r#"{{ index . "nope" }}"#);
    assert_eq!(found(&[], &[indexed, web(taking("db", &["url"]))]), "error TemplateFieldMissing");
    let templated_key = external("db", "name", json!({"template": {"data": {"{{ .name }}": "x"}}}));
    assert_eq!(found(&[], &[templated_key, web(taking("db", &["url"]))]), "");
}

#[test]
fn a_helm_release_needs_no_workload_and_a_template_field_needs_its_dot() {
    let release = json!({"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease", "metadata": {"name": "web"},
        "spec": {"values": {"envFrom": [{"secretRef": {"name": "mail"}}]}}});
    for (template, findings) in [
        ("{{ .TOKEN }} {{ now }} {{ `{{ LITERAL }}` }}", ""),
        ("{{ TOKEN }}", "error TemplateFieldMissing"),
        ("{{- TOKEN | b64enc -}}", "error TemplateFieldMissing"),
    ] {
        let maker = external("mail", "TOKEN", json!({"template": {"data": {"token": template}}}));
        assert_eq!(found(&["--complete"], &[maker, release.clone()]), findings, "{template}");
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
fn a_replacing_template_must_read_what_is_fetched() {
    for (template, findings) in [
        (json!({"data": {"PORT": "5432"}}), "warning MakerFieldIgnored"),
        (json!({"data": {"PORT": "5432"}, "mergePolicy": "Replace"}), "warning MakerFieldIgnored"),
        (json!({"data": {"PORT": "5432"}, "mergePolicy": "Merge"}), ""),
        (json!({"data": {"PORT": "5432", "PASSWORD": "{{ .password }}"}}), ""),
        (json!({"data": {"PORT": "5432"}, "templateFrom": [{"configMap": {"name": "more"}}]}), ""),
        (json!({"type": "Opaque"}), ""),
    ] {
        let maker = external("db", "password", json!({"template": template}));
        assert_eq!(found(&[], &[maker, taking_whole("db")]), findings, "{template}");
    }
}
