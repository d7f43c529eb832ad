//! Runs the real `covenant demo` binary, and tests its startup errors, its shutdown and its cleanup. The demo's scenarios
//! are not tested here, because `covenant demo --once` verifies them itself.
#![cfg(all(target_os = "linux", feature = "demo", feature = "webhook", feature = "controller"))]

mod manual;
mod settings;

use std::io::{BufRead as _, BufReader, Read as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::Duration;

use harness::environment::Command;
use harness::eventually_within;
use regex::Regex;
use rustix::process::{Pid, Signal, kill_process};

use settings::OwnSettings;

fn demo(arguments: &[&str]) -> std::process::Command {
    let mut command = Command::downloading(env!("CARGO_BIN_EXE_covenant"));
    command.arg("demo").args(arguments).stdin(Stdio::null());
    command
}

/// Runs a demo command that is expected to fail at startup. Returns its exit code and standard error.
fn refused(mut command: std::process::Command) -> (Option<i32>, String) {
    let output = command.output().unwrap();
    (output.status.code(), String::from_utf8(output.stderr).unwrap())
}

#[test]
fn an_unknown_version_is_refused_with_the_known_ones() {
    for arguments in [&["--kubernetes-version", "1.12"][..], &["--", "--kubernetes-version", "1.12"]] {
        let (code, text) = refused(demo(arguments));
        assert_eq!(code, Some(2), "{text}");
        assert_eq!(text.lines().count(), 1, "{text}");
        assert!(text.starts_with("covenant: "), "{text}");
        assert!(text.contains("1.12"), "{text}");
        assert!(text.contains("1.37"), "{text}");
    }
    let (code, text) = refused(demo(&["--onec"]));
    assert_eq!((code, text.lines().count()), (Some(2), 1), "{text}");
}

/// A running `covenant demo` process that has finished starting.
struct RunningDemo {
    child: Child,
    /// The folder that holds all files of the demo's control plane.
    folder: PathBuf,
    /// The shell commands that the demo tells the user to run in a second terminal, such as `export KUBECONFIG=…`.
    setup: String,
    /// What the demo prints after those commands. It ends with the commands for the controller's log.
    hints: String,
    settings: OwnSettings,
}

impl RunningDemo {
    fn start() -> Self {
        // Leave standard error uncaptured, so that the demo's download and build progress stays visible.
        let version = std::env::var("COVENANT_TEST_KUBERNETES").unwrap_or_default();
        let arguments = ["--kubernetes-version", &version];
        let settings = OwnSettings::new();
        let mut demo = demo(if version.is_empty() { &[] } else { &arguments });
        // The calling test stops the child process and waits for it, so it does not become a zombie.
        #[allow(clippy::zombie_processes)]
        let mut child = settings.apply(&mut demo).stdout(Stdio::piped()).spawn().unwrap();
        let mut out = BufReader::new(child.stdout.take().unwrap());
        let mut text = String::new();
        loop {
            let mut line = String::new();
            let read = out.read_line(&mut line).unwrap();
            assert!(read > 0, "the demo ended before it was up:\n{text}");
            if let Some(kubeconfig) = line.trim_end().strip_prefix("export KUBECONFIG=") {
                assert!(!text.contains("not as expected"), "{text}");
                let mut headings = text.split("\n\n").filter_map(|scene| scene.lines().next());
                assert!(headings.all(|line| line.chars().count() <= 80 || line.contains("  ")), "{text}");
                let folder = Path::new(kubeconfig).parent().unwrap().to_owned();
                assert!(Path::new(kubeconfig).is_file(), "{line}");
                let mut setup = line;
                while !setup.contains("\ncd ") {
                    assert!(out.read_line(&mut setup).unwrap() > 0, "{setup}");
                }
                let mut hints = String::new();
                while !hints.contains("\ntail ") {
                    assert!(out.read_line(&mut hints).unwrap() > 0, "{hints}");
                }
                // Keep reading the demo's output, because a full pipe would block the demo.
                std::thread::spawn(move || out.read_to_end(&mut Vec::new()));
                return Self { child, folder, setup, hints, settings };
            }
            text.push_str(&line);
        }
    }

    /// Runs `script` as a user would in a second terminal, and returns all that it prints.
    fn run_and_stop(mut self, script: &str) -> String {
        let script = format!("exec 2>&1\n{}{script}", self.setup);
        let output = self.settings.apply(&mut Command::new("bash")).args(["-c", &script]).output().unwrap();
        self.send(Signal::INT);
        self.child.wait().unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    fn send(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
    }

    /// Returns the command lines of all processes that run in the demo's folder, or that name it in an argument.
    fn processes(&self) -> Vec<String> {
        let folder = self.folder.to_str().unwrap();
        let commands = std::fs::read_dir("/proc").unwrap().filter_map(|entry| {
            let process = entry.ok()?.path();
            let text =
                String::from_utf8_lossy(&std::fs::read(process.join("cmdline")).ok()?).replace('\0', " ");
            let place = std::fs::read_link(process.join("cwd")).ok()?;
            (text.contains(folder) || place.to_string_lossy().starts_with(folder)).then_some(text)
        });
        commands.collect()
    }

    fn wait_until_nothing_is_left(&self) {
        let is_clean = || (!self.folder.exists() && self.processes().is_empty()).then_some(());
        let left = || format!("; folder: {}, processes: {:?}", self.folder.exists(), self.processes());
        eventually_within(Duration::from_mins(1), "nothing is left", is_clean, left);
    }
}

#[test]
#[ignore = "slow"]
fn demo_cleans_up_after_an_interrupt_and_after_a_kill() {
    let mut up = RunningDemo::start();
    let names = ["/etcd ", "/kube-apiserver ", " covenant-webhook ", " covenant-controller "];
    let running = up.processes();
    for name in names {
        assert!(running.iter().any(|command| command.contains(name)), "{name}: {running:?}");
    }
    assert!(up.folder.join("shell-cache/discovery").is_dir(), "kubectl has its cache elsewhere");
    up.send(Signal::INT);
    assert_eq!(up.child.wait().unwrap().code(), Some(0));
    up.wait_until_nothing_is_left();

    let mut up = RunningDemo::start();
    up.send(Signal::KILL);
    assert_eq!(up.child.wait().unwrap().code(), None);
    up.wait_until_nothing_is_left();
}

/// Returns each `sh` code block of a Markdown page, paired with the block of expected output that follows it, if any.
fn steps(page: &str) -> Vec<(&str, Option<&str>)> {
    let mut steps = Vec::new();
    for (language, block) in page.split("\n```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'))
    {
        match language {
            "sh" => steps.push((block, None)),
            _ => steps.last_mut().unwrap().1 = Some(block),
        }
    }
    steps
}

/// Returns each command in the README's `console` blocks, with its output. Before each block, a step writes the file that the
/// README shows above it.
fn steps_of_the_readme() -> Vec<(String, Option<&'static str>)> {
    let example = Regex::new(r"(?s)`(\w+\.yaml)`[^`]*```yaml\n(.*?)```\s*```console\n\$ (.*?)```").unwrap();
    let readme = include_str!("../../../README.md");
    let mut steps = Vec::new();
    for (_, [file, content, console]) in example.captures_iter(readme).map(|found| found.extract()) {
        steps.push((format!("cat >{file} <<'EOF'\n{content}EOF"), None));
        for step in console.split("\n$ ") {
            let (command, output) = step.split_once('\n').unwrap();
            steps.push((command.to_owned(), if output == "…" { None } else { Some(output) }));
        }
    }
    let commands = steps.iter().filter(|(command, _)| !command.starts_with("cat >"));
    assert_eq!(commands.count(), readme.matches("\n$ ").count(), "an example is left out");
    steps
}

/// Returns the commands that the README gives in a sentence.
fn steps_in_the_prose_of_the_readme() -> Vec<(String, Option<&'static str>)> {
    let readme = include_str!("../../../README.md");
    let command = |pattern: &str| Regex::new(pattern).unwrap().captures(readme).expect(pattern)[1].to_owned();
    vec![
        (format!("echo 'TABLE items' | {}", command("`(covenant connect .*?)`")), Some("(0 rows)")),
        (command("`(covenant scan [^`]*--contracts)`"), Some("kind: SecretContract")),
    ]
}

/// Returns the manual's commands that turn on an optional part.
fn steps_for_optional_parts() -> Vec<(String, Option<&'static str>)> {
    let command = Regex::new(r"(?m)^.*kubectl apply -k manifests/.*$").unwrap();
    let pages = [
        include_str!("../../../docs/secrets/restarts.md"),
        include_str!("../../../docs/secrets/injection.md"),
        include_str!("../../../docs/secrets/sync-guard.md"),
        include_str!("../../../docs/secrets/contracts.md"),
        include_str!("../../../docs/operate/access-and-quotas.md"),
    ];
    pages.map(|page| (command.find(page).unwrap().as_str().to_owned(), None)).into()
}

/// Runs the samples, the README's examples, the tutorial, and the commands for the optional parts in one shell. Each step must print
/// the output that the page shows, where `…` matches any text. If the page shows no output, the step must exit with 0.
#[test]
#[ignore = "slow"]
fn readme_and_tutorial_work_as_written() {
    const END: &str = "end of step, exit code ";
    let tutorial = steps(include_str!("../../../docs/tutorial.md"));
    let samples = "kubectl apply --dry-run=server -f manifests/samples/accepted";
    let mut steps = vec![(samples.to_owned(), None), ("test -s manifests/takeover.sql".to_owned(), None)];
    steps.extend(steps_of_the_readme());
    steps.extend(steps_in_the_prose_of_the_readme());
    steps.extend(tutorial.into_iter().map(|(commands, output)| (commands.to_owned(), output)));
    steps.extend(steps_for_optional_parts());

    let commands: Vec<_> =
        steps.iter().map(|(commands, _)| format!("{commands}\necho '{END}'$?\n")).collect();
    let output = RunningDemo::start().run_and_stop(&commands.concat());

    let mut rest = output.as_str();
    for (commands, expected) in steps {
        let (printed, after) = rest.split_once(END).unwrap_or_else(|| panic!("{commands}\n{rest}"));
        let (code, after) = after.split_once('\n').unwrap();
        rest = after;

        let is_right = expected.map_or(code == "0", |expected| {
            let mut parts = expected.split(['…', '\n']);
            parts.try_fold(printed, |printed, part| Some(printed.split_once(part)?.1)).is_some()
        });
        assert!(is_right, "{commands}\nended with {code}, and printed:\n{printed}");
    }
}
