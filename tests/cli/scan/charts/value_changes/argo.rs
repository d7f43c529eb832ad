//! Which settings of an Application keep a drawn value. The expectations are what Argo CD 3.4 does.

use super::{DRAWN, ENCODED, RESPECT, Repository, application, drawn, hook, ignoring, secret};

const DATA: &str = "kind: Secret, jsonPointers: [/data]";

fn plain(name: &str) -> String {
    secret(name, &format!("stringData:\n  password: {DRAWN}"))
}

#[test]
fn only_respected_differences_keep_a_value() {
    let repository = Repository::for_helm("redraw-respect");
    let looked_up = format!(
        "{{{{ $old := lookup \"v1\" \"Secret\" \"shop\" \"lookup\" }}}}\n\
         data:\n  password: {{{{ if $old }}}}{{{{ $old.data.password }}}}{{{{ else }}}}{ENCODED}{{{{ end }}}}"
    );
    let options =
        |options: &str| format!("  syncPolicy: {{syncOptions: [{options}]}}\n") + &ignoring(&[DATA]);
    repository
        .under_argo("lookup", &secret("lookup", &looked_up), "")
        .under_argo("ignored", &drawn("ignored", ""), &ignoring(&[DATA]))
        .under_argo("selective", &drawn("selective", ""), &options("ApplyOutOfSyncOnly=true"))
        .under_argo("respected", &drawn("respected", ""), &options("RespectIgnoreDifferences=true"))
        .under_argo(
            "ssa",
            &drawn("ssa", ""),
            &options("ServerSideApply=true, RespectIgnoreDifferences=true"),
        );

    repository.scan_with_helm(&[]).assert_redrawn(&["ignored", "lookup", "selective"]);
}

#[test]
fn an_entry_must_select_the_secret_and_the_map_that_the_chart_writes() {
    let repository = Repository::for_helm("redraw-entries");
    let secrets = [
        secret("one-key", &format!("data:\n  password: {ENCODED}\n  token: {ENCODED}")),
        plain("plain-as-data"),
        plain("kept-plain"),
        plain("plain-as-jq"),
        hook("hook", "pre-install"),
    ];
    let names =
        ["kept-jq", "kept-wildcard", "jq-of-metadata", "other-namespace", "other-kind", "other-group"];
    let entries = ignoring(&[
        "kind: Secret, name: one-key, jsonPointers: [/data/password]",
        "kind: Secret, name: plain-as-data, jsonPointers: [/data]",
        "kind: Secret, name: kept-plain, namespace: shop, jsonPointers: [/stringData]",
        "kind: Secret, name: plain-as-jq, jqPathExpressions: [.data]",
        "kind: Secret, name: hook, jsonPointers: [/data]",
        "kind: Secret, name: kept-jq, jqPathExpressions: ['.data[\"password\"]']",
        "group: '*', kind: '*', name: kept-wildcard, jsonPointers: [/data]",
        "kind: Secret, name: jq-of-metadata, jqPathExpressions: [.metadata.labels]",
        "kind: Secret, name: other-namespace, namespace: other, jsonPointers: [/data]",
        "kind: ConfigMap, name: other-kind, jsonPointers: [/data]",
        "group: v1, kind: Secret, name: other-group, jsonPointers: [/data]",
    ]);
    let template = secrets.concat() + &names.map(|name| drawn(name, "")).concat();
    repository.under_argo("web", &template, &(entries + RESPECT));

    let report = repository.scan_with_helm(&[]);

    report.assert_message("one-key", "for \"token\" in").assert_redrawn(&[
        "hook",
        "jq-of-metadata",
        "one-key",
        "other-group",
        "other-kind",
        "other-namespace",
        "plain-as-data",
        "plain-as-jq",
    ]);
}

#[test]
fn an_immutable_secret_fails_the_sync_and_a_temporary_one_does_no_harm() {
    let repository = Repository::for_helm("redraw-lifetimes");
    let secrets = [
        drawn("immutable", "") + "immutable: true\n",
        hook("recreated", "pre-install") + "immutable: true\n",
        hook("on-delete", "pre-delete"),
        drawn("skipped", "annotations: {argocd.argoproj.io/hook: Skip}"),
        drawn(
            "temporary",
            "annotations: {helm.sh/hook: pre-install, helm.sh/hook-delete-policy: hook-succeeded}",
        ),
    ];
    repository.under_argo("web", &secrets.concat(), "");

    repository
        .scan_with_helm(&[])
        .assert_redrawn(&["immutable", "recreated"])
        .assert_message("immutable", "can fail, because the Secret is immutable")
        .assert_message("recreated", "can replace the value in use");
}

#[test]
fn applications_that_differ_only_in_what_they_ignore_have_their_own_results() {
    let repository = Repository::for_helm("redraw-twins");
    repository.under_argo("web", &drawn("db", ""), "");
    let twin = |name: &str| {
        application("web", "{releaseName: web}").replace("{name: web", &format!("{{name: {name}"))
    };

    for (careful, careless) in [("first", "second"), ("second", "first")] {
        let twins = [twin(careful) + RESPECT + &ignoring(&[DATA]), twin(careless) + RESPECT];
        repository
            .file("apps/web.yaml", "")
            .file(&format!("apps/{careful}.yaml"), &twins[0])
            .file(&format!("apps/{careless}.yaml"), &twins[1]);

        let report = repository.scan_with_helm(&[]);

        let roots = report.assert_redrawn(&["db"]).redraws().next().unwrap()["roots"].to_string();
        assert!(roots.contains(careless), "{roots}");
        assert!(!roots.contains(careful), "{roots}");
    }
}
