//! Benchmarks `covenant scan` against `kubectl kustomize`, which only reads and prints the same objects. It also measures
//! how time and memory grow when the input is ten times as large.
//!
//! `cargo bench --profile bar --bench scan` prints one line for each result, and fails if a result exceeds its limit. It
//! needs Linux and `kubectl`. A number after `--` sets how many applications the smaller input has.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

use std::fmt::Write as _;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

/// The default number of applications. Each has four objects, so the input is about as big as a large organisation's
/// manifests.
const APPLICATIONS: usize = 500;
/// The number of times each command is measured, in turns with the others. The best run is reported.
const ROUNDS: usize = 3;

fn main() -> ExitCode {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return ExitCode::SUCCESS;
    }
    let applications = std::env::args().find_map(|argument| argument.parse().ok()).unwrap_or(APPLICATIONS);
    let (small, large) = (folder(applications), folder(10 * applications));
    let mut least = [f64::MAX; 6];
    for _ in 0..ROUNDS {
        let mut kustomize = Command::new("kubectl");
        kustomize.arg("kustomize").arg(&small);
        let round = [
            seconds(kustomize),
            seconds(scan(&small)),
            // One short run can fall between two disturbances, and a long one cannot. So the growth compares equal work.
            (0..10).map(|_| seconds(scan(&small))).sum::<f64>() / 10.0,
            seconds(scan(&large)),
            peak(&small),
            peak(&large),
        ];
        for (least, measured) in least.iter_mut().zip(round) {
            *least = measured.min(*least);
        }
    }
    let [kustomize, once, mean_of_ten, tenfold, peak_once, peak_tenfold] = least;
    let objects = 4 * applications;
    let figures = [
        (
            format!("speed\t{objects} objects: {once:.3} s, kubectl kustomize {kustomize:.3} s"),
            once / kustomize,
            0.1,
        ),
        (format!("time\tten times the input: {tenfold:.3} s"), tenfold / mean_of_ten, 12.0),
        (
            format!("memory\t{peak_once:.1} MiB, ten times the input: {peak_tenfold:.1} MiB"),
            peak_tenfold / peak_once,
            12.0,
        ),
    ];
    for (figure, ratio, limit) in &figures {
        println!("{figure}\t{ratio:.3} times\tat most {limit}");
    }
    if figures.iter().all(|(_, ratio, limit)| ratio <= limit) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Creates a kustomization folder whose `all.yaml` contains the given number of applications, and returns its path.
fn folder(applications: usize) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("bench-scan-{applications}"));
    std::fs::create_dir_all(&folder).expect("a folder");
    std::fs::write(folder.join("kustomization.yaml"), "resources: [all.yaml]\n").expect("a file");
    std::fs::write(folder.join("all.yaml"), (0..applications).map(application).collect::<String>())
        .expect("a file");
    folder
}

/// Returns the manifests of one application: an ExternalSecret, a Deployment, a CronJob and a Service. The Pods also use a
/// Secret `token-<name>` that no manifest creates, as if a Job created it at run time.
fn application(number: usize) -> String {
    let name = format!("app-{number}");
    let metadata = format!("metadata: {{name: {name}, namespace: team-{}}}", number % 10);
    let (mut data, mut env) = (String::new(), String::new());
    for key in ["username", "password", "url", "api-key"] {
        let _ = write!(data, "{{secretKey: {key}, remoteRef: {{key: {name}, property: {key}}}}}, ");
        let _ = write!(env, "{{name: {key}, valueFrom: {{secretKeyRef: {{name: {name}, key: {key}}}}}}}, ");
        let _ = write!(env, "{{name: {key}-a, value: plain}}, {{name: {key}-b, value: plain}}, ");
    }
    let template = format!(
        "{{spec: {{containers: [{{name: app, image: example.com/app, env: [{env}], envFrom: [{{secretRef: {{name: token-{name}}}}}]}}]}}}}"
    );
    format!(
        "---\napiVersion: external-secrets.io/v1\nkind: ExternalSecret\n{metadata}\nspec: {{data: [{data}]}}\n\
         ---\napiVersion: apps/v1\nkind: Deployment\n{metadata}\nspec: {{template: {template}}}\n\
         ---\napiVersion: batch/v1\nkind: CronJob\n{metadata}\nspec: {{jobTemplate: {{spec: {{template: {template}}}}}}}\n\
         ---\napiVersion: v1\nkind: Service\n{metadata}\nspec: {{ports: [{{port: 80}}]}}\n"
    )
}

fn scan(folder: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command.args(["scan", "-o", "json"]).arg(folder.join("all.yaml"));
    command
}

fn seconds(mut command: Command) -> f64 {
    let started = Instant::now();
    assert!(command.stdout(Stdio::null()).status().expect("it starts").success(), "{command:?}");
    started.elapsed().as_secs_f64()
}

/// Returns the peak memory of a scan in MiB.
///
/// The peak is read from `/proc`, so the process must still be running. Reading only one byte of its output ensures that:
/// the scan has built its whole report, but blocks on the full pipe.
fn peak(folder: &Path) -> f64 {
    let mut child = scan(folder).stdout(Stdio::piped()).spawn().expect("it starts");
    let mut stdout = child.stdout.take().expect("piped");
    stdout.read_exact(&mut [0]).expect("it writes");
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).expect("Linux");
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:"))
        .expect("an input of at least 100 applications");
    drop(stdout);
    child.wait().expect("it ends");
    line.trim().trim_end_matches(" kB").parse::<f64>().expect("a number") / 1024.0
}
