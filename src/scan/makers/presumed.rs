//! Guesses which objects create a Secret when their kind is not in `table`, such as a Job whose script mentions the Secret's
//! name. A guess never proves that the Secret exists; it only suppresses warnings.

use std::collections::{BTreeSet, HashMap};

use serde_json::Value;

use super::{has_row, matches};
use crate::scan::pointer::pod_spec;
use crate::scan::references::is_skipped_kind;
use crate::scan::{ObjectRef, SecretName, items_at, word_at};

/// API groups that are exempt from the guess that a custom resource named `x` creates a Secret named `x`. Objects in these
/// groups often share an application's name with its Secret, but do not create that Secret.
const OTHER_GROUPS: [&str; 5] =
    ["*.fluxcd.io", "argoproj.io", "*.openshift.io", "operators.coreos.com", "*.k8s.io"];

/// Kinds that are exempt from the guess that a custom resource named `x` creates a Secret named `x`.
const OTHER_KINDS: [&str; 5] = ["*Monitor", "*Route", "*Rule", "*Policy", "Probe"];

/// Guesses about which object creates each Secret.
///
/// Print a guessed Secret name only if something refers to that Secret. The name can be any word from a Job's script, even a
/// password.
#[derive(Debug, Default)]
pub(in crate::scan) struct Presumptions {
    objects: Vec<ObjectRef>,
    by_secret: HashMap<SecretName, usize>,
    /// A chart usually names its Secrets after itself.
    charts: Vec<AbsentChart>,
    /// The namespace and name of each Role that allows creating Secrets.
    creating_roles: BTreeSet<SecretName>,
}

/// A dependency of a release that is not in the repository.
#[derive(Debug)]
struct AbsentChart {
    release: ObjectRef,
    name: String,
    /// The Secrets that the release's values name. The chart reads those.
    used: BTreeSet<String>,
}

impl AbsentChart {
    fn may_make(&self, secret: &SecretName) -> bool {
        secret.namespace == self.release.namespace
            && secret.name.contains(&self.name)
            && !self.used.contains(&secret.name)
    }
}

impl Presumptions {
    /// Records the Secrets that an object probably creates. Secrets in `used` are excluded, because the object reads them.
    pub(in crate::scan) fn add(&mut self, object: &Value, reference: &ObjectRef, used: &BTreeSet<&str>) {
        let names = match (reference.group(), reference.kind.as_str()) {
            ("batch", "Job" | "CronJob") => named_by_job(object, &reference.kind),
            ("rbac.authorization.k8s.io", "Role") if may_create_secrets(object) => {
                self.creating_roles.insert(SecretName::new(&reference.namespace, &reference.name));
                let names = secret_rules(object).flat_map(|rule| items_at(rule, "/resourceNames"));
                // Guess that the Secrets in the Role's `resourceNames` are the ones that get created. Search all rules about
                // Secrets, because RBAC cannot limit the `create` rule itself to certain names.
                names.filter_map(Value::as_str).collect()
            }
            ("rbac.authorization.k8s.io", "Role") => return,
            ("", "HelmValues") => return self.add_charts(object, reference, used),
            (group, kind)
                if group.contains('.') && !has_row(group, kind) && !is_skipped_kind(group, kind) =>
            {
                let is_other = OTHER_GROUPS.iter().any(|it| matches(it, group))
                    || OTHER_KINDS.iter().any(|it| matches(it, kind));
                let mut names: BTreeSet<&str> = word_at(object, "/spec/secretName").into_iter().collect();
                if !is_other {
                    names.insert(reference.name.as_str());
                }
                names
            }
            _ => return,
        };

        if !names.is_empty() {
            for name in names.difference(used) {
                self.by_secret
                    .entry(SecretName::new(&reference.namespace, name))
                    .or_insert(self.objects.len());
            }
            self.objects.push(reference.clone());
        }
    }

    fn add_charts(&mut self, values: &Value, release: &ObjectRef, used: &BTreeSet<&str>) {
        for name in
            items_at(values, "/absentCharts").filter_map(Value::as_str).filter(|name| !name.is_empty())
        {
            let used = used.iter().map(|name| (*name).to_owned()).collect();
            self.charts.push(AbsentChart { release: release.clone(), name: name.to_lowercase(), used });
        }
    }

    pub(in crate::scan) fn of_secret(&self, secret: &SecretName) -> Option<&ObjectRef> {
        match self.by_secret.get(secret) {
            Some(index) => self.objects.get(*index),
            None => self.charts.iter().find(|chart| chart.may_make(secret)).map(|chart| &chart.release),
        }
    }

    /// Whether `self` has a Role that `other` lacks. Only Roles that allow creating Secrets in `namespace` count.
    pub(in crate::scan) fn has_extra_creator(&self, other: &Self, namespace: &str) -> bool {
        self.creating_roles.difference(&other.creating_roles).any(|role| role.namespace == namespace)
    }
}

/// Guesses which Secrets a Job creates. If its commands, arguments or variables mention "secret", every word in them is
/// returned as a possible Secret name.
fn named_by_job<'a>(job: &'a Value, kind: &str) -> BTreeSet<&'a str> {
    let pod = pod_spec(job, kind);
    let containers =
        pod.into_iter().flat_map(|it| items_at(it, "/initContainers").chain(items_at(it, "/containers")));
    let mut texts = Vec::new();
    for container in containers {
        texts.extend(
            items_at(container, "/command").chain(items_at(container, "/args")).filter_map(Value::as_str),
        );
        for variable in items_at(container, "/env") {
            if let Some(value) = word_at(variable, "/value") {
                texts.extend(word_at(variable, "/name").into_iter().chain([value]));
            }
        }
    }

    if !texts.iter().any(|text| text.to_ascii_lowercase().contains("secret")) {
        return BTreeSet::new();
    }
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && letter != '-' && letter != '.';
    texts.into_iter().flat_map(|text| text.split(is_separator)).collect()
}

fn may_create_secrets(role: &Value) -> bool {
    secret_rules(role).any(|rule| allows(rule, "/verbs", "create"))
}

fn secret_rules(role: &Value) -> impl Iterator<Item = &Value> {
    items_at(role, "/rules").filter(|rule| allows(rule, "/resources", "secrets"))
}

fn allows(rule: &Value, list: &str, word: &str) -> bool {
    items_at(rule, list).any(|item| item == word || item == "*")
}
