//! A temporary Git repository. Each feature's module adds the methods that only its tests need.

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use harness::environment::Command;
use harness::program::{self, Run};

use crate::check::harness::{Folder, run};
use crate::manifests::{deployment, external};

/// Environment variables that keep the developer's Git configuration out of the tests.
pub(crate) const GIT_ENVIRONMENT: [(&str, &str); 6] = [
    ("GIT_CONFIG_GLOBAL", "/dev/null"),
    ("GIT_CONFIG_NOSYSTEM", "1"),
    ("GIT_AUTHOR_NAME", "test"),
    ("GIT_AUTHOR_EMAIL", "test@example.com"),
    ("GIT_COMMITTER_NAME", "test"),
    ("GIT_COMMITTER_EMAIL", "test@example.com"),
];

/// The work tree of one test. It is named `repository`, and the test may put what lies outside it into `..`.
pub(crate) struct Repository {
    parent: Folder,
}

impl Repository {
    pub(crate) fn new(name: &str) -> Self {
        let repository = Self::without_git(name);
        repository.git(&["init", "-q"]);
        repository
    }

    /// Creates the empty work tree, but does not run `git init`.
    pub(crate) fn without_git(name: &str) -> Self {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        let parent = Folder::new(&format!("{name}-{}", NEXT.fetch_add(1, Ordering::Relaxed)));
        let repository = Self { parent };
        std::fs::create_dir(repository.path("")).unwrap();
        repository
    }

    /// Creates a repository with a kustomize base and the given overlays. The base has a Deployment that reads the key
    /// `token` of Secret `mail`. Each overlay adds an ExternalSecret that creates this Secret.
    pub(crate) fn with_overlays(name: &str, overlays: &[&str]) -> Self {
        let repository = Self::new(name);
        repository.kustomization("base", "", &[("web.yaml", &deployment("web", "mail", "token"))]);
        for overlay in overlays {
            repository.overlay(overlay, "", &[("mail.yaml", &external("mail", "token"))]);
        }
        repository
    }

    pub(crate) fn path(&self, path: &str) -> PathBuf {
        self.parent.path.join("repository").join(path)
    }

    /// The path of `name` next to the work tree.
    pub(crate) fn sibling(&self, name: &str) -> PathBuf {
        self.parent.path.join(name)
    }

    pub(crate) fn file(&self, path: &str, content: &str) -> &Self {
        self.parent.file(&format!("repository/{path}"), content);
        self
    }

    /// Writes `files` into `folder`, with a `kustomization.yaml` that lists them as resources and ends with the text `more`.
    pub(crate) fn kustomization(&self, folder: &str, more: &str, files: &[(&str, &str)]) -> &Self {
        let mut text = "resources:\n".to_owned();
        for (name, content) in files {
            self.file(&format!("{folder}/{name}"), content);
            text = text + "- " + name + "\n";
        }
        self.file(&format!("{folder}/kustomization.yaml"), &(text + more))
    }

    pub(crate) fn overlay(&self, folder: &str, more: &str, files: &[(&str, &str)]) -> &Self {
        self.kustomization(folder, &format!("- ../base\n{more}"), files)
    }

    pub(crate) fn git(&self, arguments: &[&str]) -> String {
        let mut git = Command::new("git");
        let run = program::run(git.args(arguments).current_dir(self.path("")).envs(GIT_ENVIRONMENT), "");
        assert_eq!(run.code, 0, "{arguments:?}: {}", run.err);
        run.out
    }

    pub(crate) fn commit(&self) -> &Self {
        self.git(&["add", "."]);
        self.git(&["commit", "-qm", "change"]);
        self
    }

    /// Runs `covenant`, which must print no canary.
    pub(crate) fn run(&self, arguments: &[&str]) -> Run {
        let run = run(arguments, &self.path(""), "");
        run.assert_stdout_lacks("CANARY");
        assert!(!run.err.contains("CANARY"), "{}{}", run.out, run.err);
        run
    }
}
