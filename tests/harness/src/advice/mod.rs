//! Follows the advice in Covenant's messages: takes a command out of a message, and runs it unchanged.

pub mod extract;

pub use extract::{shell, sql};

use crate::environment::Command;
use crate::lab::Lab;
use crate::world::World;
use crate::{binary, program};

impl Lab {
    /// Runs the shell command in `message` that contains `part`, as the cluster's administrator. Returns its output.
    #[track_caller]
    pub fn follow(&self, message: &str, part: &str) -> String {
        self.run_command(shell(message, part))
    }

    /// Like [`Self::follow`], for a `covenant` command whose request may stay pending.
    #[track_caller]
    pub fn follow_without_waiting(&self, message: &str, part: &str) {
        self.start_command(shell(message, part));
    }

    /// Runs a shell command as the cluster's administrator, who agrees to its questions. Returns its output.
    #[track_caller]
    pub fn run_command(&self, command: &str) -> String {
        let result = program::run(&mut self.sh(command), "");
        assert_eq!(result.code, 0, "{command}: {}{}", result.out, result.err);
        result.out
    }

    /// Runs a `covenant` command until it has written its request.
    #[track_caller]
    pub fn start_command(&self, command: &str) {
        let result = program::run(&mut self.sh(&format!("{command} --timeout 0s")), "");
        assert!(
            result.code == 0 || result.err.contains("still pending"),
            "{command}: {}{}",
            result.out,
            result.err
        );
    }

    fn sh(&self, command: &str) -> std::process::Command {
        const PROGRAMS: &str =
            r#"kubectl() { command "$KUBECTL" "$@"; }; covenant() { "$COVENANT" "$@" --yes; }"#;
        let (cluster, mut sh) = (self.cluster(), Command::new("sh"));
        sh.arg("-c").arg(format!("{PROGRAMS}\n{command}"));
        sh.env("KUBECTL", cluster.kubectl_binary()).env("COVENANT", binary("covenant"));
        sh.env("KUBECONFIG", cluster.kubeconfig())
            .env("KUBECACHEDIR", cluster.folder().join("kubectl-cache"));
        sh
    }
}

impl World {
    /// Runs the statements in `message` that contain `part`, as the superuser in `database`.
    #[track_caller]
    pub fn follow_sql(&self, database: &str, message: &str, part: &str) -> String {
        self.sql(database, sql(message, part))
    }
}
