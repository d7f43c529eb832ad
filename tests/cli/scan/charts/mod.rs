//! Tests `--helm` on small repositories, with real Helm 3 and Helm 4.

mod apply_order;
mod base;
mod contracts;
mod deployed;
mod deployer_details;
mod guards;
mod guesses;
mod process;
mod property;
mod remote;
mod sets;
mod skipped_steps;
mod undeployed;
mod upgrades;
mod value_changes;

use std::path::{Path, PathBuf};

use harness::environment::Command;
use harness::program::{self, Run};
use serde_json::Value;

use crate::repository::{GIT_ENVIRONMENT, Repository};
use crate::tools::{HELMS, path_with};

/// The error of a repository whose only chart is not rendered.
const NOTHING_CHECKED: &str = "error NoPodTemplate null:null";

impl Repository {
    /// An empty repository, next to a folder for temporary files and one for what lies outside.
    fn for_helm(name: &str) -> Self {
        let repository = Self::new(name);
        for folder in ["tmp", "outside"] {
            std::fs::create_dir(repository.sibling(folder)).unwrap();
        }
        repository
    }

    /// A repository with the chart `web`, whose Pod reads the key `auth.key` of the Secret `auth.name`. By default, that is
    /// the key `token` of `mail`.
    fn with_chart(name: &str) -> Self {
        let repository = Self::for_helm(name);
        repository
            .chart("web", "")
            .file("web/values.yaml", "auth:\n  name: mail\n  key: token\n")
            .file("web/templates/pod.yaml", &pod("{{ .Values.auth.name }}", "{{ .Values.auth.key }}"));
        repository
    }

    /// Writes a `Chart.yaml` that ends with the text `more`.
    fn chart(&self, folder: &str, more: &str) -> &Self {
        let name = folder.rsplit('/').next().unwrap();
        self.file(
            &format!("{folder}/Chart.yaml"),
            &format!("apiVersion: v2\nname: {name}\nversion: 1.0.0\n{more}"),
        )
    }

    /// Deploys `web` with Argo CD, together with the Secret `mail`. `helm` is the Application's `source.helm`, on line 9.
    fn deploy(&self, helm: &str) -> &Self {
        self.file("apps/web.yaml", &application("web", helm))
            .file("apps/mail.yaml", &external("mail", "token"))
    }

    /// Like `deploy`, but with Flux. `more` is added to the HelmRelease's `spec`.
    fn deploy_with_flux(&self, more: &str) -> &Self {
        self.deploy("{}").file("apps/web.yaml", &deployed::helm_release("web", "", more))
    }

    /// Packages the chart in `folder` into the folder `destination`.
    fn package(&self, folder: &str, destination: &str) -> &Self {
        let mut helm = Command::new(HELMS[1].join("helm"));
        let run = program::run(
            helm.args(["package", folder, "--destination", destination]).current_dir(self.path("")),
            "",
        );
        assert_eq!(run.code, 0, "{}", run.err);
        self
    }

    /// Prepares a run of `covenant` that finds `helm` in `programs`.
    fn command(&self, programs: &Path, arguments: &[&str]) -> std::process::Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
        command
            .args(arguments)
            .current_dir(self.path(""))
            .env("PATH", path_with(programs))
            .env("TMPDIR", self.sibling("tmp"))
            .envs(GIT_ENVIRONMENT);
        command
    }

    fn temporary_files(&self) -> Vec<PathBuf> {
        std::fs::read_dir(self.sibling("tmp")).unwrap().map(|entry| entry.unwrap().path()).collect()
    }

    /// Runs `covenant` with each Helm. Both must give the same output, print no canary and leave no file behind.
    fn run_with_variables(&self, arguments: &[&str], variables: &[(&str, &str)]) -> Run {
        let run =
            |helm: &PathBuf| program::run(self.command(helm, arguments).envs(variables.iter().copied()), "");
        let [old, new] = HELMS.each_ref().map(run);
        assert_eq!((old.code, &old.out, &old.err), (new.code, &new.out, &new.err));
        assert!(
            !format!("{}{}", new.out, new.err).to_lowercase().contains("canary"),
            "{}{}",
            new.out,
            new.err
        );
        assert_eq!(self.temporary_files(), [] as [PathBuf; 0]);
        new
    }

    fn run_with_each_helm(&self, arguments: &[&str]) -> Run {
        self.run_with_variables(arguments, &[])
    }

    fn scan_without_helm(&self, flags: &[&str]) -> Report {
        let run = self.run_with_each_helm(&[&["scan", ".", "-o", "json"], flags].concat());
        assert_eq!(run.err, "", "a pipe gets no progress");
        Report { code: run.code, json: run.json() }
    }

    fn scan_with_helm(&self, flags: &[&str]) -> Report {
        self.scan_without_helm(&[&["--helm"], flags].concat())
    }
}

struct Report {
    code: i32,
    json: Value,
}

impl Report {
    /// The errors and warnings, each as `SEVERITY REASON FILE:LINE`.
    fn findings(&self) -> Vec<String> {
        let findings = self.json["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "note");
        let line = |it: &Value| format!("{} {} {}:{}", it["severity"], it["reason"], it["file"], it["line"]);
        findings.map(|it| line(it).replace('"', "").replace(" ./", " ")).collect()
    }

    /// The text of the note `ChartNotRendered`. Empty if there is none.
    fn note(&self) -> &str {
        let mut notes =
            self.json["findings"].as_array().unwrap().iter().filter(|it| it["reason"] == "ChartNotRendered");
        let note = notes.next().map_or("", |it| it["message"].as_str().unwrap());
        assert!(notes.next().is_none(), "{}", self.json);
        note
    }

    /// Each Secret in use, as `NAMESPACE/NAME RESULT`.
    fn secrets(&self) -> Vec<String> {
        let secrets = self.json["secrets"].as_array().unwrap().iter();
        secrets
            .map(|it| format!("{}/{} {}", it["namespace"], it["name"], it["result"]).replace('"', ""))
            .collect()
    }

    #[track_caller]
    fn assert(&self, code: i32, findings: &[&str]) -> &Self {
        assert_eq!(self.findings(), findings, "{:#}", self.json);
        assert_eq!(self.code, code, "{:#}", self.json);
        self
    }

    #[track_caller]
    fn assert_note(&self, part: &str) -> &Self {
        assert!(self.note().contains(part), "{:#}", self.json);
        self
    }
}

/// A Pod's template. The Secret's name is on line 11, and its key on line 12.
fn pod(secret: &str, key: &str) -> String {
    format!(
        "apiVersion: v1
kind: Pod
metadata: {{name: '{{{{ .Release.Name }}}}'}}
spec:
  containers:
  - name: app
    env:
    - name: LOGIN
      valueFrom:
        secretKeyRef:
          name: {secret}
          key: {key}
"
    )
}

fn secret(name: &str, entry: &str) -> String {
    format!("apiVersion: v1\nkind: Secret\nmetadata:\n  name: {name}\nstringData:\n  {entry}\n")
}

fn external(name: &str, key: &str) -> String {
    format!(
        "apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: {name}
  namespace: shop
spec:
  data:
  - secretKey: {key}
"
    )
}

fn application(chart: &str, helm: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {chart}, namespace: argocd}}
spec:
  destination: {{server: 'https://kubernetes.default.svc', namespace: shop}}
  source:
    repoURL: https://git.example.com/shop
    path: {chart}
    helm: {helm}
"
    )
}

const REMOTE_DEPENDENCY: &str =
    "dependencies:\n- {name: cache, version: 1.0.0, repository: 'https://charts.example.com'}\n";
