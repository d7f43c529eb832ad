//! Tests which roots that do not build leave the scan without a result.

use crate::manifests::{MAIL_SECRET, deployment, external, flux};
use crate::repository::Repository;
use crate::scan::{BASE, expected};

/// A repository in which `web` builds, and the kustomization in `mail` lists `entry`.
fn with_entry(name: &str, entry: &str) -> Repository {
    let repository = Repository::new(name);
    repository.kustomization("web", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
    repository.kustomization("mail", &format!("- {entry}\n"), &[("mail.yaml", &external("mail", "token"))]);
    repository.file("cluster/web.yaml", &flux("web", "web", ""));
    repository
}

#[test]
fn a_broken_overlay_beside_one_that_builds_gives_2_unless_it_is_an_example_or_excluded() {
    let repository = Repository::with_overlays("sibling", &["test"]);
    repository.overlay("live", "- nowhere.yaml\n", &[]);
    assert_eq!(repository.scan(&[]), expected(2, "error RootBroken live/kustomization.yaml:3 [live]"));
    assert_eq!(repository.scan(&["--exclude", "live/"]), expected(0, ""));

    std::fs::rename(repository.path("live"), repository.path("example")).unwrap();
    assert_eq!(repository.scan(&[]), expected(0, "note RootBroken"));
}

#[test]
fn an_older_break_passes_under_base_even_if_its_root_changes() {
    let repository = Repository::with_overlays("older-break", &["test"]);
    repository.overlay("live", "- nowhere.yaml\n", &[]).commit();
    assert_eq!(repository.scan(&BASE), expected(0, ""));
    assert_eq!(repository.overlay("live", "- nowhere.yaml\nnamespace: shop\n", &[]).scan(&BASE).code, 0);

    assert_eq!(repository.overlay("next", "- nothing.yaml\n", &[]).scan(&BASE).code, 2);
}

#[test]
fn a_broken_root_gives_2_only_if_something_surely_deploys_it() {
    let repository = with_entry("deployed-break", "nowhere.yaml");
    assert_eq!(repository.scan(&[]).code, 0);
    assert_eq!(repository.file("examples/mail.yaml", &flux("mail", "mail", "")).scan(&[]).code, 0);
    assert_eq!(
        repository.file("cluster/mail.yaml", &flux("mail", "mail", ", suspend: true")).scan(&[]).code,
        0
    );

    repository.file("cluster/mail.yaml", &flux("mail", "mail", ""));
    assert_eq!(repository.scan(&[]), expected(2, "error RootBroken mail/kustomization.yaml:3 [mail]"));
}

#[test]
fn a_missing_folder_gives_2_only_if_its_deployer_is_deployed() {
    let repository = with_entry("missing-folder", "");
    assert_eq!(repository.file("cluster/gone.yaml", &flux("gone", "gone", "")).scan(&[]).code, 0);
    assert_eq!(repository.file("cluster/self.yaml", &flux("self", "cluster", "")).scan(&[]).code, 2);
}

#[test]
fn a_broken_list_of_deployers_gives_2_unless_it_is_an_example() {
    for (folder, code) in [("apps", 2), ("examples", 0)] {
        let repository = Repository::new("stale-entry");
        let web =
            [("web.yaml", &*deployment("web", "mail", "token")), ("mail.yaml", &external("mail", "login"))];
        let deployers = [("web.yaml", &*flux("web", "web", ""))];
        repository.kustomization("web", "", &web).kustomization(folder, "", &deployers);
        repository.file(&format!("{folder}/bootstrap.yaml"), &flux("apps", folder, ""));
        assert_eq!(repository.scan(&[]).code, 1, "{folder}");

        assert_eq!(
            repository.kustomization(folder, "- gone.yaml\n", &deployers).scan(&[]).code,
            code,
            "{folder}"
        );
    }
}

#[test]
fn a_syntax_error_gives_2_only_in_a_root_that_is_in_use() {
    let repository = Repository::with_overlays("example-syntax", &["test"]);
    repository.kustomization("examples", "", &[("pod.yaml", "apiVersion: v1\nkind: Pod\nspec: [a\n")]);
    assert_eq!(repository.scan(&[]), expected(0, "note RootBroken"));
    assert_eq!(repository.scan(&["--complete"]).code, 2);
    assert_eq!(repository.run(&["scan", "examples"]).code, 2);

    assert_eq!(repository.file("cluster/pod.yaml", &flux("pod", "examples", "")).scan(&[]).code, 2);
}

#[test]
fn a_guessed_path_or_another_branch_gives_no_2() {
    let repository = Repository::new("guessed-break");
    repository.kustomization("sites/east", "- nowhere.yaml\n", &[]);
    repository.file("api/api.yaml", &deployment("api", "mail", "token"));
    let scan = |source: &str| {
        let set = format!(
            "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: web}}\nspec:\n  \
             generators: [{{clusters: {{}}}}]\n  template:\n    metadata: {{name: web}}\n    \
             spec: {{source: {{repoURL: 'https://git.example.com/shop', {source}}}}}\n"
        );
        repository.file("argo/web.yaml", &set).scan(&[]).code
    };

    assert_eq!(scan("path: 'sites/{{name}}'"), 0);
    assert_eq!(scan("path: sites/east, targetRevision: v1"), 0);
    assert_eq!(scan("path: sites/east"), 2);
}

#[test]
fn a_path_from_another_repository_gives_no_2() {
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\nmetadata: {name: flux-system}\n\
                  spec: {include: [{repository: {name: shared}, toPath: vendor}]}\n";
    for (entry, file, content, code) in [
        ("../vendor/base", "cluster/source.yaml", source, 0),
        ("../other/base", "cluster/source.yaml", source, 2),
        ("../vendor/base", ".gitmodules", "[submodule \"shared\"]\n\tpath = vendor\n", 0),
        ("https://git.example.com/shop//base", "README.md", "", 0),
    ] {
        let repository = with_entry("foreign-path", entry);
        repository.file("cluster/mail.yaml", &flux("mail", "mail", "")).file(file, content);
        assert_eq!(repository.scan(&[]).code, code, "{entry} with {file}");
    }
}

#[test]
fn charts_that_are_not_rendered_give_2_only_if_nothing_else_is_checked() {
    let with_chart = |folder: &str| {
        let repository = Repository::new("only-charts");
        repository.file(&format!("{folder}/Chart.yaml"), "apiVersion: v2\nname: web\nversion: 1.0.0\n");
        repository.file(
            &format!("{folder}/templates/web.yaml"),
            &deployment("{{ .Release.Name }}", "mail", "token"),
        );
        repository
    };
    assert_eq!(with_chart("examples/web").scan(&[]).code, 0);

    let repository = with_chart("web");
    assert_eq!(repository.scan(&[]), expected(2, "note ChartNotRendered; error NoPodTemplate"));
    assert_eq!(repository.commit().scan(&BASE).code, 0);

    // A Secret without a maker is still no failure.
    assert_eq!(repository.file("api/api.yaml", &deployment("api", "mail", "token")).scan(&[]).code, 0);
}

#[test]
fn both_commands_give_2_if_their_only_input_is_not_read_and_is_no_example() {
    let chart = [
        ("Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n".to_owned()),
        ("templates/web.yaml", deployment("{{ .Release.Name }}", "mail", "token")),
    ];
    let overlay = [
        ("kustomization.yaml", "resources: [web.yaml]\nresuorces: []\n".to_owned()),
        ("web.yaml", deployment("web", "mail", "token")),
    ];

    for files in [chart, overlay] {
        for (folder, code) in [("web", 2), ("examples/web", 0)] {
            let repository = Repository::new("only-input");
            for (name, text) in &files {
                repository.file(&format!("{folder}/{name}"), text);
            }
            let codes = || ["scan", "check"].map(|command| repository.run(&[command, "."]).code);
            assert_eq!(codes(), [code; 2], "{folder}: {files:?}");

            repository.file("api/api.yaml", &deployment("api", "mail", "token"));
            assert_eq!(codes(), [0; 2], "{folder}: {files:?}");
        }
    }
}

#[test]
fn flux_reads_a_plain_folder_with_the_encodings_of_kustomize() {
    let manifests = format!("{}---\n{MAIL_SECRET}", deployment("web", "mail", "token"));
    let utf16 = format!("\u{feff}{manifests}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let latin = [b"# caf\xe9\n", manifests.as_bytes()].concat();

    for content in [utf16, latin] {
        let repository = Repository::new("flux-encoding");
        repository.file("app/all.yaml", "");
        std::fs::write(repository.path("app/all.yaml"), content).unwrap();
        let codes = || ["scan", "check"].map(|command| repository.run(&[command, "."]).code);
        assert_eq!(codes(), [0, 0]);

        repository.file("cluster/app.yaml", &flux("app", "app", ""));
        assert_eq!(codes(), [2, 2]);
    }
}

#[test]
fn a_path_that_a_pipeline_may_supply_gives_no_2() {
    for (more, code_under_flux) in [
        ("- generated\n", 0),
        ("- ${REGION}.yaml\n", 2),
        ("secretGenerator: [{name: mail, envs: [mail.env]}]\n", 2),
    ] {
        let repository = Repository::with_overlays("supplied-path", &["test"]);
        repository.file(".gitignore", "generated/\n").overlay("live", more, &[]);
        assert_eq!(repository.scan(&[]), expected(0, "note RootBroken"), "{more}");

        let deployer = flux("live", "live", "");
        assert_eq!(repository.file("cluster/live.yaml", &deployer).scan(&[]).code, code_under_flux, "{more}");
        repository.file("cluster/live.yaml", &deployer.replace("GitRepository", "OCIRepository"));
        assert_eq!(repository.scan(&[]).code, 0, "{more}");
    }
}

#[test]
fn a_value_like_a_scripts_variable_is_a_syntax_error_where_flux_deploys_it() {
    let secret = MAIL_SECRET.replace("CANARY", "@canary@2024");
    let repository = Repository::new("deployed-variable");
    assert_eq!(repository.file("app/mail.yaml", &secret).scan(&[]).code, 0);

    repository.file("cluster/app.yaml", &flux("app", "app", ""));
    let run = repository.run(&["scan", "."]);
    run.assert_code(2).assert_prints("put the value in quotes").assert_stdout_lacks("canary");
    assert_eq!(repository.kustomization("app", "", &[("mail.yaml", &secret)]).scan(&[]).code, 2);
}

#[test]
fn a_pattern_of_grok_does_not_make_a_template_of_a_deployed_file() {
    let repository = Repository::with_overlays("grok", &["test"]);
    let patterns =
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: logs}\ndata:\n  access: |\n    %{IP:client}\n";
    repository.file("app/all.yaml", &format!("{patterns}---\napiVersion: v1\nkind: Pod\nspec: {{a\n"));

    assert_eq!(repository.file("cluster/app.yaml", &flux("app", "app", "")).scan(&[]).code, 2);
}

#[test]
fn a_manifest_that_cannot_be_decoded_gives_2_but_the_file_of_another_tool_does_not() {
    let repository = Repository::new("undecodable");
    repository.file("app/web.yaml", &deployment("web", "mail", "token")).file("app/mail.yaml", MAIL_SECRET);
    std::fs::write(repository.path("tool.yaml"), b"apiVersion: v2\ndescription: Gr\xf6\xdfe\n").unwrap();
    assert_eq!(repository.commit().scan(&[]), expected(0, "note FileSkipped"));

    let site = b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: site}\ndata:\n  a: |\n    Gr\xf6\xdfe\n";
    std::fs::write(repository.path("app/site.yaml"), site).unwrap();
    let application = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: app}\nspec: {source: {path: app}}\n";
    for deployer in ["", application, &flux("app", "app", "")] {
        let outcome = repository.file("cluster/app.yaml", deployer).scan(&BASE);
        assert!(
            outcome.code == 2 && outcome.findings.contains("InputUnreadable app/site.yaml:6"),
            "{outcome:?}"
        );
    }
}
