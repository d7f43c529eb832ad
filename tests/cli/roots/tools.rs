//! Details in which the scan must agree with Git, kustomize, operators and code scanning.

use super::{Repository, deployment, expected, external, flux};

const BASE: [&str; 2] = ["--base", "HEAD"];
const SECRET: &str = "apiVersion: v1\nkind: Secret\nmetadata: {name: mail}\nstringData:\n  token: CANARY\n";

#[test]
fn what_the_deployer_reads_is_not_refused() {
    let repository = Repository::new("lenient");
    let web = deployment("web", "mail", "token");
    repository.file("app/web.yaml", &web).file("app/mail.yaml", &format!("{SECRET}kind: Secret\n"));
    assert_eq!(repository.scan(&[]), expected(0, ""));
    repository.file("app/mail.yaml", &(SECRET.replace("mail", "db") + SECRET));
    assert_eq!(repository.scan(&[]).0, 2, "a missing --- loses an object");

    let numbered = SECRET.replace("name: mail", "name: mail, annotations: {rounds: 12}");
    assert_eq!(repository.file("app/mail.yaml", &numbered).scan(&[]).0, 2, "kubectl refuses a number");
    repository.kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", &numbered)]);
    assert_eq!(repository.scan(&[]), expected(0, ""));
}

#[test]
fn only_flux_accepts_an_empty_kustomization() {
    let repository = Repository::new("emptied");
    repository.kustomization("app", "", &[("mail.yaml", SECRET)]).commit().file("app/kustomization.yaml", "");
    assert_eq!(repository.scan(&BASE), expected(1, "error RootBroken app/kustomization.yaml:1 [app]"));
    assert_eq!(repository.file("cluster/app.yaml", &flux("app", "app", "")).scan(&BASE), expected(0, ""));
}

#[test]
fn github_and_sarif_place_a_new_finding_in_the_changed_file() {
    let web = deployment("web", "mail", "token");
    for (file, content, line) in [
        ("app/mail.yaml", SECRET.replace("token", "login"), 5),
        ("app/web.yaml", web.replace("token", "login"), 10),
        ("app/kustomization.yaml", "resources:\n- web.yaml\n".to_owned(), 2),
    ] {
        let repository = Repository::new("changed-end");
        repository
            .kustomization("app", "", &[("web.yaml", &web), ("mail.yaml", SECRET)])
            .commit()
            .file(file, &content);

        let run = |format| repository.run(&["scan", ".", "--base", "HEAD", "-o", format]);
        let annotations = run("github").out;
        assert!(annotations.starts_with(&format!("::error file={file},line={line},")), "{annotations}");
        assert_eq!(annotations.contains("this affects ./app/web.yaml:10"), file != "app/web.yaml");

        let place = &run("sarif").json()["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
        assert_eq!(place["artifactLocation"]["uri"], file, "{place}");
        assert_eq!(place["region"]["startLine"], line, "{place}");
        assert_eq!(run("json").json()["findings"][0]["file"], "./app/web.yaml");
    }
}

#[test]
fn a_base_that_has_moved_on_gets_a_note() {
    let repository = Repository::new("moved-on");
    repository.file("web.yaml", &deployment("web", "mail", "token")).commit();
    repository.file("mail.yaml", &external("mail", "token")).commit().git(&["branch", "target"]);
    assert_eq!(repository.scan(&["--base", "HEAD^"]), expected(0, ""));
    repository.git(&["checkout", "-q", "HEAD^"]);
    assert_eq!(
        repository.scan(&["--base", "target"]),
        expected(1, "error MakerRemoved web.yaml:10 [.]; note BaseNotAncestor")
    );
}

#[test]
fn a_helmfile_and_an_empty_submodule_are_named() {
    let repository = Repository::new("unread-sources");
    repository.kustomization("app", "", &[("mail.yaml", SECRET)]).commit();
    // Mode 160000 records a submodule in Git's index.
    let entry = format!("160000,{},shared", repository.git(&["rev-parse", "HEAD"]).trim());
    repository.git(&["update-index", "--add", "--cacheinfo", &entry]);
    std::fs::create_dir(repository.0.0.join("shared")).unwrap();
    repository
        .file(".gitmodules", "[submodule \"shared\"]\npath = shared\nurl = ../shared\n")
        .file("helmfile.yaml.gotmpl", "releases: []\n")
        .kustomization("app", "- ../shared\n", &[("mail.yaml", SECRET)]);

    let run = repository.run(&["scan", ".", "--base", "HEAD", "-o", "json"]);
    assert_eq!(run.code, 0, "{}", run.out);
    for text in
        ["not checked out: ./shared", "this line is not checked out", "helmfile template | covenant scan -"]
    {
        assert!(run.out.contains(text), "{text}: {}", run.out);
    }
}

#[test]
fn a_listener_set_inherits_the_issuer_of_its_gateway() {
    let repository = Repository::new("listener-set");
    let head = "apiVersion: gateway.networking.k8s.io/v1\nkind:";
    let set = format!(
        "{head} ListenerSet\nmetadata: {{name: web, namespace: shop}}\nspec:\n  parentRef: {{name: edge, namespace: edge}}\n  \
         listeners: [{{hostname: shop.example.com, tls: {{certificateRefs: [{{name: web-tls}}]}}}}]\n"
    );

    for (annotations, result) in [("", "NoMaker"), ("cert-manager.io/cluster-issuer: public", "Ok")] {
        let gateway = format!(
            "{head} Gateway\nmetadata: {{name: edge, namespace: edge, annotations: {{{annotations}}}}}\n"
        );
        repository.file("web/set.yaml", &set).file("edge/gateway.yaml", &gateway);

        for paths in
            [["web", "edge"], ["web/set.yaml", "edge/gateway.yaml"], ["edge/gateway.yaml", "web/set.yaml"]]
        {
            let report = repository.run(&["scan", paths[0], paths[1], "-o", "json"]).json();
            assert_eq!(report["secrets"][0]["result"], result, "{paths:?}");
        }
    }
}

#[test]
fn a_replica_cluster_makes_no_login_for_applications() {
    let repository = Repository::new("replica");
    repository.file("web.yaml", &deployment("web", "db-app", "password"));
    for (is_replica, code) in [(false, 0), (true, 1)] {
        let cluster = format!(
            "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {{name: db}}\nspec: {{replica: {{enabled: {is_replica}}}}}\n"
        );
        assert_eq!(repository.file("db.yaml", &cluster).scan(&["--complete"]).0, code);
    }
}
