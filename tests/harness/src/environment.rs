//! Keeps the environment of whoever runs the tests away from the programs that they start.
//!
//! A test process cannot safely change its own environment, so each command is cleaned instead. `tests/isolation.rs` fails if
//! a test builds a command in another way.

use std::ffi::OsStr;
use std::{env, process};

/// The variables by which programs recognize a CI service.
const CI_NAMES: [&str; 3] = ["CI", "GITLAB_CI", "TF_BUILD"];
const CI_PREFIXES: [&str; 4] = ["CI_", "GITHUB_", "RUNNER_", "ACTIONS_"];

/// The variables that choose a cluster or an identity on it.
const CLUSTER_PREFIXES: [&str; 6] =
    ["KUBECONFIG", "KUBERNETES_", "KUBECTL_", "HELM_KUBE", "HELM_NAMESPACE", "COVENANT_KUBECONFIG"];

/// The variables that choose the language of messages, and the order of sorted text.
const LOCALE_PREFIXES: [&str; 2] = ["LANG", "LC_"];

/// Programs read these in upper or in lower case.
const PROXIES: [&str; 4] = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"];

/// Builds a [`process::Command`]. It has the same name, so that a test file differs only in its import.
pub enum Command {}

impl Command {
    /// A command without the variables of a CI service, a proxy, a kubeconfig, a locale and PostgreSQL's clients, and
    /// without kubectl's preferences. The test can still set any of them.
    #[expect(clippy::new_ret_no_self, reason = "the rest of the harness takes the standard type")]
    pub fn new(program: impl AsRef<OsStr>) -> process::Command {
        Self::cleaned(process::Command::new(program))
    }

    /// Like [`Self::new`], for a command that the library has built.
    pub fn cleaned(command: process::Command) -> process::Command {
        without(command, |name| is_foreign(name) || is_proxy(name))
    }

    /// Like [`Self::new`], but keeps the proxy, for a program that downloads or builds others.
    pub fn downloading(program: impl AsRef<OsStr>) -> process::Command {
        without(process::Command::new(program), is_foreign)
    }
}

fn without(mut command: process::Command, is_removed: fn(&str) -> bool) -> process::Command {
    for (name, _) in env::vars_os() {
        if name.to_str().is_some_and(is_removed) {
            command.env_remove(name);
        }
    }
    command.env("KUBERC", "off");
    command
}

fn is_foreign(name: &str) -> bool {
    // On a node, `tests/node/cluster` has set this to the test's own cluster.
    if name == "KUBECONFIG" && env::var_os("COVENANT_NODE").is_some() {
        return false;
    }
    // `PG_PREFIXES` is a setting of the tests, and tells them where PostgreSQL is.
    let is_of_postgresql = name.starts_with("PSQL") || name.starts_with("PG") && name != "PG_PREFIXES";
    is_of_postgresql
        || name.starts_with("CLICOLOR")
        || CI_NAMES.contains(&name)
        || CI_PREFIXES
            .iter()
            .chain(&CLUSTER_PREFIXES)
            .chain(&LOCALE_PREFIXES)
            .any(|prefix| name.starts_with(prefix))
}

fn is_proxy(name: &str) -> bool {
    PROXIES.iter().any(|proxy| name.eq_ignore_ascii_case(proxy))
}
