//! Errors and skipped steps from building a repository's manifests. Messages never quote a value, because URLs and generator
//! entries may hold credentials.

use std::collections::BTreeSet;

use crate::api::Message;
use crate::cli::input::object::Place;
use crate::cli::input::yaml::Node;
use crate::scan::unknown::Unknown;

/// Why a build step failed or was skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ProblemKind {
    /// A remote base, or a path in another repository.
    Remote,
    /// A Helm chart in a kustomization, which Covenant does not render.
    Chart,
    /// A generator or a transformer, or a field of Flux or Argo CD, which Covenant does not follow.
    Plugin,
    /// Like `Plugin`, if it changes no key and no reference: the selector of a generator, an OpenAPI schema for merging
    /// lists, or a transformer of other objects.
    Selection,
    /// A kustomization's `replacements`, which Covenant does not apply.
    Replacements,
    /// Like `Replacements`, if they set nothing but namespaces.
    ReplacedNamespaces,
    /// Like `Replacements`, if they set nothing but the data of ConfigMaps, which only a deployer may read.
    ReplacedSettings,
    /// The content of a file is not available here: git-crypt has encrypted it, or it is not checked out.
    Encrypted,
    /// A patch does not apply. Kustomize would fail, but Covenant skips the patch and continues.
    Patch,
    /// Like `Patch`, for an inline patch with a placeholder, which a generator or a parent may fill in first.
    UnfilledPatch,
    /// Flux fails here, unless something that the files do not show mends it.
    MayFail,
    /// A file or folder does not exist.
    Missing,
    /// Kustomizations include each other.
    Cycle,
    /// A path leaves the repository.
    Outside,
    /// A build exceeds a limit on its size or work, so input is dropped.
    Limit,
    /// Like `Limit`, for a file or a document that is not read.
    FileLimit,
    /// All manifests together exceed the limit on their size.
    TotalSize,
    /// Kustomize would reject a field of a kustomization, or an object.
    Invalid,
    /// A file is a template, and is not valid YAML until it is rendered.
    Template,
    /// Like `Template`, for `%NAME%` or `@NAME@`. Where Flux or Argo CD deploys the file, no script fills that in.
    ScriptVariable,
    /// A file cannot be read or parsed.
    Syntax,
    /// The templates of a chart in the repository are skipped: `--helm` is not given, or nothing deploys the chart and it
    /// fails to render.
    NotRendered,
    /// All objects of a chart are read, except those of the dependencies that are not in the repository.
    Dependency,
    /// A deployed release needs something that Covenant cannot get, such as values, a dependency or the cluster.
    ChartInput,
    /// A deployed release fails to render, or a chart has a syntax error.
    Render,
    /// Some keys in a rendered template depend on an input that Covenant lacks. They are marked as unknown. Or the values of a
    /// release's Secrets could not be compared between renders.
    GuessedKeys,
    /// It depends on such an input which Secrets a rendered template makes or uses.
    GuessedSecrets,
}

impl ProblemKind {
    /// What a problem of this kind leaves unknown about the objects of a root.
    pub(super) const fn unknown(self, is_kustomized: bool, is_broken: bool) -> &'static [Unknown] {
        match self {
            Self::Chart => &[Unknown::Chart],
            Self::Remote => &[Unknown::Objects],
            Self::NotRendered => &[Unknown::Templates],
            Self::Dependency => &[Unknown::Dependency],
            Self::GuessedKeys | Self::ReplacedSettings => &[],
            Self::GuessedSecrets => &[Unknown::Secrets],
            Self::ChartInput => &[Unknown::File, Unknown::Fields],
            Self::Plugin => &[Unknown::Objects, Unknown::Fields],
            Self::Selection => &[Unknown::Objects, Unknown::Selection],
            Self::Patch | Self::UnfilledPatch => &[Unknown::Fields],
            Self::MayFail => &[Unknown::Success],
            Self::Replacements => &[Unknown::Names],
            Self::ReplacedNamespaces => &[Unknown::Namespaces],
            Self::Encrypted | Self::Template | Self::ScriptVariable | Self::Syntax if is_broken => {
                &[Unknown::File, Unknown::Names]
            }
            // In a kustomization, the file may be a patch.
            Self::Encrypted if is_kustomized => &[Unknown::File, Unknown::Fields],
            Self::Encrypted | Self::Template | Self::ScriptVariable | Self::Syntax | Self::Render => {
                &[Unknown::File]
            }
            Self::Missing
            | Self::Cycle
            | Self::Outside
            | Self::Limit
            | Self::FileLimit
            | Self::TotalSize
            | Self::Invalid => {
                if is_broken {
                    &[Unknown::Names]
                } else {
                    &[Unknown::File]
                }
            }
        }
    }

    /// Whether the step is valid, but Covenant cannot run it. The build may then lack objects that the real tools produce.
    pub(super) fn is_unsupported(self) -> bool {
        matches!(self, Self::Remote | Self::Chart | Self::Plugin | Self::Selection | Self::Encrypted)
            || self.is_of_replacements()
            || self.is_of_chart()
    }

    pub(crate) const fn is_limit(self) -> bool {
        matches!(self, Self::Limit | Self::FileLimit | Self::TotalSize)
    }

    pub(crate) const fn is_of_replacements(self) -> bool {
        matches!(self, Self::Replacements | Self::ReplacedNamespaces | Self::ReplacedSettings)
    }

    /// Whether a chart of the repository is not fully rendered.
    pub(crate) const fn is_of_chart(self) -> bool {
        matches!(
            self,
            Self::NotRendered
                | Self::Dependency
                | Self::ChartInput
                | Self::Render
                | Self::GuessedKeys
                | Self::GuessedSecrets
        )
    }

    /// Whether kustomize fails on this too, wherever it runs.
    pub(crate) const fn fails_everywhere(self) -> bool {
        matches!(self, Self::Missing | Self::Cycle | Self::Invalid)
    }

    /// Whether a kustomization with this problem counts as broken.
    pub(super) fn is_fatal(self) -> bool {
        !self.is_unsupported() && !self.is_of_patch() && self != Self::MayFail
    }

    pub(crate) const fn is_of_patch(self) -> bool {
        matches!(self, Self::Patch | Self::UnfilledPatch)
    }
}

/// A build step that failed or was skipped, with its location.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Problem {
    /// Why the step failed or was skipped.
    pub kind: ProblemKind,
    /// The file and line that cause the problem.
    pub place: Place,
    /// The description of the problem, and its remedy.
    pub message: Message,
}

impl Problem {
    pub(super) fn at(kind: ProblemKind, node: &Node, message: Message) -> Self {
        Self { kind, place: Place::of(node), message }
    }

    /// Changes the kind, unless the problem is a limit, which must fail the run wherever it occurs.
    pub(super) fn into_kind(self, kind: ProblemKind) -> Self {
        if self.kind.is_limit() { self } else { Self { kind, ..self } }
    }

    /// A limit fails the run. For a file that nothing deploys, it only means that the file cannot be read.
    pub(super) fn of_unused_file(self) -> Self {
        if matches!(self.kind, ProblemKind::Limit | ProblemKind::FileLimit) {
            Self { kind: ProblemKind::Syntax, ..self }
        } else {
            self
        }
    }

    /// Identifies the problem across Git revisions, in which its line may move.
    pub(crate) fn cause(&self) -> (ProblemKind, &str, &str) {
        (self.kind, &self.place.file, &self.message.summary)
    }
}

/// Gives the kind `to` to those of `problems` that are of the kind `from`.
pub(super) fn reclassify(problems: &mut BTreeSet<Problem>, from: ProblemKind, to: ProblemKind) {
    let change =
        |problem: Problem| if problem.kind == from { Problem { kind: to, ..problem } } else { problem };
    *problems = std::mem::take(problems).into_iter().map(change).collect();
}

/// Builds a message whose summary is formatted at run time.
pub(super) fn message(summary: String, remedy: &'static str) -> Message {
    Message { summary: summary.into(), remedy: remedy.into() }
}

pub(super) const LINK_OUTSIDE: Message =
    Message::new("the link leads out of the repository and is not followed", "");
pub(super) const BROKEN_LINK: Message =
    Message::new("the target of the link does not exist", "fix or remove the link");
pub(super) const PATH_OUTSIDE: Message =
    Message::new("the path leads out of the repository and is not read", "");
pub(super) const PATH_MISSING: Message =
    Message::new("the file or folder on this line does not exist", "fix the path, or remove the entry");
pub(super) const NOT_CHECKED_OUT: Message = Message::new(
    "the path on this line is not checked out",
    "get it with git sparse-checkout add, or with git submodule update --init",
);
