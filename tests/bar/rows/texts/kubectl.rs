//! Checks what kubectl prints for refused Covenant objects. The output must match a snapshot file, contain the errors that
//! the library's rules find, and have the same format as for built-in kinds.
//!
//! `COVENANT_REMAKE_TEXTS=1 cargo bar quick kubectl-output` regenerates the snapshots. `tests/assets/kubectl/texts.txt` is for the
//! newest Kubernetes. An older version gets its own `texts-1.<minor>.txt` only if its output differs.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Mutex;

use covenant::api::Kind;
use covenant::controlplane::binaries::SUPPORTED;
use covenant::controlplane::{Output, Version};
use harness::rest::Cause;
use serde_json::{Value, json};

use super::built_in::{self, Forms, Printed};
use crate::cluster::{Cluster, collection_of, on_cluster};
use crate::faulty::{self, Faulty};
use crate::rig::Rig;
use crate::row::Outcome;

const REMAKE: &str = "COVENANT_REMAKE_TEXTS";

/// The kubectl command that submits an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    Apply,
    Create,
    ServerSide,
    /// `kubectl apply` of a file that contains the object twice, under different names.
    Two,
}

pub(super) const FORMS: [Form; 4] = [Form::Apply, Form::Create, Form::ServerSide, Form::Two];

impl Form {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Apply => "apply",
            Self::Create => "create",
            Self::ServerSide => "apply --server-side",
            Self::Two => "apply, two in one file",
        }
    }

    /// Submits `object` with this kubectl command, as a server-side dry run. [`Form::Two`] also submits a copy of `object`,
    /// named `second`.
    pub(super) fn run(self, cluster: &Cluster, object: &Value, second: &str) -> Output {
        let (mut arguments, mut input) = (vec!["apply"], object.to_string());
        match self {
            Self::Apply => (),
            Self::Create => arguments = vec!["create"],
            Self::ServerSide => arguments.push("--server-side"),
            Self::Two => {
                let mut other = object.clone();
                other["metadata"]["name"] = json!(second);
                let _ = write!(input, "\n{other}");
            }
        }
        arguments.extend(["--dry-run=server", "-f", "-"]);
        cluster.covenant.cluster.kubectl_with_input(&arguments, &input)
    }
}

/// The output of each kubectl command for one invalid object.
struct Texts {
    faulty: Faulty,
    second: String,
    printed: Vec<(Form, Output)>,
    /// The causes in the API server's response, as (reason, (field, message)).
    causes: Vec<(String, Cause)>,
    /// The API server's errors for a renamed copy of the object. They can differ from `causes`, because some errors depend
    /// on the name.
    of_second: Vec<Cause>,
    by_webhook: bool,
}

impl Texts {
    fn of(cluster: &Cluster, faulty: Faulty) -> Self {
        let name = faulty.object["metadata"]["name"].as_str().unwrap_or_default();
        let second = format!("{name}second");
        let printed = FORMS.map(|form| (form, form.run(cluster, &faulty.object, &second))).to_vec();
        let path = format!("{}?dryRun=All", collection_of(&faulty.object));
        let answer = cluster.block_on(cluster.rest.post(&path, &faulty.object));
        let of_second = cluster.block_on(cluster.rest.post(&path, &faulty.named(&second)));
        let of_second = if of_second.code == 422 { of_second.causes("the second") } else { Vec::new() };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let causes = answer.body["details"]["causes"].as_array().into_iter().flatten();
        let causes = causes
            .map(|cause| (text(&cause["reason"]), (text(&cause["field"]), text(&cause["message"]))))
            .collect();
        let by_webhook =
            answer.body["message"].as_str().is_some_and(|text| text.starts_with("admission webhook"));
        Self { faulty, second, printed, causes, of_second, by_webhook }
    }

    fn on_file(&self) -> String {
        let mut text = String::new();
        for (form, output) in &self.printed {
            // Sort schema errors for the snapshot, because the API server returns them in random order. The webhook's order
            // is stable.
            let printed = if self.by_webhook { output.stderr.clone() } else { self.ordered(&output.stderr) };
            let _ = write!(text, "=== {} | {}\n{}{printed}", self.faulty.what, form.word(), output.stdout);
        }
        text
    }

    /// Sorts each object's errors in kubectl's output.
    fn ordered(&self, text: &str) -> String {
        let mut lines: Vec<String> = text.lines().map(|line| self.list_in_order(line)).collect();
        // Validation errors are printed as `* ` bullets. Server-side apply prints its own errors as indented field paths.
        let is_error = |line: &String| line.starts_with("* ") || line.starts_with("  .");
        for error_lines in lines.chunk_by_mut(|one, two| is_error(one) && is_error(two)) {
            error_lines.sort();
        }
        lines.into_iter().fold(String::new(), |all, line| all + &line + "\n")
    }

    /// Sorts the errors in a line that ends in `is invalid: [a, b]`. Returns other lines unchanged.
    fn list_in_order(&self, line: &str) -> String {
        let Some((start, list)) = line.split_once(" is invalid: [") else { return line.to_owned() };
        for causes in [&self.pairs(), &self.of_second] {
            let mut causes: Vec<String> =
                causes.iter().map(|(field, message)| format!("{field}: {message}")).collect();
            causes.sort();
            let whole = causes.join(", ") + "]";
            if whole.len() == list.len() && causes.iter().all(|cause| list.contains(cause)) {
                return format!("{start} is invalid: [{whole}");
            }
        }
        line.to_owned()
    }

    fn pairs(&self) -> Vec<Cause> {
        self.causes.iter().map(|(_, cause)| cause.clone()).collect()
    }

    /// Checks that kubectl's output has the same format as for built-in kinds, and that no expected error is missing.
    /// Returns one message per problem.
    fn wrong(&self, forms: &Forms, heads: &Heads) -> Vec<String> {
        let mut wrong = Vec::new();
        let pairs = self.pairs();
        let name = self.faulty.object["metadata"]["name"].as_str().unwrap_or_default();
        for (form, output) in &self.printed {
            if output.is_success() {
                wrong.push(format!("{}: it passes", form.word()));
            }
            // Skip parse errors and unknown fields. The API server rejects those before admission, the same way for every
            // kind.
            if ["failed to create typed patch object", "strict decoding error"]
                .iter()
                .any(|text| output.stderr.contains(text))
            {
                continue;
            }
            // `Form::Two` applies two objects: the original and a renamed copy. If the copy is valid, only one object fails.
            // The output must then look like that of a single-object apply (`Form::Apply`).
            let form = if *form == Form::Two && self.of_second.is_empty() { Form::Apply } else { *form };
            let text = without_prefix(&output.stderr);
            let printed = Printed {
                kind: self.faulty.kind.as_str(),
                group: self.faulty.kind.group(),
                names: &[name, &self.second],
                causes: &[&pairs[..], &self.of_second[..]].concat(),
                text: &text,
            };
            if pairs.is_empty() || printed.form() != forms.of(form, pairs.len() > 1) {
                wrong.push(format!("{}: not the form of a built-in kind: {:?}", form.word(), printed.form()));
            }
        }
        wrong.extend(self.causes.iter().filter_map(|(reason, (_, message))| heads.differs(reason, message)));
        wrong.extend(self.missing_violations());
        wrong
    }

    /// Returns the errors that Covenant's library finds in the object but the API server did not report.
    ///
    /// Returns nothing if the API server's list may be incomplete. That happens when the CRD refuses a SecretContract before
    /// the webhook sees it, or when a schema error stops validation early.
    fn missing_violations(&self) -> Vec<String> {
        let reported: BTreeSet<String> =
            self.causes.iter().map(|(_, (field, message))| format!("{field}: {message}")).collect();
        let is_whole = self.by_webhook || self.faulty.kind != Kind::SecretContract;
        if !is_whole || reported.iter().any(|line| line.contains("some validation rules were not checked")) {
            return Vec::new();
        }
        if !self.by_webhook {
            // The CRDs' error messages differ from the library's, so compare only the field paths.
            let fields: BTreeSet<&str> = self.causes.iter().map(|(_, (field, _))| field.as_str()).collect();
            let findings = self.faulty.findings();
            let missing = findings.errors().map(|finding| finding.field.to_string());
            return missing.filter(|field| !fields.contains(field.as_str())).collect();
        }
        self.faulty.lines().into_iter().filter(|line| !reported.contains(line)).collect()
    }
}

/// How error messages start for built-in kinds, keyed by the error's reason. For example, `FieldValueInvalid` maps to
/// `Invalid value`.
struct Heads(std::collections::BTreeMap<String, String>);

impl Heads {
    fn differs(&self, reason: &str, message: &str) -> Option<String> {
        let expected = self.0.get(reason)?;
        let found = built_in::head(message);
        (found != expected).then(|| format!("{reason} begins with {found:?} and not with {expected:?}"))
    }
}

/// Removes warnings and the prefix "admission webhook … denied the request" from kubectl's output. kubectl shows that prefix
/// when several objects fail.
fn without_prefix(text: &str) -> String {
    let mut text = text.to_owned();
    for name in ["contract.secrets.codepop.tech", "claim.database.ayatori.ddupan.top"] {
        text = text.replace(&format!("admission webhook \"{name}\" denied the request: "), "");
    }
    // Drop the warnings, because only errors are compared.
    text.lines()
        .filter(|line| !line.starts_with("Warning: "))
        .fold(String::new(), |all, line| all + line + "\n")
}

fn files(version: Version) -> [PathBuf; 2] {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/assets/kubectl");
    [folder.join("texts.txt"), folder.join(format!("texts-1.{}.txt", version.minor))]
}

pub(super) fn check(_: &Rig) -> Outcome {
    on_cluster(|cluster| {
        let texts = print_all(cluster);
        let all: String = texts.iter().map(Texts::on_file).collect();
        let version = cluster.covenant.cluster.version();
        let [common, own] = files(version);
        if std::env::var_os(REMAKE).is_some() {
            remake(version, &common, &own, &all);
        }
        let file = if own.exists() { own } else { common };
        let on_file = std::fs::read_to_string(&file).unwrap_or_default();
        let (forms, heads) = (Forms::look(cluster), Heads(built_in::heads(cluster)));
        let mut wrong: Vec<String> = texts
            .iter()
            .flat_map(|text| {
                text.wrong(&forms, &heads).into_iter().map(|why| format!("{}: {why}", text.faulty.what))
            })
            .collect();
        wrong.extend(first_difference(&on_file, &all));
        let whole = texts.iter().filter(|text| text.by_webhook).count();
        let figure = format!(
            "{} objects x {} forms as on file, {whole} refused by the webhook; {} kinds of fault compared with built-in ones; wrong: {:?}",
            texts.len(),
            FORMS.len(),
            heads.0.len(),
            wrong.iter().take(8).collect::<Vec<_>>()
        );
        Outcome::of(wrong.is_empty() && texts.len() >= 40 && heads.0.len() >= 7, figure)
    })
}

/// Collects kubectl's output for each invalid object of [`faulty::selection`], using two threads.
fn print_all(cluster: &'static Cluster) -> Vec<Texts> {
    let waiting = Mutex::new(faulty::selection().into_iter().enumerate());
    let printed = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                loop {
                    let next = waiting.lock().unwrap().next();
                    let Some((place, faulty)) = next else { return };
                    let texts = Texts::of(cluster, faulty);
                    printed.lock().unwrap().push((place, texts));
                }
            });
        }
    });
    let mut printed = printed.into_inner().unwrap();
    printed.sort_by_key(|(place, _)| *place);
    printed.into_iter().map(|(_, texts)| texts).collect()
}

fn remake(version: Version, common: &PathBuf, own: &PathBuf, all: &str) {
    std::fs::create_dir_all(common.parent().unwrap()).unwrap();
    if SUPPORTED.last() == Some(&version) {
        std::fs::write(common, all).unwrap();
    } else if std::fs::read_to_string(common).unwrap_or_default() == all {
        let _ = std::fs::remove_file(own);
    } else {
        std::fs::write(own, all).unwrap();
    }
}

fn first_difference(on_file: &str, printed: &str) -> Option<String> {
    if on_file == printed {
        return None;
    }
    let (mut ours, mut theirs) = (printed.lines(), on_file.lines());
    let mut section = "";
    loop {
        match (ours.next(), theirs.next()) {
            (Some(one), Some(two)) if one == two => {
                if one.starts_with("=== ") {
                    section = one;
                }
            }
            (one, two) => {
                return Some(format!(
                    "{section}: printed {one:?}, on file {two:?}; see {REMAKE} in tests/bar/rows/texts/kubectl.rs"
                ));
            }
        }
    }
}
