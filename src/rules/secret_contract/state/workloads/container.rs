//! Checks that the contract's keys reach a container, as environment variables or as files.

use super::environment::{Environment, Variable};
use super::files::{File, Files};
use super::{Arrival, Declared, Finding, message, notes};
use crate::api::conditions::WorkloadFindingReason;
use crate::api::secret_contract::effective::{Consumption, EffectiveKey};
use crate::go::quote::quote_bounded;
use crate::rules::facts::{Container, PodTemplate};
use crate::rules::text::listed;

/// The findings and notes for one container.
#[derive(Default)]
pub(super) struct Evaluated {
    pub(super) findings: Vec<Finding>,
    /// Notes about likely mistakes that do not affect the condition's status.
    pub(super) notes: Vec<String>,
}

/// Checks how each key of the contract reaches `container`.
pub(super) fn evaluate(
    container: &Container,
    pod: &PodTemplate,
    declared: &Declared<'_>,
    keys: &[EffectiveKey<'_>],
    consumption: Consumption<'_>,
) -> Evaluated {
    let secret = declared.secret;
    let environment = Environment::of_container(container, declared);
    let files = Files::of_container(container, pod, declared);

    let mut evaluated = Evaluated::default();
    let mut uncertain = Vec::new();
    for key in keys {
        let Some(name) = key.name else { continue };
        let found = if key.required {
            let ways = Ways::of_key(&environment, &files, key, name, consumption);
            if ways.is_uncertain() {
                uncertain.push(name);
            }
            ways.problem()
        } else if declared.lacks(name) {
            // Do not report the missing key here. If a container needs it to start, the `start` module reports that.
            None
        } else {
            mandatory(&environment, &files, name)
        };

        let found = found.map(|(reason, problem)| {
            (Some(name.to_owned()), reason, format!("of Secret \"{secret}\" {problem}"))
        });
        evaluated.findings.extend(found);
    }

    if !uncertain.is_empty() {
        let keys = listed(uncertain.into_iter(), message::NAMES);
        evaluated.notes.push(format!(
            "a later source in envFrom or a volume, which Covenant does not read, might override {keys}"
        ));
    }
    if consumption != Consumption::EnvVars && files.has_sub_path() {
        evaluated.notes.push("files mounted with subPath do not change while the pod runs".to_owned());
    }

    evaluated.notes.extend(notes::unreadable_files(container, pod, declared));
    evaluated.notes.extend(notes::literals(container, declared));
    evaluated
}

/// Reports a key that the contract marks as optional, although the Pod cannot start without it.
fn mandatory(
    environment: &Environment<'_>,
    files: &Files<'_>,
    key: &str,
) -> Option<(WorkloadFindingReason, String)> {
    let source = match (environment.mandatory(key), files.mandatory(key)) {
        (Some(variable), _) => format!("environment variable {}", quote_bounded(variable)),
        (None, Some(volume)) => format!("the items of volume {}", quote_bounded(volume)),
        (None, None) => return None,
    };
    let problem = format!(
        "is not required by the contract, but {source} must have it, so the pod cannot start while it is absent"
    );
    Some((WorkloadFindingReason::MandatoryReference, problem))
}

/// The environment variables and the file through which one required key may reach a container.
pub(super) struct Ways<'a> {
    /// The variable name that the contract requires for the key (`envName`), if any.
    pub(super) env_name: Option<&'a str>,
    pub(super) consumption: Consumption<'a>,
    pub(super) variables: Vec<Variable>,
    pub(super) file: File<'a>,
    /// Whether the container has a non-optional `secretKeyRef` to this key. Such a container cannot start without the key.
    /// So its optional references to the same key are sure to get a value too.
    has_mandatory_variable: bool,
}

impl<'a> Ways<'a> {
    fn of_key(
        environment: &Environment<'_>,
        files: &'a Files<'_>,
        key: &EffectiveKey<'a>,
        name: &'a str,
        consumption: Consumption<'a>,
    ) -> Self {
        let variables = environment.variables(name);
        let file = files.file(name);
        let has_mandatory_variable = environment.mandatory(name).is_some();
        Self { env_name: key.env_name, consumption, variables, file, has_mandatory_variable }
    }

    /// The environment variable that delivers the key most reliably. Always `None` with `consumption: Volume`.
    fn variable(&self) -> Option<&Variable> {
        if self.consumption == Consumption::Volume {
            return None;
        }
        let fitting = self
            .variables
            .iter()
            .filter(|variable| self.env_name.is_none_or(|wanted| wanted == variable.name));
        fitting.max_by_key(|variable| (variable.arrival, !variable.uncertain))
    }

    /// The most reliable way in which the key reaches the container. The returned flag is false if another source might
    /// overwrite the variable or file.
    fn best(&self) -> (Arrival, bool) {
        let mut variable =
            self.variable().map_or((Arrival::Never, true), |found| (found.arrival, !found.uncertain));
        if variable.0 == Arrival::Optional && self.has_mandatory_variable {
            variable.0 = Arrival::Demanded;
        }
        let file = (self.file.arrival, self.file.certain);
        if self.consumption == Consumption::EnvVars { variable } else { variable.max(file) }
    }

    fn is_uncertain(&self) -> bool {
        self.best() == (Arrival::Demanded, false)
    }

    fn problem(&self) -> Option<(WorkloadFindingReason, String)> {
        Some(match self.best().0 {
            Arrival::Demanded => return None,
            Arrival::Optional => {
                let problem = "is referenced only as optional, so the container would start without it";
                (WorkloadFindingReason::OptionalReference, problem.to_owned())
            }
            Arrival::Overwritten => {
                let variable = quote_bounded(self.variable().map_or("", |variable| &variable.name));
                let problem =
                    format!("is set in environment variable {variable}, which a later entry sets again");
                (WorkloadFindingReason::Shadowed, problem)
            }
            Arrival::Never => (WorkloadFindingReason::ReferenceMissing, message::missing(self)),
        })
    }
}
