//! With `--base`, only a key that the change starts to draw is new.

use super::{DRAWN, RESPECT, Repository, application, drawn, ignoring, secret};

const BASE: &[&str] = &["--base", "HEAD"];

fn with_keys(keys: &[&str]) -> String {
    let lines: Vec<_> = keys.iter().map(|key| format!("  {key}: {DRAWN}")).collect();
    secret("db", &format!("stringData:\n{}", lines.join("\n")))
}

#[test]
fn fewer_keys_are_an_old_finding_and_more_keys_a_new_one() {
    let repository = Repository::for_helm("redraw-base");
    repository.under_argo("web", &with_keys(&["admin", "password"]), "").commit();

    repository.file("web/templates/secret.yaml", &with_keys(&["password"]));
    assert_eq!(repository.scan_with_helm(BASE).assert_redrawn(&[]).json["summary"]["older"], 1);

    repository.file("web/templates/secret.yaml", &with_keys(&["admin", "password", "token"]));
    repository.scan_with_helm(BASE).assert_redrawn(&["db"]);
}

#[test]
fn protecting_one_application_leaves_the_finding_of_its_twin_old() {
    let repository = Repository::for_helm("redraw-base-twins");
    let twin = application("web", "{releaseName: web}").replace("{name: web", "{name: twin");
    let protection = ignoring(&["kind: Secret, jsonPointers: [/data]"]) + RESPECT;
    repository.under_argo("web", &drawn("db", ""), "").file("apps/twin.yaml", &twin).commit();

    repository.under_argo("web", &drawn("db", ""), &protection);

    assert_eq!(repository.scan_with_helm(BASE).assert_redrawn(&[]).json["summary"]["older"], 1);
}

#[test]
fn removing_the_protection_is_a_new_finding() {
    let repository = Repository::for_helm("redraw-base-unprotected");
    let ignored = ignoring(&["kind: Secret, jsonPointers: [/data]"]);
    repository.under_argo("web", &drawn("db", ""), &format!("{ignored}{RESPECT}")).commit();

    repository.under_argo("web", &drawn("db", ""), &ignored);

    repository.scan_with_helm(BASE).assert(0, &["warning ValueChanges web/templates/secret.yaml:6"]);
}
