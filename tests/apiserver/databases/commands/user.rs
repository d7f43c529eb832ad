//! A user who runs `covenant`.

use std::ffi::OsStr;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::path::PathBuf;
use std::process::{Child, ChildStderr, Stdio};

use harness::environment::Command;
use harness::fault::Proxy;
use harness::program::{Run, run};
use harness::world::World;
use harness::{binary, wait_until};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

pub const GROUP: &str = "database.ayatori.ddupan.top";

pub struct User(PathBuf);

impl User {
    /// A service account with the ClusterRole `role`, which must allow reading Tenants.
    pub fn new(world: &World, role: &str) -> Self {
        let (cluster, namespace) = (world.lab.cluster(), &world.lab.namespace);
        cluster.create(&json!({"apiVersion": "v1", "kind": "ServiceAccount",
            "metadata": {"name": role, "namespace": namespace}}));
        cluster.create(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": {"name": format!("{namespace}-{role}")}, "roleRef": {"kind": "ClusterRole", "name": role},
            "subjects": [{"kind": "ServiceAccount", "name": role, "namespace": namespace}]}));
        let name = format!("system:serviceaccount:{namespace}:{role}");
        let read = json!({"group": GROUP, "resource": "postgresqltenants", "verb": "get"});
        wait_until("the role applies", || cluster.allows(&name, &read));
        Self(cluster.kubeconfig_of(namespace, role))
    }

    /// The user whose requests go through `proxy`.
    pub fn behind(proxy: &Proxy) -> Self {
        Self(proxy.kubeconfig.clone())
    }

    /// Runs a command without a terminal, and checks its exit code and a part of its output.
    #[track_caller]
    pub fn run(&self, line: &str, code: i32, part: &str) {
        self.start(line).finish(code, part);
    }

    pub fn output(&self, line: &str) -> Run {
        run(Command::new(binary("covenant")).args(line.split(' ')).env("KUBECONFIG", &self.0), "")
    }

    /// Runs a command on a terminal, and types `answer`.
    pub fn answer(&self, line: &str, answer: &str) -> Run {
        let mut script = Command::new("script");
        script.args(script_arguments(line)).env("KUBECONFIG", &self.0);
        run(&mut script, &format!("{answer}\n"))
    }

    pub fn start(&self, line: &str) -> Started {
        self.spawn(binary("covenant"), &line.split(' ').collect::<Vec<_>>(), Stdio::null())
    }

    /// Starts a command on a terminal, where it waits for [`Started::answer`].
    pub fn start_on_terminal(&self, line: &str) -> Started {
        let arguments = script_arguments(line);
        let mut words = vec!["-c", r#"exec script "$@" >&2"#, "sh"];
        words.extend(arguments.iter().map(String::as_str));
        self.spawn("sh", &words, Stdio::piped())
    }

    fn spawn(&self, program: impl AsRef<OsStr>, arguments: &[&str], stdin: Stdio) -> Started {
        let mut command = Command::new(program);
        command.args(arguments).env("KUBECONFIG", &self.0).stdin(stdin);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        Started { stderr: BufReader::new(child.stderr.take().unwrap()), child, output: String::new() }
    }
}

/// The arguments with which `script` runs `covenant` on a pseudo-terminal, and returns its exit code.
fn script_arguments(line: &str) -> Vec<String> {
    let command = format!("'{}' {line}", binary("covenant").display());
    // The `script` of macOS has no `-c`, and takes the command after the file.
    let arguments: &[&str] = if cfg!(target_os = "macos") {
        &["-q", "/dev/null", "sh", "-c", &command]
    } else {
        &["-qec", &command, "/dev/null"]
    };
    arguments.iter().map(ToString::to_string).collect()
}

/// A running command. Its own timeout keeps a test from hanging.
pub struct Started {
    child: Child,
    stderr: BufReader<ChildStderr>,
    output: String,
}

impl Started {
    #[track_caller]
    pub fn until_it_says(mut self, part: &str) -> Self {
        while !self.output.contains(part) {
            assert!(self.stderr.read_line(&mut self.output).unwrap() > 0, "no {part:?} in: {}", self.output);
        }
        self
    }

    pub fn answer(mut self, answer: &str) -> Self {
        writeln!(self.child.stdin.as_mut().unwrap(), "{answer}").unwrap();
        self
    }

    pub fn interrupt(self) -> Self {
        kill_process(Pid::from_child(&self.child), Signal::INT).unwrap();
        self
    }

    /// Unlike [`Self::interrupt`], this also works before the command handles signals, if the tests run as a background job of
    /// a script. The command then inherits that SIGINT is ignored.
    pub fn terminate(self) -> Self {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
        self
    }

    /// Returns the output, and the exit code unless a signal has killed the command.
    #[expect(clippy::print_stdout, reason = "shown when it fails")]
    pub fn wait(mut self) -> (String, Option<i32>) {
        self.stderr.read_to_string(&mut self.output).unwrap();
        self.child.stdout.take().unwrap().read_to_string(&mut self.output).unwrap();
        println!("{}", self.output);
        (self.output.clone(), self.child.wait().unwrap().code())
    }

    #[track_caller]
    pub fn finish(self, code: i32, part: &str) {
        let (output, exit) = self.wait();
        assert_eq!(exit, Some(code));
        // A request puts each command on its own line.
        let unbroken = output.replace("\n    ", " ").replace("\n  → ", " ").replace("\n  ", " ");
        assert!(output.contains(part) || unbroken.contains(part), "no {part:?} in the output");
    }
}

impl Drop for Started {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
