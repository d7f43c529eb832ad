//! Adds files and lines to the problems of a contract's workloads.

use serde_json::Value;

use super::{ContractSource, join_texts};
use crate::cli::check::report::Part;
use crate::cli::input::object::Object;
use crate::rules::facts::{Lookup, WorkloadFacts};
use crate::rules::secret_contract::state::{WorkloadFinding, is_deleted_job};

impl ContractSource<'_, '_> {
    fn place_of_container(self, workload: &Object, name: &str) -> String {
        for list in ["containers", "initContainers"] {
            let path = [WorkloadFacts::pod_spec_path(workload.kind()), &[list]].concat();
            let containers = workload.at(path.iter().copied()).and_then(Value::as_array);
            let mut containers = containers.into_iter().flatten();
            if let Some(index) = containers.position(|container| container["name"] == name) {
                let index = index.to_string();
                let place = self.place(workload, &[&path[..], &[&index]].concat());
                return format!("the container is {place}");
            }
        }
        format!("the workload is {}", self.place(workload, &[]))
    }

    /// Lists the problems of the contract's workloads, in the order of `workloadRefs`.
    pub(super) fn workloads(self, findings: &[WorkloadFinding]) -> Vec<Part> {
        let mut parts = Vec::new();
        for (reference, lookup) in self.contract.workloads.iter().zip(self.workloads) {
            let (kind, name, at) = self.workload(reference);
            let gone = match lookup {
                Lookup::Absent => Some("does not exist"),
                Lookup::Found(workload) if workload.terminating => Some("is being deleted"),
                _ => None,
            };
            if let Some(gone) = gone
                && !is_deleted_job(reference, lookup)
            {
                let remedy = "restore it, or remove this reference";
                parts.push(Part::at(&at, &format!("{kind} \"{name}\" {gone}"), remedy));
            }

            let own = findings.iter().filter(|found| found.kind == kind && found.name == name);
            let source = self.view.get(kind, self.namespace, name);
            parts.extend(group_by_problem(own).iter().map(|(found, keys)| {
                let remedy = if self.generated().is_some() {
                    "first make the contract refer to the Secret's generated name"
                } else {
                    found.remedy
                };
                let place = source.map(|source| self.place_of_container(source.object(), &found.container));
                let remedy = join_texts(remedy, &place.unwrap_or_default());
                Part::at(&at, &found.summary(keys), &remedy)
            }));
        }

        parts
    }
}

/// Groups findings that differ only in their key. Returns the first of each group with the group's keys.
fn group_by_problem<'a>(
    findings: impl Iterator<Item = &'a WorkloadFinding>,
) -> Vec<(&'a WorkloadFinding, Vec<&'a str>)> {
    let mut all: Vec<(&WorkloadFinding, Vec<&str>)> = Vec::new();
    for found in findings {
        let same = all.iter_mut().find(|(first, _)| {
            (&first.container, first.reason, &first.fault) == (&found.container, found.reason, &found.fault)
        });
        match same {
            Some((_, keys)) => keys.extend(found.key.as_deref()),
            None => all.push((found, found.key.as_deref().into_iter().collect())),
        }
    }
    all
}
