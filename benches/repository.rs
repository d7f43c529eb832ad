//! Benchmarks `covenant scan .` on a generated repository, against running `kubectl kustomize` on each overlay (a "root" in
//! the output). It also measures a scan with `--base`, and a repository that is ten times as large.
//!
//! `cargo bench --profile bar --bench repository` prints one line for each result, and fails if a result exceeds its limit.
//! It needs Linux, `git` and `kubectl`. A number after `--` sets how many applications the smaller repository has.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

#[expect(dead_code, reason = "this benchmark needs no elapsed time")]
mod support;

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

use support::repository::{commit, new_folder, report, run, write};
use support::usage::{cost_of, measure};

/// The default number of applications. With six overlays each, the total matches the largest public repositories.
const APPLICATIONS: usize = 106;
const ENVIRONMENTS: [&str; 6] = ["dev", "test", "stage", "prod-eu", "prod-us", "prod-asia"];
/// The number of times each scan is repeated. The fastest run is reported.
const ROUNDS: usize = 3;

fn main() -> ExitCode {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return ExitCode::SUCCESS;
    }
    let applications = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(APPLICATIONS);
    let (small, large) = (repository(applications), repository(10 * applications));
    let kustomize = cost_of(|| build_each_overlay(&small, applications)).cpu;
    let ((once, peak), (tenfold, peak_tenfold)) =
        (scan(&small, &["--complete"]), scan(&large, &["--complete"]));
    let (compared, peak_compared) = scan(&small, &["--complete", "--base", "HEAD"]);
    let roots = applications * ENVIRONMENTS.len();
    let figures = [
        (
            format!("speed\t{roots} roots: {once:.2} s of CPU, kubectl kustomize {kustomize:.2} s"),
            once / kustomize,
            0.05,
        ),
        (format!("speed\twith --base: {compared:.2} s"), compared / kustomize, 0.1),
        (format!("time\tten times the roots: {tenfold:.2} s, {peak_tenfold:.0} MiB"), tenfold / once, 12.0),
        ("memory\tMiB".to_owned(), peak, 256.0),
        ("memory\tMiB with --base".to_owned(), peak_compared, 512.0),
    ];
    report(&figures)
}

/// Generates a Git repository with one commit. Each application has a base and one overlay for each environment. Its image
/// pull Secret comes from a separate kustomization, `platform`.
fn repository(applications: usize) -> PathBuf {
    let top = new_folder(&format!("bench-repository-{applications}"));
    let mut platform = String::new();
    for number in 0..applications {
        let name = format!("app-{number}");
        write(&top, &format!("apps/{name}/base/kustomization.yaml"), "resources: [all.yaml]\n");
        write(&top, &format!("apps/{name}/base/all.yaml"), &base(&name));
        for environment in ENVIRONMENTS {
            write(
                &top,
                &format!("apps/{name}/{environment}/kustomization.yaml"),
                &overlay(&name, environment),
            );
            write(&top, &format!("apps/{name}/{environment}/patch.yaml"), &patch(environment));
        }
        let _ = write!(
            platform,
            "---\napiVersion: external-secrets.io/v1\nkind: ExternalSecret\nmetadata: {{name: registry, namespace: {name}}}\n\
             spec: {{target: {{template: {{type: kubernetes.io/dockerconfigjson}}}}, dataFrom: [{{extract: {{key: registry}}}}]}}\n"
        );
    }
    write(&top, "platform/kustomization.yaml", "resources: [all.yaml]\n");
    write(&top, "platform/all.yaml", &platform);
    commit(&top);
    top
}

/// Returns the manifests of an application's kustomize base: three components, each with an ExternalSecret, a Deployment and
/// a Service.
fn base(name: &str) -> String {
    let mut text = String::new();
    for service in ["web", "api", "worker"] {
        let (mut data, mut env) = (String::new(), String::new());
        for key in ["username", "password", "url", "api-key"] {
            let _ = write!(data, "{{secretKey: {key}, remoteRef: {{key: {name}, property: {key}}}}}, ");
            let _ = write!(
                env,
                "{{name: {key}, valueFrom: {{secretKeyRef: {{name: {service}, key: {key}}}}}}}, "
            );
            let _ = write!(env, "{{name: {key}-a, value: plain}}, {{name: {key}-b, value: plain}}, ");
        }
        let pod = format!(
            "{{imagePullSecrets: [{{name: registry}}], containers: [{{name: app, image: example.com/app, env: [{env}]}}]}}"
        );
        let metadata = format!("metadata: {{name: {service}}}");
        let _ = write!(
            text,
            "---\napiVersion: external-secrets.io/v1\nkind: ExternalSecret\n{metadata}\nspec: {{data: [{data}]}}\n\
             ---\napiVersion: apps/v1\nkind: Deployment\n{metadata}\nspec: {{template: {{spec: {pod}}}}}\n\
             ---\napiVersion: v1\nkind: Service\n{metadata}\nspec: {{ports: [{{port: 80}}]}}\n"
        );
    }
    text
}

fn overlay(name: &str, environment: &str) -> String {
    format!(
        "namespace: {name}\nresources: [../base]\nsecretGenerator: [{{name: session, literals: [key={environment}]}}]\n\
         patches:\n- path: patch.yaml\n- target: {{kind: ExternalSecret}}\n  \
         patch: '- {{op: replace, path: /spec/data/0/remoteRef/key, value: {environment}}}'\n"
    )
}

fn patch(environment: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: web}}\nspec: {{template: {{spec: {{containers: [{{name: app, env: [\
         {{name: STAGE, value: {environment}}}, {{name: SESSION, valueFrom: {{secretKeyRef: {{name: session, key: key}}}}}}]}}]}}}}}}\n"
    )
}

fn build_each_overlay(top: &Path, applications: usize) {
    for number in 0..applications {
        for environment in ENVIRONMENTS {
            run(top, "kubectl", &["kustomize", &format!("apps/app-{number}/{environment}")]);
        }
    }
}

/// Runs `covenant scan` several times. Returns the lowest CPU time in seconds, including `git` subprocesses, and the peak
/// memory in MiB.
fn scan(folder: &Path, flags: &[&str]) -> (f64, f64) {
    let (mut least, mut peak) = (f64::MAX, 0.0_f64);
    for _ in 0..ROUNDS {
        let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
        command.args(["scan", "."]).args(flags).current_dir(folder).stdout(Stdio::null());
        let (cost, memory, status) = measure(&mut command);
        assert!(status.success(), "{command:?}");
        least = least.min(cost.cpu);
        peak = peak.max(memory);
    }
    (least, peak)
}
