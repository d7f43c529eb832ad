//! Classifies a *plain* file: a YAML or JSON file that no kustomization lists.

use super::loader::Loader;
use super::problem::{Problem, ProblemKind};
use super::resource::Resource;
use super::segments::{ancestors, file_name, parent};

pub(crate) enum Plain {
    /// A manifest, or an encrypted file that may be one.
    Manifest { objects: Vec<Resource>, problems: Vec<Problem> },
    /// A Helm template. Holds the folder of its chart.
    ChartTemplate(String),
    /// A file that cannot be read as text, so it is unknown whether it is a manifest.
    Unreadable(Vec<Problem>),
    /// A file that is not a Kubernetes manifest, such as another tool's configuration.
    Other,
}

/// The top-level fields by which a document is recognized as a Kubernetes object.
const OBJECT_FIELDS: [&str; 3] = ["apiVersion", "kind", "metadata"];

/// Like [`read`], but for a file that nothing includes. Errors in such a file count only if it is meant as a manifest. Test
/// data and the files of other tools can have an `apiVersion` or a `kind` too.
pub(crate) fn read_loose(loader: &mut Loader<'_>, file: &str) -> Plain {
    let plain = read(loader, file);
    let Plain::Manifest { objects, problems } = &plain else { return plain };
    let is_unread = |problem: &Problem| matches!(problem.kind, ProblemKind::Syntax | ProblemKind::FileLimit);
    if !objects.is_empty() || !problems.iter().all(is_unread) {
        return plain;
    }

    if is_meant_as_manifest(&loader.text_or_head(file)) {
        plain
    } else {
        Plain::Unreadable(problems.iter().cloned().map(Problem::of_unused_file).collect())
    }
}

pub(crate) fn read(loader: &mut Loader<'_>, file: &str) -> Plain {
    if let Some(chart) = chart_of(loader, file)
        && loader.text_or_head(file).contains("{{")
    {
        return Plain::ChartTemplate(chart.to_owned());
    }

    let Some(parsed) = loader.parse_found(file) else { return Plain::Other };
    let (mut objects, problems) = parsed.objects();
    if !parsed.is_manifest && !problems.iter().any(|problem| problem.kind != ProblemKind::Syntax) {
        return if problems.is_empty() { Plain::Other } else { Plain::Unreadable(problems) };
    }

    // Treat a document as an object if it has two of these three fields. One is not enough: Chart.yaml has apiVersion, and a
    // values file may have kind. Requiring all three would hide a misspelled field, which the caller should report.
    let is_field_of_object = |key: &str| OBJECT_FIELDS.iter().any(|field| field.eq_ignore_ascii_case(key));
    objects
        .retain(|object| object.node.entries().iter().filter(|(key, _)| is_field_of_object(key)).count() > 1);
    if objects.is_empty() && problems.is_empty() {
        Plain::Other
    } else {
        Plain::Manifest { objects, problems }
    }
}

/// Whether a file has only Secrets, and a name such as `secret.example.yaml`.
pub(crate) fn is_sample(file: &str, objects: &[Resource]) -> bool {
    let name = file_name(file).to_lowercase();
    let last_word = |separators: &[char]| name.rsplit(separators).nth(1).unwrap_or_default();
    // `email-template.yaml` is no sample.
    (["example", "sample"].contains(&last_word(&['.', '-', '_']))
        || ["template", "tmpl", "dist"].contains(&last_word(&['.'])))
        && !objects.is_empty()
        && objects.iter().all(|object| object.kind() == "Secret")
}

/// Whether `text`, which need not be valid, has two of the fields of an object at its top level.
fn is_meant_as_manifest(text: &str) -> bool {
    let is_content = |line: &&str| !matches!(line.trim(), "" | "---") && !line.trim().starts_with('#');
    let lines: Vec<_> = text.split(['\n', '\r']).filter(is_content).collect();
    let first = lines.first().copied().unwrap_or_default();
    let outermost = match first.trim_start().trim_start_matches("--- ").chars().next() {
        Some('[' | '-') => return false,
        Some('{') => outermost_map(text),
        _ => {
            let indentation = |line: &str| line.len() - line.trim_start_matches(' ').len();
            let top_level = lines.iter().filter(|line| indentation(line) <= indentation(first));
            top_level.copied().collect::<Vec<_>>().join("\n")
        }
    };

    let words: Vec<_> = outermost.split(|letter: char| !letter.is_alphanumeric()).collect();
    OBJECT_FIELDS.iter().filter(|field| words.contains(field)).count() > 1
}

/// The text of a JSON object without its nested objects and arrays.
fn outermost_map(text: &str) -> String {
    let mut outermost = String::new();
    let mut depth = 0_usize;
    for letter in text.chars() {
        match letter {
            '{' | '[' => depth += 1,
            '}' | ']' => depth = depth.saturating_sub(1),
            _ if depth <= 1 => outermost.push(letter),
            _ => {}
        }
    }
    outermost
}

/// If `file` is in the `templates` folder of a Helm chart, returns the chart's folder.
pub(crate) fn chart_of<'a>(loader: &mut Loader<'_>, file: &'a str) -> Option<&'a str> {
    let mut charts = ancestors(file).filter(|folder| file_name(folder) == "templates").filter_map(parent);
    charts.find(|chart| loader.paths.resolve(chart, "Chart.yaml").is_ok())
}
