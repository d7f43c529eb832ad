//! Reads and parses each file once.

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use super::paths::Paths;
use super::problem::message;
use super::resource::Resource;
use super::{Problem, ProblemKind};
use crate::api::Message;
use crate::cli::input::object::{self, Part, Place};
use crate::cli::input::source::{self, MAX_BYTES};
use crate::cli::input::yaml::{self, Node, Tree, Unreadable};

/// How a file begins that git-crypt has encrypted.
const GIT_CRYPT: &[u8] = b"\0GITCRYPT";
const ENCRYPTED: Message = Message::new("is encrypted by git-crypt", "run git-crypt unlock to include it");

/// The content of a file.
#[derive(Default)]
pub struct Parsed {
    pub documents: Vec<Tree>,
    /// Why the file or some of its documents cannot be read.
    pub problems: Vec<Problem>,
    /// Whether its text looks like a Kubernetes manifest.
    pub is_manifest: bool,
}

impl Parsed {
    /// Parses a text that is written in another file, such as an inline patch.
    pub fn inline(outer: &Node) -> Self {
        let mut parsed = Self::default();
        for (_, tree) in yaml::trees(outer.text().unwrap_or_default(), None) {
            match tree {
                Ok(tree) => {
                    parsed.documents.push(Tree { node: tree.node.embedded_in(outer), repeated: Vec::new() });
                }
                Err(Unreadable { line, problem }) => {
                    parsed.problems.push(Problem::at(
                        ProblemKind::Patch,
                        &Node::at(line).embedded_in(outer),
                        problem,
                    ));
                }
            }
        }
        parsed
    }

    /// Its maps, with lists taken apart, and what is wrong with the file.
    pub fn objects(&self) -> (Vec<Resource>, Vec<Problem>) {
        let (mut objects, mut problems) = (Vec::new(), self.problems.clone());
        for document in &self.documents {
            object::split(document.clone(), &mut |part| match part {
                Part::Object(tree) => objects.push(Resource::new(tree)),
                Part::Other => {}
                Part::Broken(line, message) => {
                    let place = Place { line, ..Place::of(&document.node) };
                    problems.push(Problem { kind: ProblemKind::Syntax, place, message });
                }
            });
        }
        (objects, problems)
    }
}

pub struct Loader<'a> {
    pub paths: Paths<'a>,
    parsed: HashMap<String, Rc<Parsed>>,
    /// The size of the files that are kept in memory.
    kept: usize,
}

impl<'a> Loader<'a> {
    pub fn new(paths: Paths<'a>) -> Self {
        Self { paths, parsed: HashMap::new(), kept: 0 }
    }

    fn problem(&self, kind: ProblemKind, file: &str, line: u32, message: Message) -> Problem {
        Problem { kind, place: self.paths.place(file, line), message }
    }

    pub fn bytes(&self, file: &str) -> Result<Vec<u8>, Problem> {
        match self.paths.files.read(file) {
            Ok(bytes) if bytes.starts_with(GIT_CRYPT) => {
                Err(self.problem(ProblemKind::Encrypted, file, 1, ENCRYPTED))
            }
            Ok(bytes) => Ok(bytes),
            Err(error) => Err(self.problem(ProblemKind::Syntax, file, 1, source::describe(&error))),
        }
    }

    pub fn text(&self, file: &str) -> Result<String, Problem> {
        let text = source::text(Ok(self.bytes(file)?));
        text.map_err(|error| self.problem(ProblemKind::Syntax, file, error.line, error.problem))
    }

    /// Counts a file against the limit for all files together.
    pub fn keep(&mut self, file: &str, bytes: usize) -> Result<(), Problem> {
        if self.kept.saturating_add(bytes) > MAX_BYTES {
            let summary = format!("all manifests together are larger than {} MiB", MAX_BYTES >> 20);
            return Err(self.problem(ProblemKind::Limit, file, 1, message(summary, "exclude some folders")));
        }
        self.kept += bytes;
        Ok(())
    }

    /// A file that a kustomization names.
    pub fn parse(&mut self, file: &str) -> Rc<Parsed> {
        self.parse_if(file, |_| true).unwrap_or_default()
    }

    /// A file that was found in a folder; `None` if it belongs to another tool.
    pub fn parse_found(&mut self, file: &str) -> Option<Rc<Parsed>> {
        self.parse_if(file, looks_like_manifest)
    }

    fn parse_if(&mut self, file: &str, is_wanted: fn(&str) -> bool) -> Option<Rc<Parsed>> {
        if let Some(parsed) = self.parsed.get(file) {
            return Some(Rc::clone(parsed));
        }
        let parsed = match self.text(file) {
            Ok(text) if !is_wanted(&text) => return None,
            Ok(text) => self.keep(file, text.len()).map(|()| self.documents(file, &text)),
            Err(problem) => Err(problem),
        };
        let parsed =
            Rc::new(parsed.unwrap_or_else(|problem| Parsed { problems: vec![problem], ..Parsed::default() }));
        self.parsed.insert(file.to_owned(), Rc::clone(&parsed));
        Some(parsed)
    }

    fn documents(&self, file: &str, text: &str) -> Parsed {
        let name: Arc<str> = self.paths.location.display(file).into();
        let mut parsed = Parsed { is_manifest: looks_like_manifest(text), ..Parsed::default() };
        for (document, tree) in yaml::trees(text, Some(Arc::clone(&name))) {
            match tree {
                Ok(tree) => parsed.documents.push(tree),
                Err(Unreadable { line, problem }) => {
                    let place = Place { file: Arc::clone(&name), document, line };
                    if problem == yaml::TEMPLATE || has_template_statement(text) {
                        // The documents that do parse may be in a branch that is never rendered.
                        let problem = Problem { kind: ProblemKind::Template, place, message: yaml::TEMPLATE };
                        return Parsed { documents: Vec::new(), problems: vec![problem], ..parsed };
                    }
                    parsed.problems.push(Problem { kind: ProblemKind::Syntax, place, message: problem });
                }
            }
        }
        parsed
    }
}

/// Whether `apiVersion` or `kind` is a key of a document or of an item of a list, even if the text does not parse.
fn looks_like_manifest(text: &str) -> bool {
    let is_type_field = |line: &str| {
        let line = line.trim_start_matches(['-', ' ', '\t', '"', '\'', '\u{a0}']);
        ["apiVersion", "kind"]
            .iter()
            .filter_map(|key| line.strip_prefix(key))
            .any(|rest| !rest.starts_with(char::is_alphanumeric))
    };
    // A document may be indented as a whole, or be written on one line.
    let indented = |line: &str| line.starts_with(' ');
    let is_flow = |line: &str| line.starts_with(['{', '[']) || line.starts_with("--- {");
    let mut is_first = true;
    for line in
        text.split(['\n', '\r']).filter(|line| !line.trim().is_empty() && !line.trim().starts_with('#'))
    {
        if is_flow(line) || is_first && indented(line) {
            return text.contains("apiVersion") && text.contains("kind");
        }
        if !indented(line) && is_type_field(line) {
            return true;
        }
        is_first = line.starts_with("---");
    }
    false
}

/// Whether a line begins with a statement of Go templates or Jinja, such as `{{- if`.
fn has_template_statement(text: &str) -> bool {
    text.lines().any(|line| ["{{", "{%"].iter().any(|mark| line.trim_start().starts_with(mark)))
}
