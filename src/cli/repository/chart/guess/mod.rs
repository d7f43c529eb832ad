//! Finds out what in a render rests on a *guess*: an input that the deployer has and Covenant lacks.
//!
//! Rendering again with other inputs would be slow, and could not try them all. Instead, the templates are read, and each
//! guess is followed to the actions and lines that it can change. A guess that reaches no Secret changes no result.
//!
//! | Module | Job |
//! |---|---|
//! | `syntax` | splits a template into text and actions |
//! | `inputs` | recognizes the words that read a guess |
//! | `flow` | follows guesses through variables, blocks and named templates |
//! | `fields` | marks the keys that they reach as unknown |

mod fields;
mod flow;
mod inputs;
pub(crate) mod syntax;

use std::cell::LazyCell;
use std::collections::{BTreeMap, HashMap};

use self::fields::Fields;
use self::flow::{IN_VALUES, Tracer};
pub(crate) use self::inputs::{Guess, Inputs};
use self::syntax::Token;
use super::model::Chart;
use crate::cli::helm::Cause;
use crate::cli::input::yaml::Node;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::problem::{Problem, ProblemKind, message};
use crate::scan::unknown::UNLISTED_KEYS;

/// The guess that may have made a render fail. `place` is the file and line that Helm names.
pub(crate) fn behind_failure(
    loader: &Loader<'_>,
    chart: &Chart,
    inputs: &Inputs<'_>,
    cause: Cause,
    place: Option<(&str, u32)>,
) -> Option<Guess> {
    match cause {
        Cause::KubeVersion if inputs.release.kube_version.is_none() => return Some(Guess::Capability),
        Cause::MissingTemplate if !inputs.absent.is_empty() => return Some(Guess::Dependency),
        Cause::TemplateSyntax | Cause::KubeVersion | Cause::MissingTemplate => return None,
        _ => {}
    }

    let (file, line) = place?;
    if chart.archives().any(|archive| archive == file) {
        return Some(Guess::Archive);
    }

    let sources = Sources::read(loader, chart, inputs.values);
    let templates = sources.parse();
    let mut owners = chart.enabled_charts(inputs.values);
    owners.retain(|(owner, _)| owner.files.values().any(|own| own == file));

    owners.iter().find_map(|(owner, scope)| {
        let mut tracer = Tracer::new(inputs, &templates, &owner.folder, scope);
        tracer.of_undefined = chart.archives().next().map(|_| Guess::Archive);
        let trace = tracer.trace(file, 0);

        // For invalid YAML, Helm knows no line of the template.
        let mut actions = trace.actions.iter();
        let failed =
            actions.find(|(lines, _)| cause == Cause::InvalidYaml || lines.contains(&(line as usize)));
        failed.map(|(_, guess)| *guess)
    })
}

/// Marks the keys that a guess can change in `objects`, which are grouped by their template. Returns a problem for each
/// template in which a guess reaches a Secret. Adds the Secrets that nothing is going to fill to `stay_empty`.
pub(crate) fn mark_unknown(
    loader: &Loader<'_>,
    chart: &Chart,
    inputs: &Inputs<'_>,
    objects: &mut BTreeMap<String, Vec<Node>>,
    stay_empty: &mut Vec<Node>,
) -> Vec<Problem> {
    let mut problems = mark_packaged_secrets(loader, chart, inputs, objects);
    let sources = LazyCell::new(|| Sources::read(loader, chart, inputs.values));
    if !inputs.may_matter_to(*chart.asks_cluster.get_or_init(|| sources.asks_cluster())) {
        return problems;
    }

    let templates = sources.parse();
    for (chart, scope) in chart.enabled_charts(inputs.values) {
        let mut tracer = Tracer::new(inputs, &templates, &chart.folder, &scope);
        for file in chart.templates() {
            let rendered = objects.get_mut(file).map_or_default(Vec::as_mut_slice);
            if tracer.trace(file, 0).first_guess().is_none() {
                // The deployer renders the same. So a Secret stays empty if only `lookup` would fill it.
                for secret in rendered.iter().filter(|object| is_empty_secret(object)) {
                    let inputs = Inputs { empty_secret: Some(secret.clone()), ..inputs.clone() };
                    let mut tracer = Tracer::new(&inputs, &templates, &chart.folder, &scope);
                    if Fields::of(&tracer.trace_with_calls(file)).guess_fills_secret() {
                        stay_empty.push(secret.clone());
                    }
                }
                continue;
            }

            let with_calls = tracer.trace_with_calls(file);
            let fields = Fields::of(&with_calls);
            let mut about_keys = None;
            for object in &mut *rendered {
                about_keys = about_keys.or(fields.mark_made_keys(object));
                if let Some((marked, guess)) = fields.mark_used_keys(object) {
                    about_keys = about_keys.or(Some(guess));
                    if loader.charts.are_rendered_for_scan() {
                        *object = marked;
                    }
                }
            }

            let (kind, what, guess) = match (fields.guess_about_names(rendered), about_keys) {
                (Some(guess), _) => (ProblemKind::GuessedSecrets, "Secrets", guess),
                (None, Some(guess)) => (ProblemKind::GuessedKeys, "keys", guess),
                (None, None) => continue,
            };
            let summary = format!("some {what} of this template depend on {}", guess.describe());
            problems.push(loader.paths.problem(kind, file, message(summary, "")));
        }
    }
    problems
}

/// Adds [`UNLISTED_KEYS`] to the Secrets of packaged dependencies if the deployer's `lookup` works. Their templates are not
/// read, so they may use it to add any key.
fn mark_packaged_secrets(
    loader: &Loader<'_>,
    chart: &Chart,
    inputs: &Inputs<'_>,
    objects: &mut BTreeMap<String, Vec<Node>>,
) -> Vec<Problem> {
    if !inputs.release.can_look_up || inputs.release.variant.is_some() {
        return Vec::new();
    }

    let mut problems = Vec::new();
    for archive in chart.archives() {
        let secrets = objects.get_mut(archive).into_iter().flatten();
        for secret in secrets.filter(|it| it.text_at(&["kind"]) == "Secret" && !is_empty_secret(it)) {
            *secret = secret.with_field(&["stringData", UNLISTED_KEYS], secret.with_text(""));
            let summary = format!("some keys of this chart may depend on {}", Guess::Lookup.describe());
            problems.push(loader.paths.problem(ProblemKind::GuessedKeys, archive, message(summary, "")));
        }
    }
    problems
}

fn is_empty_secret(object: &Node) -> bool {
    let is_empty = |map| object.entries_at(&[map]).is_empty();
    object.text_at(&["kind"]) == "Secret" && is_empty("data") && is_empty("stringData")
}

/// The text of each template file of a chart and its subcharts.
struct Sources<'a>(BTreeMap<&'a str, String>);

impl<'a> Sources<'a> {
    fn read(loader: &Loader<'_>, chart: &'a Chart, values: &Node) -> Self {
        let files = chart.with_subcharts().into_iter().flat_map(|chart| &chart.files);
        let files = files.filter(|(path, _)| path.starts_with("templates/"));
        let mut texts: BTreeMap<_, _> =
            files.map(|(_, file)| (file.as_str(), loader.text(file).unwrap_or_default())).collect();
        add_templates_in(values, texts.entry(IN_VALUES).or_default());
        Self(texts)
    }

    fn asks_cluster(&self) -> bool {
        let mentions =
            |word: &str| self.0.iter().any(|(file, text)| *file != IN_VALUES && text.contains(word));
        mentions("APIVersions") || mentions("lookup")
    }

    fn parse(&self) -> HashMap<&str, Vec<Token<'_>>> {
        let mut templates = HashMap::new();
        for (file, text) in &self.0 {
            let parsed = syntax::parse(text);
            templates.extend(parsed.definitions);
            templates.insert(*file, parsed.body);
        }
        templates
    }
}

fn add_templates_in(values: &Node, text: &mut String) {
    text.extend(values.text().filter(|value| value.contains("{{")));
    for child in values.children() {
        add_templates_in(child, text);
    }
}
