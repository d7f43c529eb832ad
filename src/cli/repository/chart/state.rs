//! How charts are read, and which ones have been read.

use std::collections::HashMap;
use std::rc::Rc;

use super::model::Chart;
use crate::cli::helm::{Cause, Helm, StoredChart};
use crate::cli::input::yaml::Node;

/// What `--helm` renders charts with.
pub struct Renderer {
    pub helm: Helm,
    /// The namespace of a release for which nothing states one.
    pub namespace: String,
    /// The APIs that every cluster is assumed to have. Offline, Helm knows no custom resources.
    pub api_versions: Vec<String>,
    pub purpose: Purpose,
}

/// The command that the charts are rendered for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// A reference is unknown if its key depends on an input that Covenant lacks. A deployed release with a Secret is rendered
    /// again, to compare its values.
    Scan,
    /// References stay as rendered. The rules of contracts are those of the cluster, where a workload takes no unknown key.
    Check,
}

#[derive(Default)]
pub struct Charts {
    /// `None` without `--helm`.
    pub renderer: Option<Rc<Renderer>>,
    /// The folders of the charts that Argo CD, Flux or kustomize name, each with the namespace of its last release.
    pub used: HashMap<String, Option<Node>>,
    pub(super) loaded: HashMap<String, Rc<Chart>>,
    pub(super) stored: HashMap<CopyKey, Result<StoredChart, Cause>>,
}

impl Charts {
    pub fn are_rendered_for_scan(&self) -> bool {
        self.renderer.as_ref().is_some_and(|renderer| renderer.purpose == Purpose::Scan)
    }
}

/// Everything that the private copy of a chart depends on.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct CopyKey {
    pub folder: String,
    pub replaces_defaults: bool,
    pub values_use_files: bool,
}
