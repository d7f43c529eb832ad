//! Benchmarks `covenant scan . --helm` on a generated repository, against the same `helm template` calls in sequence. It
//! also measures a scan with `--base` after one values file has changed.
//!
//! `cargo bench --profile bar --bench charts` prints one line for each result, and fails if a result exceeds its limit. It
//! needs Linux, two idle cores, `git` and `helm`. A number after `--` sets how many charts there are.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

mod support;

use std::fmt::Write as _;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use support::repository::{commit, new_folder, report, run, write};
use support::usage::{Cost, cost_of, measure};

/// Each chart is deployed once in every environment.
const CHARTS: usize = 100;
const ENVIRONMENTS: [&str; 5] = ["dev", "test", "stage", "prod-eu", "prod-us"];
const SERVICES: [&str; 3] = ["web", "api", "worker"];

const HELPERS: &str = r#"{{- define "name" -}}{{ printf "%s-%s" .Release.Name .Chart.Name | trunc 50 }}{{- end -}}
{{- define "labels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.Version | quote }}
{{- end -}}
"#;

/// The template of one service, whose name replaces `SERVICE`.
const TEMPLATE: &str = r#"apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: {{ include "name" . }}-SERVICE
  labels: {{- include "labels" . | nindent 4 }}
spec:
  data:
    {{- range .Values.SERVICE.keys }}
    - secretKey: {{ . }}
      remoteRef: {key: {{ $.Values.environment }}/SERVICE, property: {{ . }}}
    {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "name" . }}-SERVICE
  labels: {{- include "labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  template:
    metadata:
      labels: {{- include "labels" . | nindent 8 }}
    spec:
      containers:
        - name: app
          image: {{ .Values.SERVICE.image }}
          resources: {{- toYaml .Values.SERVICE.resources | nindent 12 }}
          env:
            {{- range .Values.SERVICE.keys }}
            - name: {{ upper . }}
              valueFrom:
                secretKeyRef:
                  name: {{ include "name" $ }}-SERVICE
                  key: {{ . }}
            {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "name" . }}-SERVICE
  labels: {{- include "labels" . | nindent 4 }}
spec:
  ports: [{port: 80}]
"#;

fn main() -> ExitCode {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return ExitCode::SUCCESS;
    }
    let charts = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(CHARTS);
    let renders = charts * ENVIRONMENTS.len();
    let top = repository(charts);
    let helm = helm_alone(&top, charts);
    let (plain, peak) = scan(&top, &[], renders);
    write(&top, "charts/app-0/values-dev.yaml", "environment: dev\nreplicas: 9\n");
    let (compared, peak_compared) = scan(&top, &["--base", "HEAD"], renders);
    let figures = [
        (
            format!("cpu\t{renders} renders: {:.2} s, Helm alone {:.2} s", plain.cpu, helm.cpu),
            plain.cpu / helm.cpu,
            1.25,
        ),
        (
            format!("time\t{:.2} s, Helm in sequence {:.2} s", plain.elapsed, helm.elapsed),
            plain.elapsed / helm.elapsed,
            0.7,
        ),
        (format!("time\twith --base: {:.2} s", compared.elapsed), compared.elapsed / plain.elapsed, 1.2),
        ("memory\tMiB".to_owned(), peak, 256.0),
        ("memory\tMiB with --base".to_owned(), peak_compared, 256.0),
    ];
    report(&figures)
}

/// Generates a Git repository with one commit: the charts, and an Application for each chart and environment.
fn repository(charts: usize) -> PathBuf {
    let top = new_folder(&format!("bench-charts-{charts}"));
    for number in 0..charts {
        let name = format!("app-{number}");
        let chart = format!("charts/{name}");
        write(
            &top,
            &format!("{chart}/Chart.yaml"),
            &format!("apiVersion: v2\nname: {name}\nversion: 1.0.0\n"),
        );
        write(&top, &format!("{chart}/templates/_helpers.tpl"), HELPERS);
        let mut values = String::new();
        for service in SERVICES {
            write(&top, &format!("{chart}/templates/{service}.yaml"), &TEMPLATE.replace("SERVICE", service));
            let _ = write!(
                values,
                "{service}:\n  image: example.com/{service}\n  keys: [username, password, url, token]\n  \
                 resources: {{requests: {{cpu: 100m, memory: 64Mi}}, limits: {{memory: 128Mi}}}}\n"
            );
        }
        write(&top, &format!("{chart}/values.yaml"), &values);
        for environment in ENVIRONMENTS {
            let values = format!("environment: {environment}\nreplicas: 2\n");
            write(&top, &format!("{chart}/values-{environment}.yaml"), &values);
            write(&top, &format!("clusters/{environment}/{name}.yaml"), &application(&name, environment));
        }
    }
    commit(&top);
    top
}

fn application(name: &str, environment: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: {name}, namespace: argocd}}\nspec:\n  \
         destination: {{namespace: {name}}}\n  source:\n    repoURL: https://git.example.com/estate\n    \
         path: charts/{name}\n    helm: {{valueFiles: [values-{environment}.yaml]}}\n"
    )
}

/// Renders every release in sequence, as a user's script would: with Go's default settings.
fn helm_alone(top: &Path, charts: usize) -> Cost {
    cost_of(|| {
        for number in 0..charts {
            let name = format!("app-{number}");
            let chart = format!("charts/{name}");
            for environment in ENVIRONMENTS {
                let values = format!("{chart}/values-{environment}.yaml");
                run(top, "helm", &["template", &name, &chart, "--namespace", &name, "--values", &values]);
            }
        }
    })
}

/// Returns the cost of a scan, and its peak memory in MiB.
fn scan(top: &Path, flags: &[&str], renders: usize) -> (Cost, f64) {
    let output = top.with_extension("txt");
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command.args(["scan", ".", "--helm", "--complete", "--quiet"]).args(flags).current_dir(top);
    let (cost, memory, status) = measure(command.stdout(File::create(&output).expect("a file")));
    assert!(status.success(), "{command:?}");
    // A scan that skipped some releases would be fast too.
    let summary = std::fs::read_to_string(output).expect("a summary");
    let pods = format!("{} Pod templates", renders * SERVICES.len());
    assert!(summary.replace(',', "").contains(&pods), "{command:?}: {summary}");
    (cost, memory)
}
