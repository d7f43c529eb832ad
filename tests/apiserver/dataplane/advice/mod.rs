//! Follows the advice in Covenant's messages: takes a command out of a message, and runs it unchanged.

mod coverage;
mod extract;
mod repairs;

use std::process::Command;

pub use self::extract::{shell, sql};
use super::world::World;
use crate::binding::lab::Lab;
use crate::support::program;

impl Lab {
    /// Runs the shell command in `message` that contains `part`, as the cluster's administrator. Returns its output.
    #[track_caller]
    pub fn follow(&self, message: &str, part: &str) -> String {
        let (plane, command) = (self.plane(), shell(message, part));
        let mut sh = Command::new("sh");
        sh.arg("-c").arg(format!("kubectl() {{ command \"$KUBECTL\" \"$@\"; }}\n{command}"));
        sh.env("KUBECTL", plane.kubectl_binary()).env("KUBECONFIG", plane.kubeconfig());
        sh.env("KUBECACHEDIR", plane.folder().join("kubectl-cache"));
        let result = program::run(&mut sh, "");
        assert_eq!(result.code, 0, "{command}: {}", result.err);
        result.out
    }
}

impl World {
    /// Runs the statements in `message` that contain `part`, as the superuser in `database`.
    #[track_caller]
    pub fn follow_sql(&self, database: &str, message: &str, part: &str) -> String {
        self.sql(database, sql(message, part))
    }
}
