//! Runs the demo and the tests on a machine that lacks programs. Shell scripts stand in for the installers.
#![cfg(all(target_os = "linux", target_arch = "x86_64", feature = "demo"))]

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use covenant::controlplane::Processes;
use harness::environment::Command;
use harness::program::{self, Run};
use harness::wait_until;

/// An empty cache, and a `PATH` with only a few basic programs.
struct Machine(Processes);

impl Machine {
    fn new() -> Self {
        let machine = Self(Processes::new().unwrap());
        // Root uses only a PostgreSQL that the user `nobody` can reach.
        for folder in ["", "bin", "tmp", "postgresql"].map(|name| machine.path(name)) {
            fs::create_dir_all(&folder).unwrap();
            fs::set_permissions(folder, Permissions::from_mode(0o755)).unwrap();
        }
        machine.shell("for name in cat mkdir rm sleep; do ln -s \"$(command -v $name)\" bin; done", "");
        machine.script("bin/setpriv", "exit 1");
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.folder().join(name)
    }

    fn shell(&self, line: &str, input: &str) {
        let run = program::run(Command::new("sh").args(["-ec", line]).current_dir(self.0.folder()), input);
        assert_eq!(run.code, 0, "{}", run.err);
    }

    /// A shell writes the file. If this process did, another test's child could hold it open, and running it would fail.
    fn script(&self, name: &str, body: &str) {
        self.shell(&format!("cat >{name}; chmod 755 {name}"), &format!("#!/bin/sh\n{body}\n"));
    }

    /// Installs a micromamba that runs `body` instead of a download.
    fn micromamba(&self, body: &str) {
        self.script("bin/micromamba", &format!("[ \"$1\" != --version ] || exit 0\n{body}"));
    }

    /// Fills the folder `name` with programs of Kubernetes that only report their version.
    fn kubernetes(&self, name: &str) {
        fs::create_dir_all(self.path(name)).unwrap();
        for program in ["etcd", "kube-apiserver", "kube-controller-manager", "kubectl"] {
            self.script(&format!("{name}/{program}"), "echo Kubernetes v1.34.1");
        }
    }

    /// Installs a PostgreSQL that only reports its version, and links the server into the `PATH`.
    fn with_postgresql(self, version: &str) -> Self {
        for name in ["postgres", "initdb", "psql"] {
            self.script(&format!("postgresql/{name}"), &format!("echo '{name} (PostgreSQL) {version}'"));
        }
        symlink(self.path("postgresql/postgres"), self.path("bin/postgres")).unwrap();
        self
    }

    fn command(&self, program: impl AsRef<Path>) -> std::process::Command {
        let mut command = Command::new(program.as_ref());
        command.env_clear().env("PATH", self.path("bin")).env("TMPDIR", self.path("tmp"));
        command.envs(["HOME", "XDG_CACHE_HOME", "PG_PREFIXES"].map(|name| (name, self.0.folder())));
        command
    }

    fn demo(&self, flags: &[&str]) -> Run {
        program::run(self.command(env!("CARGO_BIN_EXE_covenant")).args(["demo", "--once"]).args(flags), "")
    }

    fn has_temporary_files(&self) -> bool {
        fs::read_dir(self.path("tmp")).unwrap().next().is_some()
    }
}

#[test]
fn demo_names_all_that_is_missing_before_it_starts_anything() {
    let machine = Machine::new();
    let run = machine.demo(&[]);
    let expected = "covenant: some programs are missing

Kubernetes 1.34, PostgreSQL 18
  → install micromamba, which downloads from conda-forge, and open a new shell:
    bash <(curl -fsSL https://micro.mamba.pm/install.sh)
  → or set KUBEBUILDER_ASSETS to a folder with etcd, kube-apiserver, kube-controller-manager and kubectl, or install Go
  → or put the programs of PostgreSQL 18 on the PATH
";
    assert_eq!((run.code, run.out.as_str(), run.err.as_str()), (2, "", expected));
    assert!(!machine.has_temporary_files());
    assert!(!machine.path("covenant").exists());
}

#[test]
fn demo_names_the_program_that_the_folder_of_envtest_lacks() {
    let machine = Machine::new().with_postgresql("16.4");
    machine.shell("mkdir envtest", "");
    for name in ["etcd", "kube-apiserver", "kubectl"] {
        machine.script(&format!("envtest/{name}"), "echo Kubernetes v1.34.1");
    }
    let mut demo = machine.command(env!("CARGO_BIN_EXE_covenant"));
    let run = program::run(demo.arg("demo").env("KUBEBUILDER_ASSETS", machine.path("envtest")), "");
    run.assert_code(2).assert_stderr_has("\nkube-controller-manager of Kubernetes 1.34\n");
    assert!(
        run.err.ends_with("or add kube-controller-manager to the folder in KUBEBUILDER_ASSETS\n"),
        "{}",
        run.err
    );
}

/// Runs this test binary again, on a machine without the programs that the tests need.
#[test]
fn tests_name_all_that_is_missing_once_and_fail() {
    let machine = Machine::new();
    let run = program::run(machine.command(std::env::current_exe().unwrap()).arg("builds::kubectl::"), "");
    assert_eq!(run.code, 2, "{}{}", run.out, run.err);
    for part in ["The tests cannot run", "Helm 3, Helm 4, Kubernetes 1.34", "apt-get install git"] {
        assert_eq!(run.err.matches(part).count(), 1, "{part}: {}", run.err);
    }
    assert!(!run.err.contains("→ or"), "nothing but a conda tool provides Helm: {}", run.err);
}

#[test]
fn a_shim_without_its_program_does_not_count() {
    let machine = Machine::new();
    for name in ["conda", "git", "kubectl"] {
        machine.script(&format!("bin/{name}"), "exit 127");
    }
    let run = program::run(machine.command(std::env::current_exe().unwrap()).arg("builds::kubectl::"), "");
    for part in ["Kubernetes 1.34\n  → install micromamba", "bin/git does not run\n  → repair it"] {
        assert_eq!(run.code, 2, "{part}: {}", run.err);
        assert!(run.err.contains(part), "{part}: {}", run.err);
    }
}

#[test]
fn demo_names_installed_programs_that_do_not_run() {
    let machine = Machine::new().with_postgresql("16.4");
    machine.kubernetes("assets");
    machine.script("assets/kubectl", "exit 1");
    machine.script("postgresql/psql", "exit 1");
    let mut demo = machine.command(env!("CARGO_BIN_EXE_covenant"));
    let run = program::run(demo.arg("demo").env("KUBEBUILDER_ASSETS", machine.path("assets")), "");
    for part in
        ["assets/kubectl does not run\n  → replace it", "psql does not run\n  → install PostgreSQL 16"]
    {
        assert_eq!(run.code, 2, "{part}: {}", run.err);
        assert!(run.out.is_empty(), "{part}: {}", run.err);
        assert!(run.err.contains(part), "{part}: {}", run.err);
    }
}

#[test]
fn the_remedy_for_a_damaged_download_fetches_it_again_with_a_known_etcd() {
    let machine = Machine::new().with_postgresql("16.4");
    let entry = "covenant/kubernetes-1.34";
    machine.kubernetes(&format!("{entry}/bin"));
    machine.shell(&format!("touch {entry}/.complete; rm {entry}/bin/etcd"), "");
    machine.micromamba(&format!("echo \"$*\" >~/calls; mkdir -p ~/{entry}/bin"));
    let run = machine.demo(&[]);
    run.assert_code(2).assert_stderr_has("bin/etcd does not run");

    // The last line of the error is the command that removes the damaged download.
    machine.shell(run.err.lines().last().unwrap(), "");
    machine.demo(&[]);
    let calls = fs::read_to_string(machine.path("calls")).unwrap();
    assert!(calls.ends_with(" etcd>=3.4,<3.8\n"), "{calls}");
}

#[test]
fn postgresql_on_the_path_counts_if_its_version_is_supported() {
    for (version, is_missing) in [("16.4 (Homebrew)", false), ("13.9", true)] {
        let run = Machine::new().with_postgresql(version).demo(&[]);
        assert_eq!((run.code, run.err.contains("PostgreSQL")), (2, is_missing), "{version}: {}", run.err);
    }
}

#[test]
fn go_is_needed_and_used_for_what_conda_forge_lacks() {
    let machine = Machine::new().with_postgresql("16.4");
    machine.micromamba("exit 1");
    let run = machine.demo(&["--kubernetes-version=1.37"]);
    run.assert_code(2).assert_stderr_has("Kubernetes 1.37\n  → install Go 1.27");

    machine.script("bin/go", "echo go1.27.1; echo \"$*\" >>~/calls");
    machine.demo(&["--kubernetes-version=1.37"]);
    let calls = fs::read_to_string(machine.path("calls")).unwrap();
    assert!(
        calls.contains("kubernetes-1.37/bin/kube-apiserver k8s.io/kubernetes/cmd/kube-apiserver"),
        "{calls}"
    );
}

#[test]
fn killed_download_leaves_no_process_and_is_repeated() {
    let machine = Machine::new().with_postgresql("16.4");
    let entry = "covenant/kubernetes-1.34";
    machine.micromamba(&format!("echo $$ >~/pid; mkdir -p ~/{entry}/half; exec sleep 600"));
    let mut demo =
        machine.command(env!("CARGO_BIN_EXE_covenant")).arg("demo").stderr(Stdio::null()).spawn().unwrap();
    let half = machine.path(entry).join("half");
    wait_until("the download has begun", || half.exists());
    demo.kill().unwrap();
    demo.wait().unwrap();
    let process = format!("/proc/{}/exe", fs::read_to_string(machine.path("pid")).unwrap().trim());
    wait_until("nothing is left", || !Path::new(&process).exists() && !machine.has_temporary_files());

    machine.micromamba(&format!("mkdir -p ~/{entry}/bin"));
    let run = machine.demo(&[]);
    assert!(run.out.starts_with("Covenant on Kubernetes 1.34 and PostgreSQL 16\n"), "{}", run.err);
    assert!(machine.path(entry).join("bin").exists());
    assert!(!half.exists());
}
