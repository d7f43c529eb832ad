//! The flags and value parsers that several commands share.

use std::io::{self, IsTerminal as _};
use std::path::PathBuf;

use super::exit::Failure;
use crate::format;

/// Selects the cluster, with the same flags as kubectl.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct ClusterFlags {
    /// Context of the kubeconfig; by default the current one.
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,

    /// Kubeconfig file; by default $KUBECONFIG, else ~/.kube/config.
    #[arg(long, value_name = "FILE")]
    pub kubeconfig: Option<PathBuf>,
}

/// Combines the `-f` paths and the positional paths. If there are none, returns `-` (standard input), or fails if standard
/// input is a terminal.
pub fn input_paths(files: &[PathBuf], paths: &[PathBuf], command: &str) -> Result<Vec<PathBuf>, Failure> {
    match [files, paths].concat() {
        all if !all.is_empty() => Ok(all),
        _ if io::stdin().is_terminal() => {
            let what = format!("nothing to {command}: no PATH is given and nothing is piped in");
            Err(Failure::new(what, "name a file or folder, or pipe manifests in; see --help"))
        }
        _ => Ok(vec![PathBuf::from("-")]),
    }
}

/// Parses the value of `--namespace`.
pub fn namespace(text: &str) -> Result<String, &'static str> {
    if format::dns_label(text).is_empty() {
        Ok(text.to_owned())
    } else {
        Err("must be the name of a namespace: at most 63 lower-case letters, digits and '-'")
    }
}
