//! Tests the sample configurations in `manifests/recipes` for GitHub Actions, GitLab CI, pre-commit and kustomize. The CI
//! commands run in a local shell.

use std::path::{Path, PathBuf};
use std::process::Output;

use covenant::api::Kind;
use covenant::cli::input::yaml;
use harness::environment::Command;
use serde_json::Value;

use crate::repository::{GIT_ENVIRONMENT, Repository};
use crate::tools::{HELMS, path_with};

fn recipes() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("manifests/recipes")
}

fn recipe(name: &str) -> Value {
    let text = std::fs::read_to_string(recipes().join(name)).unwrap();
    let document = yaml::documents(&text).next().unwrap();
    document.root.unwrap_or_else(|error| panic!("{name}: {error:?}")).value
}

impl Repository {
    /// A SecretContract and its Secret in `deploy/`, where the recipes expect manifests. The contract requires a password of
    /// at least 16 bytes.
    fn with_password(name: &str, password: &str) -> Self {
        let contract = "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {name: web}\nspec:\n  \
                        secretRef: {name: web}\n  requiredKeys:\n  - name: password\n    minLength: 16\n";
        let secret = format!(
            "apiVersion: v1\nkind: Secret\nmetadata: {{name: web}}\nstringData: {{password: {password}}}\n"
        );

        let repository = Self::without_git(name);
        repository.file("deploy/web.yaml", &format!("{contract}---\n{secret}"));
        repository
    }

    /// Runs a recipe's command as a CI system would: in `bash -e -o pipefail`, with `covenant` and `helm` on the `PATH`.
    fn shell(&self, line: &str, variables: &[(&str, &str)]) -> Output {
        let program = Path::new(env!("CARGO_BIN_EXE_covenant")).parent().unwrap();
        let path = format!("{}:{}", program.display(), path_with(&HELMS[1]));
        Command::new("bash")
            .args(["--noprofile", "--norc", "-e", "-o", "pipefail", "-c", line])
            .current_dir(self.path(""))
            .env("PATH", path)
            .envs(GIT_ENVIRONMENT)
            .envs(variables.iter().copied())
            .output()
            .unwrap()
    }
}

const SHORT: &str = "short";
const LONG: &str = "correct-horse-battery";

#[test]
fn the_commands_for_github_actions_annotate_and_upload() {
    let workflow = recipe("github-actions.yaml");
    let steps = workflow["jobs"]["check"]["steps"].as_array().unwrap();
    let run = |name: &str| steps.iter().find(|step| step["name"] == name).unwrap()["run"].as_str().unwrap();
    let bad = Repository::with_password("github-bad", SHORT);
    let root = bad.path("").display().to_string();
    let variables = [("GITHUB_ACTIONS", "true"), ("GITHUB_WORKSPACE", root.as_str())];

    let output = bad.shell(run("Check contracts"), &variables);
    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(
        text.starts_with(
            "::error file=deploy/web.yaml,line=8,title=SecretContract default/web%3A KeysInvalid::"
        ),
        "{text}"
    );

    assert!(bad.shell(run("Results for code scanning"), &variables).status.success());
    let upload = steps.last().unwrap()["with"]["sarif_file"].as_str().unwrap();
    let log: Value = serde_json::from_slice(&std::fs::read(bad.path(upload)).unwrap()).unwrap();
    assert_eq!(log["runs"][0]["results"][0]["ruleId"], "KeysInvalid");

    let good = Repository::with_password("github-good", LONG);
    assert!(good.shell(run("Check contracts"), &variables).status.success());
}

#[test]
fn the_commands_for_gitlab_report_and_fail() {
    let pipeline = recipe("gitlab-ci.yaml");
    let job = &pipeline["covenant"];
    let line = job["script"][0].as_str().unwrap();
    let report =
        pipeline[job["extends"].as_str().unwrap()]["artifacts"]["reports"]["junit"].as_str().unwrap();
    for (name, password, code, failures) in
        [("gitlab-bad", SHORT, 1, "failures=\"1\""), ("gitlab-good", LONG, 0, "failures=\"0\"")]
    {
        let repository = Repository::with_password(name, password);
        assert_eq!(repository.shell(line, &[]).status.code(), Some(code));
        let xml = std::fs::read_to_string(repository.path(report)).unwrap();
        assert!(xml.contains(failures), "{xml}");
        assert!(repository.shell(job["after_script"][0].as_str().unwrap(), &[]).status.success());
    }
}

#[test]
fn the_command_for_pre_commit_checks_the_whole_folder() {
    let hook = &recipe("pre-commit.yaml")["repos"][0]["hooks"][1];
    assert_eq!(hook["language"], "system");
    // The hook must not take file names: pre-commit would split them across several runs, and each run would see only some
    // of the objects.
    assert_eq!(hook["pass_filenames"], false);
    let line = hook["entry"].as_str().unwrap();
    assert_eq!(Repository::with_password("hook-bad", SHORT).shell(line, &[]).status.code(), Some(1));
    assert_eq!(Repository::with_password("hook-good", LONG).shell(line, &[]).status.code(), Some(0));
}

#[test]
fn kustomize_follows_generated_and_prefixed_names_into_contracts() {
    // Get kubectl the same way as the API server tests do: from the `PATH`, or else by downloading or building it.
    let kubectl = &*crate::tools::KUBECTL;
    let built = Command::new(kubectl).arg("kustomize").arg(recipes().join("kustomize")).output().unwrap();
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    let text = String::from_utf8(built.stdout).unwrap();

    let repository = Repository::with_password("kustomize", LONG);
    repository.file("built.yaml", &text);
    let checked = repository.shell("covenant check -o json built.yaml", &[]);
    let report: Value = serde_json::from_slice(&checked.stdout).unwrap();

    assert_eq!(report["results"][0]["name"], "shop-web", "{text}");
    assert_eq!(
        report["results"][0]["ready"], "True",
        "the Secret and the Deployment are found under their new names: {report}"
    );
    assert_eq!(report["results"][0]["conditions"][3]["reason"], "WorkloadsReferenceSecret");
}

#[test]
fn the_recipe_for_cloudnativepg_passes_check_and_a_complete_scan() {
    let repository = Repository::with_password("cloudnativepg", LONG);
    std::fs::copy(recipes().join("cloudnativepg.yaml"), repository.path("server.yaml")).unwrap();

    let output = repository.shell("covenant check server.yaml && covenant scan --complete server.yaml", &[]);

    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
}

#[test]
fn the_helm_release_for_flux_renders_the_chart_with_its_image() {
    let text = std::fs::read_to_string(recipes().join("flux-install.yaml")).unwrap();
    let release = yaml::documents(&text).last().unwrap().root.unwrap().value;
    let repository = Repository::with_password("flux-install", LONG);
    std::fs::write(repository.path("values.json"), release["spec"]["values"].to_string()).unwrap();
    let chart = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join(release["spec"]["chart"]["spec"]["chart"].as_str().unwrap());

    let command = r#"helm template covenant "$CHART" --kube-version 1.34.0 --values values.json"#;
    let output = repository.shell(command, &[("CHART", chart.to_str().unwrap())]);

    let rendered = String::from_utf8_lossy(&output.stdout);
    assert!(
        rendered.contains("registry.example.com/covenant:VERSION-COMMIT"),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

/// Checks that every field path in `kustomize/names.yaml` exists in the CRD schemas, because kustomize silently ignores
/// unknown paths.
#[test]
fn every_name_that_kustomize_follows_is_a_field() {
    let names = recipe("kustomize/names.yaml");
    let mut fields = 0;
    for entry in names["nameReference"].as_array().unwrap() {
        for field in entry["fieldSpecs"].as_array().unwrap() {
            let kind = Kind::find(field["group"].as_str().unwrap(), field["kind"].as_str().unwrap()).unwrap();
            let topic = format!("{kind}.{}", field["path"].as_str().unwrap().replace('/', "."));
            let explanation =
                covenant::cli::explain::explain(Some(&topic)).unwrap_or_else(|error| panic!("{error}"));
            assert!(explanation.contains("  string"), "{explanation}");
            fields += 1;
        }
    }
    assert!(fields >= 9, "{fields}");
}

#[test]
fn every_ci_recipe_fails_on_a_commit_that_only_deletes_a_producer() {
    let steps = &recipe("github-actions.yaml")["jobs"]["check"]["steps"];
    let hook = &recipe("pre-commit.yaml")["repos"][0]["hooks"][0];
    assert_eq!(hook["always_run"], true, "pre-commit passes no deleted file to a filter");
    let repository = Repository::with_password("scan", LONG);
    let run = |line: &Value| {
        repository.shell(line.as_str().unwrap(), &[("CI_MERGE_REQUEST_DIFF_BASE_SHA", "HEAD^")]).status.code()
    };
    let git = |line: &str| assert!(repository.shell(line, &[]).status.success(), "{line}");
    let in_ci = || [&steps[1]["run"], &recipe("gitlab-ci.yaml")["covenant-scan"]["script"][0]].map(run);
    let user = "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\n\
                spec: {containers: [{name: app, envFrom: [{secretRef: {name: web}}]}]}\n";
    repository.file("deploy/pod.yaml", user);
    git("git init -q && git add .");
    assert_eq!(run(&hook["entry"]), Some(0), "the first commit has no HEAD");
    git("git commit -qm first && git commit -qm second --allow-empty");
    assert_eq!(in_ci(), [Some(0); 2]);
    git("git rm -q deploy/web.yaml");
    assert_eq!(run(&hook["entry"]), Some(1));
    git("git commit -qm third");
    assert_eq!(in_ci(), [Some(1); 2]);
    assert_eq!(run(&steps[2]["run"]), Some(0));
    let upload = repository.path(steps[3]["with"]["sarif_file"].as_str().unwrap());
    let log: Value = serde_json::from_slice(&std::fs::read(upload).unwrap()).unwrap();
    assert_eq!(log["runs"][0]["results"][0]["ruleId"], "MakerRemoved");

    git("git commit -qm fourth --allow-empty");
    let merged =
        [("CI_MERGE_REQUEST_DIFF_BASE_SHA", "HEAD^^"), ("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", "HEAD^")];
    let line = &recipe("gitlab-ci.yaml")["covenant-scan"]["script"][0];
    let output = repository.shell(line.as_str().unwrap(), &merged);
    assert!(output.status.success(), "the target branch removed the Secret, not the merge request");

    git("git checkout -q --orphan new && git commit -qm first");
    assert_eq!(run(&steps[2]["run"]), Some(0));
    let upload = steps[3]["with"]["sarif_file"].as_str().unwrap();
    assert!(!repository.path(upload).exists(), "a scan that cannot start leaves no empty file");
    assert!(steps[3]["if"].as_str().unwrap().contains(&format!("hashFiles('{upload}')")));
}

#[test]
fn the_strict_configuration_fails_only_on_a_new_secret_without_a_source() {
    let repository = Repository::with_password("second-step", LONG);
    std::fs::copy(recipes().join("covenant.yaml"), repository.path(".covenant.yaml")).unwrap();
    let hook = &recipe("pre-commit.yaml")["repos"][0]["hooks"][0];
    assert!(repository.shell("git init -q && mkdir examples", &[]).status.success());

    // The recipe lists `kafka/*` as made elsewhere, and excludes `examples/`.
    for (folder, namespace, code) in
        [("deploy", "shop", 1), ("deploy", "kafka", 0), ("examples", "demo", 0), ("deploy", "till", 1)]
    {
        let pod = format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{name: web, namespace: {namespace}}}\n\
             spec: {{containers: [{{name: app, envFrom: [{{secretRef: {{name: login}}}}]}}]}}\n"
        );
        std::fs::write(repository.path(&format!("{folder}/{namespace}.yaml")), pod).unwrap();

        assert_eq!(
            repository.shell(hook["entry"].as_str().unwrap(), &[]).status.code(),
            Some(code),
            "{namespace}"
        );
        assert!(repository.shell("git add . && git commit -qm change", &[]).status.success());
    }
}
