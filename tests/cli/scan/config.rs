//! Tests the `--exclude` flag and the configuration file `.covenant.yaml`.

use super::{Outcome, expected};
use crate::manifests::{deployment, external};
use crate::repository::Repository;

#[test]
fn an_excluded_folder_holds_no_root_but_can_be_included() {
    let repository = Repository::with_overlays("exclude", &["dev", "prod"]);
    repository.file("dev/mail.yaml", &external("mail", "login"));
    assert_eq!(repository.scan(&["--exclude", "base"]).code, 1);
    assert_eq!(repository.scan(&["--exclude", "dev/"]), expected(0, ""));
    assert_eq!(
        repository.scan(&["--exclude", "dev/", "--exclude", "hack"]),
        expected(0, "note UnusedSetting")
    );
}

#[test]
fn flags_add_to_the_file_or_override_it() {
    let repository = Repository::with_overlays("config", &[]);
    repository.kustomization("hack", "", &[("api.yaml", &deployment("api", "queue", "url"))]);
    repository.file(
        ".covenant.yaml",
        "scan:\n  complete: true\n  namespace: shop\n  made-elsewhere: [shop/mail]\n",
    );

    assert_eq!(repository.scan(&[]), expected(1, "error SecretNotMade hack/api.yaml:10 [hack]"));
    assert_eq!(repository.scan(&["--made-elsewhere", "queue"]), expected(0, ""));
    assert_eq!(repository.run(&["scan", "base"]).code, 0, "the file is found above the folder");
    assert_eq!(repository.run(&["scan", "base", "-n", "other"]).code, 1);

    repository
        .file(".covenant.yaml", "scan:\n  exclude: [hack/, gone/]\n  made-elsewhere:\n  - mail\n  - queue\n");
    let unused = "note UnusedSetting .covenant.yaml:2 []; note UnusedSetting .covenant.yaml:5 []";
    assert_eq!(repository.scan(&[]), expected(0, unused));
    assert!(
        !repository.run(&["scan", "base"]).out.contains("note"),
        "entries may be meant for other folders"
    );
}

#[test]
fn every_mistake_in_the_file_is_named_with_its_line() {
    let repository = Repository::with_overlays("misspelt", &["prod"]);
    for (content, errors) in [
        (
            "scan:\n  exlude: [a]\n  strict: 'yes'\n",
            &[":2: unknown key \"exlude\" (did you mean \"exclude\"?)", ":3: scan.strict must"][..],
        ),
        ("exclude: [a]\n", &[":1: unknown key \"exclude\" (the keys here are scan, check)"]),
        ("check: {complete: true}\n", &[":1: unknown key \"complete\""]),
        (
            "scan:\n  made-elsewhere:\n  - a,b\n  - 1\n",
            &[":3: an entry of scan.made-elsewhere must be one", ":4: "],
        ),
        ("scan: [a]\n", &[":1: scan must be a map"]),
        ("scan: {}\nscan: {}\n", &[":2: "]),
        ("scan: {}\n---\nscan: {}\n", &[":3: a second document"]),
    ] {
        let run = repository.file(".covenant.yaml", content).run(&["scan", "."]);
        assert_eq!(run.code, 2, "{content}: {}", run.err);
        assert!(errors.iter().all(|error| run.err.contains(error)), "{content}: {}", run.err);
    }

    assert_eq!(repository.file(".covenant.yaml", "# Nothing yet\n").scan(&[]), expected(0, ""));
}

#[test]
fn a_file_outside_the_repository_is_not_read() {
    let outer = Repository::new("outer");
    outer.file(".covenant.yaml", "CANARY: 1\n").file("inner/web.yaml", &deployment("web", "mail", "token"));
    outer.git(&["init", "-q", "inner"]);
    assert_eq!(outer.run(&["scan", "inner"]).code, 0);
    std::os::unix::fs::symlink("../.covenant.yaml", outer.path("inner/.covenant.yaml")).unwrap();
    assert!(outer.run(&["scan", "inner"]).err.contains("leaves the repository"));
}

#[test]
fn finding_is_ignored_only_for_the_listed_secrets() {
    let repository = Repository::with_overlays("ignore", &["dev", "prod"]);
    repository.file("base/web.yaml", &deployment("web", "mail", "login"));
    let ignore = |finding: &str, secret: &str| {
        let content = format!("scan:\n  ignore:\n  - {{finding: {finding}, secret: '{secret}'}}\n");
        repository.file(".covenant.yaml", &content)
    };
    for pattern in ["mail", "default/m*", "*"] {
        assert_eq!(ignore("KeyNotMade", pattern).scan(&["--strict"]), expected(0, ""));
    }
    let text = repository.run(&["scan", "."]).out;
    assert!(text.contains("0 errors, 0 warnings; 1 finding ignored"), "{text}");
    assert!(text.contains("Secrets: 1 with an ignored finding"), "{text}");
    assert!(!text.contains("fine"), "{text}");

    let both = "note UnusedSetting .covenant.yaml:3 []; error KeyNotMade base/web.yaml:10 [dev,prod]";
    for (finding, secret) in [("KeyNotMade", "shop/mail"), ("ImplausibleValue", "mail")] {
        let Outcome { code, findings } = ignore(finding, secret).scan(&[]);
        assert_eq!(code, 1, "{findings}");
        assert!(both.split("; ").all(|finding| findings.contains(finding)), "{findings}");
    }
    assert!(!repository.run(&["scan", "dev"]).out.contains("UnusedSetting"));

    ignore("KeyNotMade", "*").file("dev/mail.yaml", "a: [");
    assert_eq!(repository.scan(&[]).code, 2, "an unreadable file is never hidden");
}

#[test]
fn wrong_entry_in_the_ignore_list_is_refused() {
    let repository = Repository::with_overlays("ignore-wrong", &["prod"]);
    for (list, error) in [
        ("[{finding: KeyNotMad, secret: a}]", "unknown finding \"KeyNotMad\" (did you mean \"KeyNotMade\"?)"),
        ("[{finding: RootBroken, secret: '*'}]", "cannot be ignored"),
        ("[{finding: InputUnreadable, secret: '*'}]", "cannot be ignored"),
        ("[{finding: MakerUnknown, secret: a}]", "made-elsewhere"),
        (
            "[{finding: KeyNotMade, secret: 'a:key'}]",
            "the secret in scan.ignore must be one [NAMESPACE/]NAME",
        ),
        ("[{finding: KeyNotMade, secrets: a}]", "did you mean \"secret\"?"),
        ("[{finding: KeyNotMade}]", "needs a finding and a secret"),
        ("[KeyNotMade]", "needs a finding and a secret"),
        ("{finding: KeyNotMade, secret: a}", "must be a list"),
    ] {
        let run =
            repository.file(".covenant.yaml", &format!("scan:\n  ignore: {list}\n")).run(&["scan", "."]);

        assert_eq!(run.code, 2, "{list}: {}", run.err);
        assert!(run.err.contains(":2: "), "{list}: {}", run.err);
        assert!(run.err.contains(error), "{list}: {}", run.err);
    }
}

#[test]
fn a_refused_injection_can_be_ignored_by_the_secret_of_its_contract() {
    let repository = Repository::new("ignore-injection");
    repository.file("all.yaml", &include_str!("payments.yaml").replace("{name: api,", "{name: renamed,"));
    repository.run(&["scan", "."]).assert_code(1).assert_prints("has no container");

    repository.file(".covenant.yaml", "scan: {ignore: [{finding: NotInjected, secret: payments}]}\n");

    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn an_ignore_entry_says_so_if_its_finding_names_no_secret() {
    let repository = Repository::new("ignore-no-secret");
    let web = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  template:\n    \
               metadata: {labels: {secrets.codepop.tech/inject: 'true'}}\n    spec: {containers: [{name: app}]}\n";
    repository.file("web.yaml", web);
    repository.file(".covenant.yaml", "scan: {ignore: [{finding: NotInjected, secret: '*'}]}\n");

    let run = repository.run(&["scan", "."]);

    run.assert_code(1).assert_prints("cannot match a finding that names no Secret");
    run.assert_stdout_lacks("matches nothing");
}
