//! A developer's own settings, which must not affect the demo. Every running demo of these tests gets them.

use std::{fs, process};

use covenant::controlplane::Processes;

use crate::tools::path_with;

/// With the default for `get`, even the demo's wait for its servers would fail.
const KUBERC: &str = "apiVersion: kubectl.config.k8s.io/v1beta1
kind: Preference
defaults:
- {command: apply, options: [{name: server-side, default: 'true'}]}
- {command: delete, options: [{name: interactive, default: 'true'}]}
- {command: get, options: [{name: output, default: wide}]}
";

/// A `kuberc`, and a `kubectl` that fails.
pub(super) struct OwnSettings(Processes);

impl OwnSettings {
    pub(super) fn new() -> Self {
        let work = Processes::new().unwrap();
        fs::write(work.folder().join("kuberc"), KUBERC).unwrap();
        harness::script(&work.folder().join("kubectl"), "echo 'no version of kubectl is set' >&2; exit 126");
        Self(work)
    }

    pub(super) fn apply<'a>(&self, command: &'a mut process::Command) -> &'a mut process::Command {
        let folder = self.0.folder();
        command.env("KUBERC", folder.join("kuberc")).env("PATH", path_with(folder))
    }
}
