//! `ValueChanges`: a chart draws a Secret's value at each render, and its deployer would apply it.

mod argo;
mod base;
mod flux;
mod renders;

use harness::manual::blocks;

use super::deployed::helm_release;
use super::{Report, Repository, application, pod};

/// Every run fails if its output has the canary.
const DRAWN: &str = "canary{{ randAlphaNum 16 }}";
const ENCODED: &str = "{{ print \"canary\" (randAlphaNum 16) | b64enc }}";
const RESPECT: &str = "  syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}\n";

/// A Secret whose `password` is drawn. `metadata` are further fields of its metadata.
fn drawn(name: &str, metadata: &str) -> String {
    secret(&format!("{name}, {metadata}"), &format!("data:\n  password: {ENCODED}"))
}

fn hook(name: &str, events: &str) -> String {
    drawn(name, &format!("annotations: {{helm.sh/hook: '{events}'}}"))
}

fn secret(name: &str, content: &str) -> String {
    format!("---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {name} }}\n{content}\n")
}

/// The field `ignoreDifferences` of an Application.
fn ignoring(entries: &[&str]) -> String {
    format!("  ignoreDifferences: [{{{}}}]\n", entries.join("}, {"))
}

impl Repository {
    /// Adds the chart `name` with one template, and an Application whose `spec` ends with the lines `more`.
    fn under_argo(&self, name: &str, template: &str, more: &str) -> &Self {
        self.chart(name, "")
            .file(&format!("{name}/templates/secret.yaml"), template)
            .file(&format!("apps/{name}.yaml"), &(application(name, "{}") + more))
    }

    /// Like `under_argo`, but with a HelmRelease. `more` is one field of its `spec`.
    fn under_flux(&self, name: &str, template: &str, more: &str) -> &Self {
        let release = helm_release(name, "", more).replace("./web", &format!("./{name}"));
        self.under_argo(name, template, "").file(&format!("apps/{name}.yaml"), &release)
    }
}

impl Report {
    fn redraws(&self) -> impl Iterator<Item = &serde_json::Value> {
        self.json["findings"].as_array().unwrap().iter().filter(|it| it["reason"] == "ValueChanges")
    }

    /// Asserts which Secrets have the finding, in alphabetical order.
    #[track_caller]
    fn assert_redrawn(&self, secrets: &[&str]) -> &Self {
        let mut found: Vec<_> = self.redraws().map(|it| it["name"].as_str().unwrap()).collect();
        found.sort_unstable();
        assert_eq!(found, secrets, "{:#}", self.json);
        self
    }

    #[track_caller]
    fn assert_message(&self, secret: &str, part: &str) -> &Self {
        let finding = self.redraws().find(|it| it["name"] == secret).unwrap();
        assert!(finding["message"].as_str().unwrap().contains(part), "{finding:#}");
        self
    }
}

#[test]
fn a_drawn_password_is_a_warning_that_can_be_accepted() {
    let repository = Repository::for_helm("redraw");
    let content = format!("data:\n  password: {ENCODED}\n  user: YXBw\nstringData:\n  token: {DRAWN}");
    repository
        .under_argo("web", &secret("db", &content), "")
        .file("web/templates/pod.yaml", &pod("db", "password"));

    let report = repository.scan_with_helm(&["--strict"]);

    report
        .assert(1, &["warning ValueChanges web/templates/secret.yaml:6"])
        .assert_message("db", "for \"password\", \"token\" in Secret \"db\"")
        .assert_message("db", "any sync by Argo CD can replace the value in use")
        .assert_message("db", "give the chart a renamed copy of the live Secret");
    assert_eq!(report.secrets(), ["shop/db Warning"]);
    assert!(!report.json.to_string().contains("Y2FuYXJ5"), "the canary as base64");

    repository.file(".covenant.yaml", "scan: {ignore: [{finding: ValueChanges, secret: shop/db}]}\n");
    repository.scan_with_helm(&["--strict"]).assert(0, &[]);
}

#[test]
fn ignoring_single_keys_is_offered_only_where_it_keeps_the_value() {
    let repository = Repository::for_helm("redraw-advice");
    repository
        .under_argo("plain", &drawn("plain", ""), "")
        .under_argo("hook", &hook("hook", "pre-install"), "")
        .under_flux("flux", &drawn("flux", ""), "");

    let report = repository.scan_with_helm(&[]);
    let offered = report.redraws().filter(|it| it.to_string().contains("RespectIgnoreDifferences=true"));
    assert_eq!(offered.map(|it| &it["name"]).collect::<Vec<_>>(), ["plain"]);
    report.assert_redrawn(&["flux", "hook", "plain"]);

    let page = include_str!("../../../../../docs/scan/charts.md");
    let (_, recipe) = blocks(page).into_iter().find(|(_, text)| text.contains("ignoreDifferences")).unwrap();
    assert!(recipe.contains("[/data/password, /stringData/password]"), "{recipe}");
    repository.under_argo("plain", &drawn("db", ""), recipe.strip_prefix("spec:\n").unwrap());
    repository.scan_with_helm(&[]).assert_redrawn(&["flux", "hook"]);
}

#[test]
fn certificates_hashes_times_and_order_are_no_new_password() {
    let repository = Repository::for_helm("redraw-harmless");
    let harmless = r#"stringData:
  key: {{ genPrivateKey "ecdsa" | quote }}
  kubeconfig: "client-key-data: {{ genPrivateKey "ecdsa" | b64enc }}"
  hash: {{ htpasswd "admin" "s3cr3t-one" | quote }}
  time: {{ now | quote }}
  nanoseconds: {{ now.UnixNano | quote }}
  order: {{ shuffle "abcdefghijklmnopqrstuvwxyz" }}"#;
    let mixed = r#"stringData:
  config: {{ print (genPrivateKey "ecdsa") now " pin=" (randNumeric 12) | quote }}"#;
    repository.under_argo("web", &(secret("harmless", harmless) + &secret("mixed", mixed)), "");

    repository.scan_with_helm(&[]).assert_redrawn(&["mixed"]);
}

#[test]
fn two_copies_of_a_secret_are_not_compared_with_each_other() {
    let repository = Repository::for_helm("redraw-copies");
    let copies = [
        secret("db", "stringData: {password: s3cr3t-one}"),
        secret("db, annotations: {helm.sh/hook: pre-install}", "stringData: {password: other-value}"),
        secret("db, namespace: other", &format!("stringData:\n  password: {DRAWN}")),
    ];
    repository.under_argo("web", &copies.concat(), "");

    let report = repository.scan_with_helm(&[]);

    report.assert_redrawn(&["db"]);
    assert_eq!(report.redraws().next().unwrap()["namespace"], "other");
}

#[test]
fn a_release_that_is_not_fully_known_gets_no_warning() {
    let repository = Repository::for_helm("redraw-unknown");
    let sources = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: replaced}\nspec:\n  \
        destination: {namespace: shop}\n  sources: [{path: replaced}, {path: later}]\n";
    repository
        .under_argo("replaced", &(drawn("replaced", "") + &drawn("left", "")), "")
        .file("apps/replaced.yaml", sources)
        .file("later/secret.yaml", &secret("replaced", "stringData: {password: s3cr3t-one}"))
        .under_argo("unread", &drawn("unread", ""), "")
        .file("apps/unread.yaml", &application("unread", "{valueFiles: ['secrets://values.yaml']}"))
        .under_argo("plugin", &drawn("plugin", ""), "    plugin: {name: vault}\n")
        .under_flux("from-secret", &drawn("from-secret", ""), "valuesFrom: [{kind: Secret, name: values}]")
        .under_flux(
            "patched",
            &drawn("patched", ""),
            "postRenderers: [{kustomize: {patches: [{patch: x}]}}]",
        );

    repository.scan_with_helm(&[]).assert_redrawn(&["left"]);
}
