//! Compares the scan with Flux's own libraries, on small generated repositories.
//!
//! If the scan calls the reference fine and has no warning, Flux applies the folder, and the Secret has the key. If the scan
//! reports an error, Flux fails or the key is absent. `answers.txt` has Flux's answers, so that only the slow tests need Go.

mod case;
mod rows;

use std::path::PathBuf;
use std::sync::LazyLock;

use harness::environment::Command;
use harness::{go, program};
use serde_json::Value;

use self::case::{Case, SETTINGS};
use self::rows::{FINE, NOT_EVALUATED};
use crate::repository::{GIT_ENVIRONMENT, Repository};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/scan/flux");
const STORED_SEEDS: u64 = 40;
const WORKS: &str = "works";

/// The cases with a stored answer, each with its name and a part of the scan's verdict.
fn stored_cases() -> impl Iterator<Item = (String, &'static str, Case)> {
    let rows = rows::all().map(|(name, verdict, edit)| {
        let mut case = Case::default();
        edit(&mut case);
        ((*name).to_owned(), *verdict, case)
    });
    rows.chain((0..STORED_SEEDS).map(|seed| (format!("seed {seed}"), "", rows::random(seed).0)))
}

/// Says in one word what becomes of the reference under Flux: it `works`, its key is `absent`, or a step fails.
fn ask_flux(repository: &Repository) -> String {
    static PROGRAMS: LazyLock<(PathBuf, String)> = LazyLock::new(|| {
        let sops = program::run(Command::downloading("tests/fetch").arg("go-sops=3"), "");
        (go::build("flux"), format!("{}:{}", sops.assert_code(0).out.trim(), std::env::var("PATH").unwrap()))
    });
    let (oracle, path) = &*PROGRAMS;
    let mut flux = Command::new(oracle);
    flux.args(["build", ".", SETTINGS]).current_dir(repository.path("")).envs(GIT_ENVIRONMENT);
    flux.env("PATH", path).env("SOPS_AGE_KEY_FILE", format!("{FOLDER}/encrypted/key.txt"));
    let answer = program::run(&mut flux, "").assert_code(0).json();

    match answer["step"].as_str() {
        Some(step) => format!("{step}-fails"),
        None if has_key(answer["objects"].as_array().map_or(&[], Vec::as_slice)) => WORKS.to_owned(),
        None => "absent".to_owned(),
    }
}

fn has_key(objects: &[Value]) -> bool {
    /// The base64 of the first letters of a ciphertext.
    const ENCRYPTED: &str = "RU5DW0FFUzI1";
    let Some(web) = objects.iter().find(|it| it["kind"] == "Deployment") else { return false };
    let reference = &web["spec"]["template"]["spec"]["containers"][0]["env"][0]["valueFrom"]["secretKeyRef"];
    let mut secrets =
        objects.iter().filter(|it| it["kind"] == "Secret" && it["metadata"]["name"] == reference["name"]);
    secrets.any(|it| {
        it["data"][reference["key"].as_str().unwrap()].as_str().is_some_and(|it| !it.starts_with(ENCRYPTED))
    })
}

/// Compares the scan's verdicts with Flux's answers.
#[derive(Default)]
struct Comparison {
    wrong: Vec<String>,
    working: usize,
    fine: usize,
}

impl Comparison {
    /// Scans `repository`, whose verdict must contain `expected`.
    fn add(&mut self, name: &str, repository: &Repository, answer: &str, expected: &str) {
        let run = repository.run(&["scan", ".", "-o", "json"]);
        let verdict = verdict(&run.json());
        let works = answer == WORKS;
        if verdict == FINE && !works || run.code != 0 && works || !verdict.contains(expected) {
            self.wrong
                .push(format!("{name}: Flux says {answer}, and the scan exits with {}: {verdict}", run.code));
        }
        self.working += usize::from(works);
        self.fine += usize::from(works && verdict == FINE);
    }

    fn assert_agreement(&self) {
        let Self { wrong, working, fine } = self;
        assert!(wrong.is_empty(), "{} disagree:\n{}", wrong.len(), wrong.join("\n"));
        assert!(fine * 100 >= working * 95, "only {fine} of the {working} that work are fine");
    }
}

/// Lists the errors, the warnings and the causes of a broken build. Without any, says whether the reference is fine.
fn verdict(report: &Value) -> String {
    let text = |value: &Value| value.as_str().unwrap_or_default().trim_start_matches("./").to_owned();
    let findings = report["findings"].as_array().unwrap().iter();
    let findings = findings.filter(|it| it["severity"] != "note" || it["reason"] == "RootBroken");
    let lines: Vec<_> = findings
        .map(|it| {
            let message =
                text(&it["message"]).replace("the build fails, so its objects are not scanned: ", "");
            format!("{} {}: {message}", text(&it["reason"]), text(&it["file"]))
        })
        .collect();
    if !lines.is_empty() {
        return lines.join("; ");
    }

    let secrets = report["secrets"].as_array().unwrap().iter();
    let mut of_web = secrets.filter(|it| it["usedBy"][0]["kind"] == "Deployment");
    if of_web.any(|it| it["result"] == "Ok") { FINE } else { NOT_EVALUATED }.to_owned()
}

#[test]
fn the_scan_agrees_with_the_stored_answers_of_flux() {
    let repository = Repository::new("flux-stored");
    let answers = std::fs::read_to_string(format!("{FOLDER}/answers.txt")).unwrap();
    let mut lines = answers.lines();

    let mut comparison = Comparison::default();
    for (name, expected, case) in stored_cases() {
        let line = lines.next().and_then(|line| line.strip_prefix(&case.digest()));
        let line = line.unwrap_or_else(|| panic!("{name} has changed; see tests/README.md for new answers"));
        case.write(&repository);
        comparison.add(&name, &repository, line.split_whitespace().next().unwrap(), expected);
    }
    comparison.assert_agreement();
}

/// `COVENANT_TEST_FLUX_SEED` repeats one seed.
#[test]
#[ignore = "slow"]
fn the_scan_agrees_with_flux_with_more_seeds() {
    let first = u64::from(fastrand::u32(..));
    let seeds = match std::env::var("COVENANT_TEST_FLUX_SEED") {
        Ok(seed) => vec![seed.parse().unwrap()],
        Err(_) => (first..first + 1_000).collect(),
    };

    let repository = Repository::new("flux-fresh");
    let mut comparison = Comparison::default();
    for seed in seeds {
        let (case, rows) = rows::random(seed);
        case.write(&repository);
        comparison.add(&format!("seed {seed} {rows:?}"), &repository, &ask_flux(&repository), "");
    }
    comparison.assert_agreement();
}

mod nightly {
    use super::{FOLDER, Repository, ask_flux, stored_cases};

    #[test]
    #[ignore = "slow"]
    fn the_stored_answers_are_those_of_flux() {
        let repository = Repository::new("flux-answers");
        let lines = stored_cases().map(|(name, _, case)| {
            case.write(&repository);
            format!("{} {:16} {name}\n", case.digest(), ask_flux(&repository))
        });
        let answers: String = lines.collect();

        let file = format!("{FOLDER}/answers.txt");
        if std::env::var_os("COVENANT_UPDATE").is_some() {
            std::fs::write(&file, &answers).unwrap();
        }
        assert_eq!(std::fs::read_to_string(file).unwrap(), answers, "run this test with COVENANT_UPDATE=1");
    }
}
