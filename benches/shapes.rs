//! Measures how the commands of `covenant` grow with each *shape* of input, such as many contracts in one namespace.
//!
//! `cargo bench --profile bar --bench shapes` prints one line for each shape. It fails if ten times the input take more than
//! twelve times the CPU time or memory, or more than 1 GiB. It needs Linux and `git`. A word after `--` selects the shapes whose
//! name has it. The ratios need no optimised build: `cargo test --bench shapes -- --bench WORD`.
//!
//! `COVENANT_BAR_BASELINE=/PATH/covenant` measures another build instead. The inputs stay in `target/tmp/shapes`.

#![allow(
    clippy::expect_used,
    clippy::print_stdout,
    missing_docs,
    reason = "a program for people who measure"
)]

#[expect(dead_code, reason = "the other benchmarks use the rest")]
mod support;
#[path = "support/shapes/mod.rs"]
mod table;

use std::fs::File;
use std::path::PathBuf;
use std::process::{Command, ExitCode};

use support::repository::{new_folder, run};
use support::usage::measure;
use table::Shape;

const MAX_GROWTH: f64 = 12.0;
const MAX_MIB: f64 = 1024.0;
/// A busy machine can spoil a measurement, so a shape that exceeds a limit gets this many tries. The best results count.
const TRIES: usize = 3;
/// The clock of the CPU time is coarse, so a command is repeated until it has used this many seconds.
const MIN_SECONDS: f64 = 0.4;

fn main() -> ExitCode {
    // Skip the benchmark under `cargo test --all-targets`, which runs this program without `--bench`.
    if !std::env::args().any(|argument| argument == "--bench") {
        return ExitCode::SUCCESS;
    }
    let word = std::env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();
    let shapes: Vec<_> = table::all().filter(|shape| shape.title().contains(&word)).collect();
    assert!(!shapes.is_empty(), "no shape has {word:?} in its name");

    let mut failed = 0;
    for shape in &shapes {
        let result = compare(shape);
        table::stop_servers();
        failed += usize::from(result.is_err());
        println!("{}\t{}", shape.title(), result.unwrap_or_else(|failure| format!("FAILED: {failure}")));
    }
    println!("{failed} of {} failed\tat most {MAX_GROWTH} times, and {MAX_MIB} MiB", shapes.len());
    if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Measures a shape at both sizes, and describes the result.
fn compare(shape: &Shape) -> Result<String, String> {
    let mut few = Input::new(shape, shape.count);
    let mut many = Input::new(shape, 10 * shape.count);

    let mut figures = String::new();
    for _ in 0..TRIES {
        few.measure()?;
        many.measure()?;

        let time = many.seconds / few.seconds;
        let memory = many.mib / few.mib;
        figures = format!(
            "{} and {}: {:.3} and {:.3} s of CPU, {time:.1} times; {:.0} and {:.0} MiB, {memory:.1} times",
            few.count, many.count, few.seconds, many.seconds, few.mib, many.mib
        );
        if time <= MAX_GROWTH && memory <= MAX_GROWTH && many.mib <= MAX_MIB {
            return Ok(figures);
        }
        // No disturbance explains this much, and another try would take long.
        if time > 2.0 * MAX_GROWTH {
            break;
        }
    }
    Err(figures)
}

/// A shape at one size, with its best results so far.
struct Input<'a> {
    shape: &'a Shape,
    count: usize,
    folder: PathBuf,
    seconds: f64,
    mib: f64,
}

impl<'a> Input<'a> {
    fn new(shape: &'a Shape, count: usize) -> Self {
        let name = shape.title().replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
        let folder = new_folder(&format!("shapes/{name}-{count}"));
        (shape.generate)(&folder, count);
        run(&folder, "git", &["init", "-q"]);
        Self { shape, count, folder, seconds: f64::MAX, mib: f64::MAX }
    }

    /// Fails if the command does not give the shape's result.
    fn measure(&mut self) -> Result<(), String> {
        let program = std::env::var_os("COVENANT_BAR_BASELINE")
            .unwrap_or_else(|| env!("CARGO_BIN_EXE_covenant").into());
        let report = self.folder.with_extension("txt");
        let expected = (self.shape.prints)(self.count);

        let mut seconds = 0.0;
        let mut runs = 0.0;
        let mut peak = 0.0_f64;
        while seconds < MIN_SECONDS {
            let output = File::create(&report).expect("a file");
            let mut command = Command::new(&program);
            command.args(self.shape.command).current_dir(&self.folder).env_remove("GITHUB_ACTIONS");
            command.stderr(output.try_clone().expect("a file")).stdout(output);
            let (cost, mib, status) = measure(&mut command);

            let text = std::fs::read_to_string(&report).expect("text");
            if status.code() != Some(self.shape.code) || !text.contains(&expected) {
                let code = self.shape.code;
                return Err(format!(
                    "expected code {code} and {expected:?}; see {} ({status})",
                    report.display()
                ));
            }
            seconds += cost.cpu;
            runs += 1.0;
            peak = peak.max(mib);
        }

        self.seconds = self.seconds.min(seconds / runs);
        self.mib = self.mib.min(peak);
        Ok(())
    }
}
