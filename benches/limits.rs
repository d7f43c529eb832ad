//! Runs `covenant scan` and `covenant check` on small inputs that multiply. Each run must end with its result or with a refusal,
//! within 2 GiB of address space and 30 seconds of CPU time.
//!
//! `cargo bench --profile bar --bench limits` prints one line for each run, and fails if one ends in another way. It needs
//! Linux and `prlimit`. A word after `--` selects the inputs whose name has it.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

#[expect(dead_code, reason = "the shapes use the rest")]
#[path = "support/shapes/manifests.rs"]
mod manifests;
#[expect(dead_code, reason = "these runs may fail, and need no Git")]
mod support;

use std::path::Path;
use std::process::{Command, ExitCode};

use manifests::{application_set, each, flux, object};
use support::repository::{new_folder, report, write};
use support::usage::cost_of;

const SECONDS: f64 = 30.0;

/// The name of an input, and the function that writes it.
type Input = (&'static str, fn(&Path));

const INPUTS: [Input; 8] = [
    ("a variable with aliases", variable_with_aliases),
    ("copies in 1,000 overlays", copies),
    ("a long variable in 500 deployments", long_variable),
    ("1,000 documents with aliases", aliases),
    ("200 matrices", matrices),
    ("three million broken documents", broken_documents),
    ("1,000 overlays of a large base", large_base),
    ("a loop that branches", branching_loop),
];

fn main() -> ExitCode {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return ExitCode::SUCCESS;
    }
    let word = std::env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();

    let mut figures = Vec::new();
    for (name, generate) in INPUTS.iter().filter(|(name, _)| name.contains(&word)) {
        let top = new_folder("bench-limits");
        write(&top, ".git/HEAD", "");
        generate(&top);
        for command in ["scan", "check"] {
            let (outcome, seconds) = run(&top, command);
            let is_good = matches!(outcome.as_str(), "result" | "refused");
            figures.push((
                format!("{command}\t{name}: {outcome}"),
                if is_good { seconds } else { f64::INFINITY },
                SECONDS,
            ));
        }
    }
    report(&figures)
}

/// Returns how the command ended, and its CPU time.
fn run(top: &Path, command: &str) -> (String, f64) {
    let mut outcome = String::new();
    let cost = cost_of(|| {
        let limits = ["--as=2147483648", "--cpu=90", "--core=0"];
        let arguments = [env!("CARGO_BIN_EXE_covenant"), command, "."];
        let output = Command::new("prlimit").args(limits).args(arguments).current_dir(top).output();
        let output = output.expect("prlimit");

        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        let names_limit = ["more than", "grows beyond"].iter().any(|words| text.contains(words));
        outcome = match output.status.code() {
            Some(0 | 1) => "result".to_owned(),
            Some(2) if names_limit => "refused".to_owned(),
            _ => format!("{}, {}", output.status, text.lines().last().unwrap_or_default()),
        };
    });
    (outcome, cost.cpu)
}

/// A Deployment that uses a Secret, with `more` as further fields of its spec.
fn deployment_with(name: &str, more: &str) -> String {
    let pod = format!("{{containers: [{{name: app, envFrom: [{{secretRef: {{name: {name}}}}}]}}]}}");
    object("apps/v1", "Deployment", name, &format!("spec: {{{more}, template: {{spec: {pod}}}}}"))
}

/// A list of 200 bytes that expands to 100,000 values.
fn laughs() -> String {
    let level = |n: usize| format!(", &a{} [{}]", n + 1, vec![format!("*a{n}"); 9].join(", "));
    format!("[&a0 [x, x, x, x, x, x, x, x, x]{}]", each(4, level))
}

fn variable_with_aliases(top: &Path) {
    let spec = format!(", postBuild: {{substitute: {{V: '{}'}}}}", laughs());
    write(top, "cluster/all.yaml", &flux("app", "app", &spec));
    write(top, "app/all.yaml", &deployment_with("web", &format!("x: [{}]", "'${V}', ".repeat(2_000))));
}

fn copies(top: &Path) {
    write(top, "base/kustomization.yaml", "resources: [all.yaml]\n");
    write(top, "base/all.yaml", &deployment_with("web", "replicas: 1"));
    write(top, "patch.yaml", &each(12, |n| format!("- {{op: copy, from: /spec, path: /spec/copy-{n}}}\n")));
    for overlay in 0..1_000 {
        let fields = "resources: [../base]\npatches: [{path: ../patch.yaml, target: {kind: Deployment}}]\n";
        write(top, &format!("overlay-{overlay}/kustomization.yaml"), fields);
    }
}

fn long_variable(top: &Path) {
    let settings = format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: settings}}\ndata: {{V: {}}}\n",
        "x".repeat(100_000)
    );
    let sources = "substituteFrom: [{kind: ConfigMap, name: settings}]";
    let deployer =
        |n| flux(&format!("app-{n}"), "app", &format!(", postBuild: {{{sources}, substitute: {{N: n{n}}}}}"));
    write(top, "cluster/all.yaml", &(settings + &each(500, deployer)));
    write(top, "app/all.yaml", &deployment_with("web", &format!("x: [{}]", "'${V}', ".repeat(150))));
}

fn aliases(top: &Path) {
    write(
        top,
        "all.yaml",
        &each(1_000, |n| deployment_with(&format!("web-{n}"), &format!("x: {}", laughs()))),
    );
}

fn list(parameter: &str, count: usize) -> String {
    format!("{{list: {{elements: [{}]}}}}", each(count, |n| format!("{{{parameter}: {parameter}-{n}}}, ")))
}

fn matrices(top: &Path) {
    let matrix = format!("{{matrix: {{generators: [{}, {}]}}}}", list("name", 150), list("app", 150));
    let destination = "name: '{{name}}', namespace: '{{app}}'";
    let set = |n| {
        let set = application_set(&format!("set-{n}"), &matrix, "app", destination);
        set.replace("-{{name}}", "-{{name}}-{{app}}")
    };
    write(top, "argo/all.yaml", &each(200, set));
    write(top, "app/all.yaml", &deployment_with("web", "replicas: 1"));
}

fn broken_documents(top: &Path) {
    write(top, "all.yaml", &(deployment_with("web", "replicas: 1") + &"---\n[\n".repeat(3_000_000)));
}

fn large_base(top: &Path) {
    write(top, "level-0/kustomization.yaml", "resources: [all.yaml]\n");
    write(top, "level-0/all.yaml", &each(3, |n| deployment_with(&format!("web-{n}"), "replicas: 1")));
    for level in 1..=12 {
        write(top, &format!("level-{level}/kustomization.yaml"), "resources: [a, b]\n");
        for half in ["a", "b"] {
            let fields = format!("namePrefix: {half}\nresources: [../../level-{}]\n", level - 1);
            write(top, &format!("level-{level}/{half}/kustomization.yaml"), &fields);
        }
    }
    for overlay in 0..1_000 {
        let fields = format!("namespace: team-{overlay}\nresources: [../level-12]\n");
        write(top, &format!("overlay-{overlay}/kustomization.yaml"), &fields);
    }
}

fn branching_loop(top: &Path) {
    let deployer =
        |n| flux(&format!("loop-{n}"), "loop", &format!(", postBuild: {{substitute: {{V: '${{V}}x{n}'}}}}"));
    write(top, "loop/all.yaml", &each(20, deployer));
}
