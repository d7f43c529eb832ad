//! Benchmarks `covenant check` on a YAML stream with many contracts and Secrets. It compares peak memory with the input
//! size. It compares run time with a baseline that only parses the documents and validates their schema.
//!
//! `cargo bench --profile bar --bench check` prints one line for each result, and fails if memory exceeds its limit. Only
//! the ratio of the two run times is meaningful. Memory is measured for three inputs: contracts like the shipped sample,
//! minimal contracts, and the sample contracts wrapped in one `List`.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use covenant::api::Kind;
use covenant::cli::input::yaml;
use covenant::rules::schema;

/// The number of contracts to generate. Each gets its own Secret.
const CONTRACTS: usize = 10_000;
/// The number of times each measurement is repeated. The fastest run is reported.
const ROUNDS: usize = 5;
/// How many bytes of the child process's output to leave unread, so that the child is still running when its memory is
/// measured. The pipe and the child's buffer cannot hold this much, so the child blocks.
const UNREAD_BYTES: u64 = 256 << 10;
/// The benchmark fails if peak memory exceeds this multiple of the input size.
const MAX_MEMORY_RATIO: f64 = 40.0;

fn main() -> ExitCode {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return ExitCode::SUCCESS;
    }
    if measure_speed_and_memory() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Returns whether memory stays within its limit.
fn measure_speed_and_memory() -> bool {
    let input = input(&SAMPLE);
    let (mut baseline, mut full) = (Duration::MAX, Duration::MAX);
    for _ in 0..ROUNDS {
        let started = Instant::now();
        parse_and_validate_schema(&input);
        baseline = baseline.min(started.elapsed());
        let started = Instant::now();
        run(&input, None);
        full = full.min(started.elapsed());
    }
    #[expect(clippy::cast_precision_loss, reason = "figures for people")]
    let mib = |bytes: u64| bytes as f64 / f64::from(1 << 20);
    let size = |text: &str| mib(text.len() as u64);
    let ratio = baseline.as_secs_f64() / full.as_secs_f64();
    println!(
        "speed\t{:.1} MiB/s, {:.1} MiB/s for reading and schema alone: {ratio:.2} of it",
        size(&input) / full.as_secs_f64(),
        size(&input) / baseline.as_secs_f64(),
    );
    let mut within_limit = true;
    for (what, text) in
        [("like the sample", &input), ("small", &self::input(&SMALL)), ("in one list", &list(&input))]
    {
        let (size, peak) = (size(text), mib(peak(text)));
        println!(
            "memory\t{CONTRACTS} contracts with Secrets, {what}, {size:.1} MiB: {peak:.1} MiB, {:.2} times the input\tat most \
             {MAX_MEMORY_RATIO} times",
            peak / size
        );
        within_limit &= peak / size <= MAX_MEMORY_RATIO;
    }
    within_limit
}

/// YAML fragments for the generated input: `rules` is each contract's `requiredKeys`, and `values` is its Secret's
/// `stringData`.
struct Shape {
    rules: &'static str,
    values: &'static str,
}

/// A contract of realistic size, modelled on `manifests/samples/accepted/contract.yaml`.
const SAMPLE: Shape = Shape {
    rules: "    - name: username\n    - name: password\n      minLength: 16\n      maxLength: 256\n    - name: endpoint\n      \
            format: URI\n      pattern: ^https://\n    - name: ca.crt\n      required: false\n      format: PEM\n",
    values: "  username: web\n  password: correct-horse-battery\n  endpoint: https://db.example.com/\n",
};

/// A minimal contract that still has rules.
const SMALL: Shape = Shape {
    rules: "    - name: password\n      minLength: 16\n    - name: url\n      format: URI\n",
    values: "  password: correct-horse-battery-staple\n  url: https://example.com/\n",
};

/// Generates a YAML stream with all contracts first, then their Secrets in reverse order.
fn input(shape: &Shape) -> String {
    let mut text = String::new();
    for number in 0..CONTRACTS {
        let _ = write!(
            text,
            "---\napiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata:\n  name: web-{number}\n  \
             namespace: team-{}\nspec:\n  secretRef:\n    name: web-{number}\n  requiredKeys:\n{}",
            number % 100,
            shape.rules
        );
    }
    for number in (0..CONTRACTS).rev() {
        let _ = write!(
            text,
            "---\napiVersion: v1\nkind: Secret\nmetadata:\n  name: web-{number}\n  namespace: team-{}\ntype: \
             Opaque\nstringData:\n{}",
            number % 100,
            shape.values
        );
    }
    text
}

/// Wraps the documents of a YAML stream in one `List`. As in the output of `kubectl get --output yaml`, `kind` comes after
/// `items`.
fn list(text: &str) -> String {
    let mut list = String::from("apiVersion: v1\nitems:\n");
    for document in text.split("---\n").skip(1) {
        for (number, line) in document.lines().enumerate() {
            let _ = writeln!(list, "{} {line}", if number == 0 { "-" } else { " " });
        }
    }
    list.push_str("kind: List\n");
    list
}

/// The baseline: parses the text and validates only the schema.
fn parse_and_validate_schema(text: &str) {
    let mut errors = 0;
    for document in yaml::documents(text) {
        let value = document.root.map_or_default(|root| root.value);
        let word = |field: &str| value.get(field).and_then(serde_json::Value::as_str).unwrap_or_default();
        if let Some(kind) = Kind::of(word("apiVersion"), word("kind")) {
            errors += schema::check(kind, &value, usize::MAX).len();
        }
    }
    assert_eq!(errors, 0);
}

/// Returns the peak memory of `covenant check` on `input`, in bytes. It runs the command twice, because sampling the memory
/// requires knowing the size of the output in advance.
fn peak(input: &str) -> u64 {
    let written = run(input, None).0;
    run(input, Some(written)).1
}

/// Runs `covenant check`, and returns the size of its output and its peak memory, both in bytes.
///
/// Memory is sampled only if `output` gives the expected output size. Reading then pauses shortly before the end of the
/// output, so that the process is still alive when it is sampled.
fn run(input: &str, output: Option<u64>) -> (u64, u64) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_covenant"))
        .args(["check", "-o", "json", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut stdin = child.stdin.take().expect("piped");
    let mut stdout = child.stdout.take().expect("piped");
    let text = input.to_owned();
    let writer = std::thread::spawn(move || stdin.write_all(text.as_bytes()));
    let mut peak = 0;
    let mut written = 0_u64;
    if let Some(output) = output {
        let mut held_back = (&mut stdout).take(output.saturating_sub(UNREAD_BYTES));
        written += std::io::copy(&mut held_back, &mut std::io::sink()).expect("it writes");
        peak = peak_of(&child);
    }
    written += std::io::copy(&mut stdout, &mut std::io::sink()).expect("it writes");
    writer.join().expect("no panic").expect("it reads all");
    assert_eq!(child.wait().expect("it ends").code(), Some(0), "every contract is Ready");
    (written, peak)
}

fn peak_of(child: &Child) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).expect("Linux");
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("a peak");
    let kilobytes: u64 = line.trim().trim_end_matches(" kB").parse().expect("a number");
    kilobytes * 1024
}
