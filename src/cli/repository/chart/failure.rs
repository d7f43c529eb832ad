//! Describes a failed render in Covenant's own words, and decides whether the deployer would fail too.

use std::fmt::Write as _;
use std::io::ErrorKind;
use std::path::Path;

use super::guess::{self, Guess, Inputs};
use super::model::VALUES;
use super::prepared::Prepared;
use super::release::{DEFAULTS, Values};
use super::undeployed::is_variant;
use crate::api::Message;
use crate::cli::helm::{Cause, RenderError};
use crate::cli::input::builds::argument;
use crate::cli::input::object::Place;
use crate::cli::input::yaml::line_breaks;
use crate::cli::repository::loader::Loader;
use crate::cli::repository::problem::{Problem, ProblemKind};
use crate::format::shell;
use crate::go::quote::quote_bounded;

impl Prepared<'_> {
    /// Returns the syntax error behind `error`, if there is one. It fails the chart whatever the values are.
    pub(crate) fn syntax_error(&self, loader: &mut Loader<'_>, error: &RenderError) -> Option<Problem> {
        let problem = match error {
            RenderError { cause: Cause::TemplateSyntax, .. } => self.failure(loader, error.clone()),
            RenderError { cause: Cause::Other, template: None } => {
                let mut files = self.chart.with_subcharts().into_iter().filter_map(|it| it.files.get(VALUES));
                let is_syntax =
                    |problem: &&Problem| matches!(problem.kind, ProblemKind::Syntax | ProblemKind::FileLimit);
                files.find_map(|file| loader.parse(file).problems.iter().find(is_syntax).cloned())?
            }
            _ => return None,
        };
        Some(problem.into_kind(ProblemKind::Render))
    }

    /// The problem is of kind `ChartInput` if something that only Covenant lacks may be the cause.
    pub(crate) fn failure(
        &self,
        loader: &Loader<'_>,
        RenderError { cause, template }: RenderError,
    ) -> Problem {
        let place = template.and_then(|(path, line)| {
            let file = self.chart.file_of(&path)?;
            let has_line = loader.text(file).is_ok_and(|text| (1..=line_breaks(&text) + 1).contains(&line));
            Some((file, if has_line { line } else { 1 }))
        });

        let values = self.values();
        let inputs = Inputs { has_failed: true, ..self.inputs(loader, &values) };
        let guess = guess::behind_failure(loader, &self.chart, &inputs, cause, place);

        let mut summary = match &self.release.variant {
            Some(_) => format!("the chart cannot be rendered: {cause}"),
            None => format!("the release {} cannot be rendered: {cause}", quote_bounded(&self.release.name)),
        };
        if let Some(guess) = guess {
            let _ = write!(summary, ", perhaps because of {}", guess.describe());
        }

        let lacks_input =
            guess.is_some() || !self.overrides.problems.is_empty() || matches!(cause, Cause::NotRun(_));
        let kind = match cause {
            Cause::TooSlow
            | Cause::TooMuchMemory
            | Cause::TooMuchOutput
            | Cause::NotRun(ErrorKind::FileTooLarge) => ProblemKind::Limit,
            _ if lacks_input => ProblemKind::ChartInput,
            _ => ProblemKind::Render,
        };
        Problem {
            kind,
            place: place
                .map_or_else(|| Place::of(&self.release.at), |(file, line)| loader.paths.place(file, line)),
            message: Message { summary: summary.into(), remedy: self.remedy(loader, cause, guess).into() },
        }
    }

    fn remedy(&self, loader: &Loader<'_>, cause: Cause, guess: Option<Guess>) -> String {
        let folder = argument(Path::new(&loader.paths.location.display(&self.chart.folder)));
        if guess == Some(Guess::Dependency) {
            return format!("run helm dependency build {folder}");
        }

        let repeat =
            format!("Helm's message may quote a value; to see it, run {}", self.command(loader, &folder));
        match cause {
            Cause::NotRun(_) => {
                "check the chart's size (at most 100 MiB) and the free space in TMPDIR".to_owned()
            }
            Cause::TooSlow | Cause::TooMuchMemory | Cause::TooMuchOutput => {
                "look for an endless loop".to_owned()
            }
            Cause::Refused | Cause::MissingValue
                if self.release.variant.as_deref() == Some(DEFAULTS)
                    && !self.chart.files.keys().any(|path| is_variant(path)) =>
            {
                format!("put example values into the chart's ci/NAME-values.yaml. {repeat}")
            }
            _ => repeat,
        }
    }

    /// The command that repeats the render. It names values files, but quotes no value.
    fn command(&self, loader: &Loader<'_>, folder: &str) -> String {
        let mut command = format!("helm template {} {folder}", shell::quote(self.stand_ins.name()));
        if let Some(namespace) = self.stand_ins.namespace() {
            let _ = write!(command, " --namespace={}", shell::quote(namespace));
        }
        if self.release.values.iter().all(|source| !matches!(source, Values::SetFile { .. })) {
            for file in &self.overrides.files {
                // Helm reads the flag's value as a line of CSV.
                let path = loader.paths.location.display(file);
                let field = if path.contains([',', '"']) {
                    format!("\"{}\"", path.replace('"', "\"\""))
                } else {
                    path
                };
                let _ = write!(command, " -f {}", argument(Path::new(&field)));
            }
        }
        if self.release.values.iter().any(|source| !matches!(source, Values::File { .. })) {
            let _ = write!(command, " with the values at {}", Place::of(&self.release.at).file_and_line());
        }
        command
    }
}
