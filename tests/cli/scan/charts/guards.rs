//! A chart may come from a stranger's pull request. These tests try what it could make Helm do.

use std::io::ErrorKind;
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use super::{NOTHING_CHECKED, Repository, pod};

/// A port on the loopback interface that nothing may connect to.
struct Server(TcpListener);

impl Server {
    fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        Self(listener)
    }

    fn url(&self) -> String {
        format!("http://{}", self.0.local_addr().unwrap())
    }

    fn assert_no_request(&self) {
        assert_eq!(self.0.accept().err().map(|error| error.kind()), Some(ErrorKind::WouldBlock));
    }
}

impl Repository {
    /// Writes a script that leaves a mark if it is run.
    fn trap(&self, path: &str) {
        self.file(path, &format!("#!/bin/sh\n: > '{}'\n", self.path("../outside/mark").display()));
        std::fs::set_permissions(self.path(path), std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    fn assert_no_trap_ran(&self) {
        assert!(!self.path("../outside/mark").exists());
    }
}

#[test]
fn names_and_versions_are_never_flags() {
    let repository = Repository::with_chart("flags");
    repository.trap("run.sh");
    let flag = format!("--post-renderer={}", repository.path("run.sh").display());
    repository.deploy(&format!("{{releaseName: '{flag}'}}"));
    repository
        .scan_with_helm(&[])
        .assert(2, &[NOTHING_CHECKED])
        .assert_note("the name of the Helm release is not valid");
    repository.deploy(&format!("{{apiVersions: ['{flag}'], namespace: '{flag}'}}"));
    repository.scan_with_helm(&[]);
    repository.deploy(&format!("{{kubeVersion: '{flag}'}}"));
    repository.scan_with_helm(&[]).assert_note("another version of Kubernetes");
    repository.assert_no_trap_ran();
}

#[test]
fn a_chart_reads_only_the_content_of_the_repository() {
    let repository = Repository::with_chart("files");
    for path in ["../outside/text", ".git/text", "local/text", "web/ignored"] {
        repository.file(path, "-canary");
    }
    repository
        .file(".gitignore", "local/\nignored\n")
        .file("shared/text", "-shared")
        .file("web/charts/.keep", "");

    let links = [
        ("../../outside/text", "a"),
        ("../../outside", "b"),
        ("../.git/text", "c"),
        ("../local/text", "d"),
        ("../local", "e"),
        (".", "f"),
        ("../shared/text", "g"),
    ];
    for (target, name) in links {
        symlink(target, repository.path(&format!("web/{name}"))).unwrap();
    }

    // The Secret's name joins the content of every file that the chart can read.
    let name = "all{{ range $path, $_ := .Files.Glob \"**\" }}{{ $.Files.Get $path }}{{ end }}";
    repository.deploy("{}").file("web/templates/pod.yaml", &pod(name, "token"));

    assert_eq!(repository.scan_with_helm(&[]).secrets(), ["shop/all-shared NoMaker"]);
}

#[test]
fn dependencies_and_values_come_only_from_the_content_of_the_repository() {
    for (number, folder) in ["../outside/part", ".git/part", "local/part"].into_iter().enumerate() {
        let repository = Repository::with_chart(&format!("inputs-{number}"));
        repository
            .file(".gitignore", "local/\n")
            .chart(folder, "")
            .file(&format!("{folder}/templates/pod.yaml"), &pod("canary", "token"))
            .file(&format!("{folder}/more.yaml"), "auth: {name: canary}\n")
            .file(&format!("{folder}/text"), "canary")
            .chart("web", &format!("dependencies: [{{name: part, version: 1.0.0, repository: 'file://../{folder}'}}]\n"))
            .deploy(&format!(
                "{{valueFiles: [../{folder}/more.yaml], fileParameters: [{{name: auth.name, path: ../{folder}/text}}]}}"
            ));

        let report = repository.scan_with_helm(&[]);
        report
            .assert_note("\"part\" is not in the repository")
            .assert_note("these Helm values are not in the repository");
    }
}

#[test]
fn nothing_is_fetched_and_no_plugin_runs() {
    let server = Server::new();
    let url = server.url();
    let repository = Repository::with_chart("network");
    let plugin = "name: secrets\nversion: 1.0.0\ndownloaders: [{command: run.sh, protocols: [secrets]}]\n";
    repository
        .file("../outside/plugins/secrets/plugin.yaml", plugin)
        .trap("../outside/plugins/secrets/run.sh");
    repository
        .chart("web", &format!("dependencies: [{{name: cache, version: 1.0.0, repository: '{url}'}}]\n"))
        .file("web/values.schema.json", &format!(r#"{{"$ref": "{url}/schema.json"}}"#))
        .deploy(&format!(
            "{{valueFiles: ['{url}/values.yaml', 'secrets://values.yaml'], fileParameters: [{{name: a, path: '{url}/a'}}]}}"
        ));

    let plugins = repository.path("../outside/plugins");
    let run = repository
        .run_with_variables(&["scan", ".", "--helm"], &[("HELM_PLUGINS", plugins.to_str().unwrap())]);

    run.assert_code(0).assert_prints("1 Pod template");
    assert!(run.out.contains("these Helm values are not in the repository"), "{}", run.out);
    server.assert_no_request();
    repository.assert_no_trap_ran();
}

#[test]
fn helm_does_not_see_the_settings_of_the_user() {
    let server = Server::new();
    let repository = Repository::with_chart("settings");
    let kubeconfig = format!(
        "current-context: own\nclusters: [{{name: own, cluster: {{server: '{}'}}}}]\n\
         contexts: [{{name: own, context: {{cluster: own, namespace: canary}}}}]\n",
        server.url()
    );

    // The Secret's name shows Helm's namespace, and how many Secrets `lookup` found.
    let name = r#"in-{{ .Release.Namespace }}-{{ len (lookup "v1" "Secret" "" "") }}"#;
    repository
        .file("../outside/.kube/config", &kubeconfig)
        .file("web/templates/pod.yaml", &pod(name, "token"));

    let home = repository.path("../outside");
    let kubeconfig = home.join(".kube/config");
    let variables = [
        ("HOME", home.to_str().unwrap()),
        ("KUBECONFIG", kubeconfig.to_str().unwrap()),
        ("HELM_NAMESPACE", "canary"),
    ];

    let run = repository.run_with_variables(&["scan", ".", "--helm", "-n", "shop"], &variables);
    assert!(run.out.contains("in-shop-0"), "{}", run.out);
    server.assert_no_request();
}

/// Helm's errors can quote a password. The scan fails the test if the output contains `CANARY`.
#[test]
fn what_helm_says_about_an_error_is_not_passed_on() {
    let repository = Repository::with_chart("errors");
    repository.deploy("{valuesObject: {password: CANARY}, parameters: [{name: other, value: CANARY}]}");

    for (template, cause) in [
        (
            "{{ fail .Values.password }}",
            "more.yaml: the release \"web\" cannot be rendered: the chart requires a value",
        ),
        ("{{ fail (print \"web/templates/\" .Values.password \":7\") }}", "the chart requires a value"),
        ("a: *{{ .Values.password }}", "output is not valid YAML"),
        ("{{ include .Values.password . }}", "a named template is not defined"),
        ("{{ tpl (print \"{{ \" .Values.password \" }}\") . }}", "cannot be rendered"),
        ("{{ .Values.missing.field }}", "a value that is not set"),
    ] {
        repository.file("web/templates/more.yaml", template);
        repository.scan_with_helm(&[]).assert(2, &[NOTHING_CHECKED]).assert_note(cause);
    }
}

/// The template forges Helm's `# Source:` line with a password. The scan fails the test if it prints `CANARY`.
#[test]
fn a_template_cannot_choose_the_file_of_a_finding() {
    let repository = Repository::with_chart("source");
    let header = "a: |\n  text\n{{ print \"---\" }}\n# Source: web/templates/{{ .Values.password }}\n";
    repository
        .deploy("{valuesObject: {password: CANARY}}")
        .file("web/templates/pod.yaml", &format!("{header}{}", pod("mail", "{{ print \"bea\" \"rer\" }}")));
    repository.scan_with_helm(&[]).assert(1, &["error KeyNotMade web/templates/pod.yaml:16"]);
}

#[test]
fn a_cycle_of_chart_dependencies_is_a_note() {
    let repository = Repository::with_chart("dependency-circle");
    let depends_on =
        |name| format!("dependencies: [{{name: {name}, version: 1.0.0, repository: 'file://../{name}'}}]\n");
    repository.deploy("{}").chart("web", &depends_on("other")).chart("other", &depends_on("web"));
    repository.scan_with_helm(&[]).assert(2, &[NOTHING_CHECKED]).assert_note("in a cycle");
}

#[test]
fn a_chart_may_take_ciphertext_from_a_file_with_metadata() {
    let repository = Repository::with_chart("ciphertext");
    let template =
        super::secret("mail", r#"token: {{ (.Files.Get "login.yaml" | fromYaml).token | quote }}"#);
    repository
        .file("apps/web.yaml", &super::application("web", "{}"))
        .file("web/templates/secret.yaml", &template)
        .file(
            "web/login.yaml",
            "token: ENC[AES256_GCM,data:CANARY,iv:dXA=,tag:dGFn,type:str]\nsops: {mac: a}\n",
        );

    let report = repository.scan_with_helm(&[]);

    report.assert(0, &[]);
    assert_eq!(report.json["secrets"][0]["result"], "Ok", "{}", report.json);
}
