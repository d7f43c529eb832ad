//! Helpers that run the `covenant` binary, and sample manifests that several tests share.

use std::path::{Path, PathBuf};

use harness::environment::Command;
use harness::program::{self, Run};
use serde_json::Value;
use tempfile::TempDir;

pub(crate) fn run(arguments: &[&str], folder: &Path, input: &str) -> Run {
    let mut command = Command::new(env!("CARGO_BIN_EXE_covenant"));
    command
        .args(arguments)
        .current_dir(folder)
        .env_remove("COVENANT_EXTERNAL_SECRET_API_VERSION")
        .env_remove("COVENANT_CREDENTIAL_PATH");
    program::run(&mut command, input)
}

/// A temporary folder for one test. Dropping it deletes the folder.
pub(crate) struct Folder {
    pub(crate) path: PathBuf,
    _temporary: TempDir,
}

impl Folder {
    pub(crate) fn new(name: &str) -> Self {
        let temporary = TempDir::with_prefix_in(format!("{name}-"), env!("CARGO_TARGET_TMPDIR")).unwrap();
        Self { path: temporary.path().to_owned(), _temporary: temporary }
    }

    pub(crate) fn file(&self, name: &str, content: impl AsRef<[u8]>) -> &Self {
        let path = self.path.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
        self
    }

    pub(crate) fn check(&self, arguments: &[&str]) -> Run {
        run(&[&["check"], arguments].concat(), &self.path, "")
    }
}

pub(crate) fn check_input(arguments: &[&str], input: &str) -> Run {
    run(&[&["check"], arguments].concat(), Path::new("."), input)
}

pub(crate) const SEVEN: &str = r#"# Five faults that the schema cannot see, and two that it can.
apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata:
  name: web
  namespace: shop
spec:
  secretRef:
    name: web
  requiredKeys:
  - name: a
    envName: 9BAD
  - name: b
    envName: TWICE
  - name: c
    envName: TWICE
    minLength: 9
    maxLength: 3
  - name: d
    pattern: "(a"
  - name: e
    format: XML
    minLength: "seven"
  policy:
    requireExternalSecretReady: true
"#;

pub(crate) const GOOD: &str = "apiVersion: secrets.codepop.tech/v1alpha1
kind: SecretContract
metadata: {name: good}
spec: {secretRef: {name: web}, requiredKeys: [{name: token}]}
";

pub(crate) fn contract(name: &str, spec: &str) -> String {
    format!(
        "apiVersion: secrets.codepop.tech/v1alpha1\nkind: SecretContract\nmetadata: {{name: {name}}}\nspec: {spec}\n"
    )
}

pub(crate) fn fields(entry: &Value) -> Vec<&str> {
    entry["findings"].as_array().unwrap().iter().map(|finding| finding["field"].as_str().unwrap()).collect()
}

pub(crate) const SECRET: &str = "apiVersion: v1
kind: Secret
metadata: {name: web}
stringData: {token: CANARY-3f1, url: CANARY-9a2}
";
