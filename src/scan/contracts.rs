//! Generates starter SecretContracts for `covenant scan --contracts`.
//!
//! A Secret gets several contracts if containers use different keys of it: one contract per set of keys. A single contract
//! would require every container to use every key, including keys that the container must not see.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde_json::{Value, json};

use super::collect::Facts;
use super::collect::form::Form;
use super::collect::mounts::Workloads;
use super::collect::values::Suspicion;
use super::makers::{Maker, Role, any_creates};
use super::{ObjectRef, Row, SecretName, Use, User, Way};
use crate::api::Kind;
use crate::api::secret_contract::effective::{Consumption, Format, WorkloadKind};
use crate::api::secret_contract::{
    EffectiveContract, ExternalSecretRef, Policy, RequiredKey, SecretContractSpec, SecretRef, WorkloadRef,
    limits,
};
use crate::format::{env_name, is_secret_key};
use crate::rules::facts::{Container, ContractFacts, EnvSource, Lookup, WorkloadFacts};
use crate::rules::plausibility::Implausible::{CarriageReturn, LineBreak};
use crate::rules::plausibility::url::SCHEME_PATTERN;
use crate::rules::secret_contract::state::{Report, Settings};
use crate::rules::{self, Installation};

/// A generated contract.
#[derive(Debug)]
pub(crate) struct Contract {
    /// The contract's namespace and name.
    pub(crate) name: SecretName,
    /// The first object that uses the contract's Secret.
    pub(crate) user: ObjectRef,
    /// The generated spec.
    pub(crate) spec: SecretContractSpec,
    /// The keys whose values would fail `policy.requirePlausibleValues`. If there are any, the spec sets it to false.
    pub(crate) implausible_keys: Vec<String>,
    /// The workloads that use these keys but are not in `workloadRefs`, each with the reason.
    pub(crate) omitted_workloads: Vec<(ObjectRef, String)>,
}

/// Why a required Secret gets no contract.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Omission {
    /// A hook makes the Secret, and is deleted on success.
    DeletedHook,
    /// Contracts may not refer to a Secret of its type.
    DeniedType,
    /// Only Helm values, custom resources or other objects without containers refer to it.
    NoContainer,
    /// A contract for it would not be admitted.
    Invalid,
}

/// The generated contracts, and the Secrets that get none.
#[derive(Debug, Default)]
pub(crate) struct Generated {
    pub(crate) contracts: Vec<Contract>,
    pub(crate) omitted: BTreeMap<Omission, BTreeSet<SecretName>>,
}

/// Maps each Secret key that a container uses to whether the key is required.
type Keys<'a> = BTreeMap<&'a str, bool>;

/// An object that uses a Secret, and the names of a group of its containers. All containers in the group use the same keys
/// of the Secret.
type Consumer<'a> = (&'a User, Vec<&'a str>);

/// Generates contracts for the Secrets in `rows`, with names that differ from those of the existing contracts.
pub(crate) fn generate(facts: &Facts, rows: &[Row<'_>]) -> Generated {
    let mut taken = facts.injection.defined.clone();
    let workloads = Workloads::new(facts);
    let mut contracts = Vec::new();
    let mut omitted = BTreeMap::<_, BTreeSet<_>>::new();
    let mut omit = |why, row: &Row<'_>| omitted.entry(why).or_default().insert(row.secret.clone());

    for row in rows.iter().filter(|row| row.is_required()) {
        if let Some(why) = omission(facts, row) {
            omit(why, row);
            continue;
        }

        let specs = specs(&workloads, row);
        if specs.is_empty() {
            omit(Omission::NoContainer, row);
        }
        let is_alone = specs.len() == 1;
        for (user, spec, omitted_workloads) in specs {
            let secret = &row.secret.name;
            let wanted = if is_alone { secret.clone() } else { format!("{secret}-{}", user.object.name) };
            let name = free_name(&row.secret.namespace, &wanted, &taken);
            if !is_admitted(&name, &spec) {
                omit(Omission::Invalid, row);
                continue;
            }

            taken.insert(name.clone());
            let implausible_keys = implausible_keys(row, &spec.required_keys);
            contracts.push(Contract {
                name,
                user: user.object.clone(),
                spec,
                implausible_keys,
                omitted_workloads,
            });
        }
    }
    Generated { contracts, omitted }
}

/// Why no contract for this Secret could stay Ready.
fn omission(facts: &Facts, row: &Row<'_>) -> Option<Omission> {
    if row.type_().is_some_and(|it| Settings::DENIED_TYPES.contains(&it)) {
        return Some(Omission::DeniedType);
    }
    let mut creators = row.makers.iter().filter(|maker| maker.role != Role::Merges);
    let is_deleted = any_creates(&row.makers) && creators.all(|it| facts.order.deletes_secret_of(it));
    is_deleted.then_some(Omission::DeletedHook)
}

/// The workloads that a contract does not list, each with the reason.
type Omitted = Vec<(ObjectRef, String)>;

fn specs<'a>(workloads: &Workloads<'_>, row: &'a Row<'_>) -> Vec<(&'a User, SecretContractSpec, Omitted)> {
    let mut specs = Vec::new();
    for ((keys, pulls), consumers) in consumers(row) {
        let base = spec(row, &keys);
        let mut named = Vec::new();
        let mut omitted = Vec::new();
        for consumer @ (user, _) in &consumers {
            let Some(workload) = workloads.for_secret(user, &row.secret.name) else { continue };
            match reference(&base, consumer, workload, pulls) {
                Ok(reference) => named.push((*user, reference)),
                Err(why) => omitted.push((user.object.clone(), why)),
            }
        }

        for part in named.chunks(limits::WORKLOADS) {
            let mut ordered = Vec::from_iter(part);
            ordered.sort_by_key(|(user, reference)| restart_rank(user, reference));

            let mut spec = base.clone();
            spec.workload_refs = ordered.into_iter().map(|(_, reference)| reference.clone()).collect();
            spec.policy.get_or_insert_default().require_workload_reference = Some(true);
            let spec = with_env_names(spec, part);
            specs.extend(part.first().map(|(user, _)| (*user, spec, std::mem::take(&mut omitted))));
        }

        if named.is_empty()
            && let Some((user, _)) = consumers.first()
        {
            specs.push((*user, base, omitted));
        }
    }
    specs
}

/// Workloads restart in the order of `workloadRefs`, and a stuck one holds back the rest. A Deployment is the safest place to
/// try a new value, above all one whose probe notices a value that causes no crash. One dead node can stall a DaemonSet, and a
/// StatefulSet gives up a Pod before it has the next.
fn restart_rank(user: &User, reference: &WorkloadRef) -> u8 {
    let mut containers =
        user.workload.iter().flat_map(|it| it.pod.containers.iter().chain(&it.pod.init_containers));
    let is_probed = containers.any(|it| it.is_probed && reference.containers.contains(&it.name));

    match WorkloadKind::from_word(&reference.kind) {
        WorkloadKind::Deployment if is_probed => 1,
        WorkloadKind::Deployment => 2,
        WorkloadKind::DaemonSet => 3,
        WorkloadKind::StatefulSet => 4,
        // These kinds are never restarted.
        _ => 0,
    }
}

/// Sets `envName` for each required key that all listed containers read into the same variable.
fn with_env_names(spec: SecretContractSpec, workloads: &[(&User, WorkloadRef)]) -> SecretContractSpec {
    let mut containers = Vec::new();
    for (user, reference) in workloads {
        let Some(WorkloadFacts { pod, .. }) = &user.workload else { continue };
        let all = pod.init_containers.iter().chain(&pod.containers);
        containers.extend(all.filter(|container| reference.containers.contains(&container.name)));
    }

    let mut named = spec.clone();
    for key in named.required_keys.iter_mut().filter(|key| key.required != Some(false)) {
        let mut variables = containers.iter().map(|it| variable_of(it, &spec.secret_ref.name, &key.name));
        let Some(Some(first)) = variables.next() else { continue };
        if variables.all(|name| name == Some(first)) && env_name::is_portable(first) {
            key.env_name = Some(first.to_owned());
        }
    }

    // A variable may have the name of another key, which a contract does not allow.
    if is_admitted(&SecretName::new("default", "candidate"), &named) { named } else { spec }
}

/// The variable in `env` that holds `key` of `secret`. `None` unless there is exactly one, which is certain to be set.
fn variable_of<'a>(container: &'a Container, secret: &str, key: &str) -> Option<&'a str> {
    // Of several entries with one name, the last wins.
    let variables: BTreeMap<_, _> = container.env.iter().map(|it| (it.name.as_str(), &it.source)).collect();
    let mut readers = variables.into_iter().filter(|(_, source)| {
        matches!(source, EnvSource::SecretKey { name, key: read, optional: false } if name == secret && read == key)
    });
    let (variable, _) = readers.next()?;
    readers.next().is_none().then_some(variable)
}

/// Groups the objects that use a Secret by the set of keys they use, and by whether they use it as an image pull Secret.
fn consumers<'a>(row: &'a Row<'_>) -> BTreeMap<(Keys<'a>, bool), Vec<Consumer<'a>>> {
    let mut consumers: BTreeMap<_, Vec<Consumer<'a>>> = BTreeMap::new();
    for (user, uses) in &row.users {
        let mut containers: BTreeMap<(Option<&str>, bool), Keys<'a>> = BTreeMap::new();
        let is_taken = |used: &&&Use| {
            let pulls = used.way == Way::ImagePull && user.workload.is_some();
            used.container.is_some() || pulls || used.way == Way::Tls
        };

        for used in uses.iter().filter(is_taken) {
            let keys = containers.entry((used.container.as_deref(), used.way == Way::ImagePull)).or_default();
            let taken = match &used.key {
                Some(key) => vec![(key.as_str(), true)],
                None if matches!(used.way, Way::Variable | Way::Volume) => all_keys(row).collect(),
                None => Vec::new(),
            };
            for (key, is_certain) in taken.into_iter().filter(|(key, _)| is_secret_key(key)) {
                *keys.entry(key).or_default() |= is_certain && !used.optional;
            }
        }

        for ((container, pulls), keys) in containers {
            let same = consumers.entry((keys, pulls)).or_default();
            match same.last_mut() {
                Some((last, containers)) if last.object.id == user.object.id => containers.extend(container),
                _ => same.push((user, Vec::from_iter(container))),
            }
        }
    }
    consumers
}

/// The known keys of a Secret, each with whether it is certain to exist. Keys predicted from a Certificate or a Tenant are
/// not certain, because some of them may never be written.
fn all_keys<'a>(row: &'a Row<'_>) -> impl Iterator<Item = (&'a str, bool)> {
    let may_omit = |maker: &&Maker| matches!(maker.object.kind.as_str(), "Certificate" | "PostgreSQLTenant");
    let is_certain = row.content.is_some() || !row.makers.iter().any(may_omit);
    row.keys.iter().flatten().map(move |key| (key.as_str(), is_certain))
}

/// The Secret's keys that would fail `policy.requirePlausibleValues`. Only the keys in `rules` and the `tls.*` keys of a TLS
/// Secret are checked. If `rules` is empty, all keys are checked.
fn implausible_keys(row: &Row<'_>, rules: &[RequiredKey]) -> Vec<String> {
    let Some(content) = row.content else { return Vec::new() };
    let has_line_break = |key: &str| {
        let mut suspicions = content.suspicions.iter();
        suspicions
            .any(|(name, it)| name == key && matches!(it, Suspicion::Implausible(LineBreak | CarriageReturn)))
    };
    let would_fail = |key: &&String| match rules.iter().find(|rule| rule.name == **key) {
        // A format allows a final line break.
        Some(rule) => rule.format.is_none() || !has_line_break(key),
        None => rules.is_empty() || (key.starts_with("tls.") && content.type_ == "kubernetes.io/tls"),
    };
    content.implausible.iter().filter(would_fail).cloned().collect()
}

/// Builds a contract's spec without `workloadRefs`. It keeps the form of URLs and JSON objects, and guesses no other rule.
fn spec(row: &Row<'_>, keys: &Keys<'_>) -> SecretContractSpec {
    // One empty value among others is probably meant. If all are empty, the contract must not approve that.
    let content = row.content.filter(|content| content.empty != content.keys);
    let rule = |(key, required): (&&str, &bool)| {
        let form = content.and_then(|content| content.forms.get(*key)).copied();
        RequiredKey {
            name: (*key).to_owned(),
            required: if *required { None } else { Some(false) },
            non_empty: content.is_some_and(|content| content.empty.contains(*key)).then_some(false),
            pattern: (form == Some(Form::Url)).then(|| SCHEME_PATTERN.to_owned()),
            format: (form == Some(Form::JsonObject)).then(|| Format::Json.as_str().to_owned()),
            ..RequiredKey::default()
        }
    };

    let versions = Installation::default().external_secret_api_versions;
    let is_copy = row.makers.iter().any(|maker| maker.object.namespace != row.secret.namespace);
    let external = match row.made_by().as_slice() {
        [maker] if maker.kind == "ExternalSecret" && versions.contains(&maker.api_version) && !is_copy => {
            Some(ExternalSecretRef { name: maker.name.clone(), api_version: maker.api_version.clone() })
        }
        _ => None,
    };

    let required_keys: Vec<_> = keys.iter().take(limits::KEYS).map(rule).collect();
    let policy = Policy {
        require_external_secret_ready: external.is_some().then_some(true),
        require_plausible_values: Some(implausible_keys(row, &required_keys).is_empty()),
        ..Policy::default()
    };

    SecretContractSpec {
        secret_ref: SecretRef { name: row.secret.name.clone(), ..SecretRef::default() },
        required_keys,
        external_secret_ref: external,
        policy: Some(policy),
        ..SecretContractSpec::default()
    }
}

/// Builds the `workloadRefs` entry for a workload. Fails with the reason if contracts do not support its kind, or if the entry
/// would make the contract invalid or unsatisfied.
fn reference(
    base: &SecretContractSpec,
    (user, containers): &Consumer<'_>,
    workload: WorkloadFacts,
    pulls: bool,
) -> Result<WorkloadRef, String> {
    let object = &user.object;
    let kind = WorkloadKind::from_word(&object.kind);
    if !kind.is_known() || kind.api_version() != object.api_version {
        return Err("contracts do not support its kind".to_owned());
    }

    let has_init = workload.pod.init_containers.iter().any(|it| containers.contains(&it.name.as_str()));
    let reference = WorkloadRef {
        api_version: object.api_version.clone(),
        kind: object.kind.clone(),
        name: object.name.clone(),
        containers: containers.iter().map(|name| (*name).to_owned()).collect(),
        include_init_containers: has_init.then_some(true),
        consumption: pulls.then(|| Consumption::ImagePull.as_str().to_owned()),
    };

    let spec = SecretContractSpec { workload_refs: vec![reference.clone()], ..base.clone() };
    let mut facts = ContractFacts::of_secret(Lookup::NotInInput);
    facts.workloads.push(Lookup::Found(workload));
    let name = SecretName::new("default", "candidate");
    let contract = manifest(&name, &spec);
    let report = Report::judge(
        &EffectiveContract::of_object(&contract),
        &facts,
        &Settings::default(),
        Timestamp::UNIX_EPOCH,
    );

    match report.workload_findings.first() {
        Some(finding) => Err(format!("it would fail the contract now ({})", finding.reason.as_str())),
        None if is_admitted(&name, &spec) => Ok(reference),
        None => Err("a contract would not accept that workload's name or its list of containers".to_owned()),
    }
}

fn manifest(name: &SecretName, spec: &SecretContractSpec) -> Value {
    let kind = Kind::SecretContract;
    json!({
        "apiVersion": kind.api_version(),
        "kind": kind.as_str(),
        "metadata": {"name": name.name, "namespace": name.namespace},
        "spec": spec,
    })
}

/// Whether the generated contract passes validation. Names from the scanned manifests can be invalid, for example if they
/// contain an unexpanded variable.
fn is_admitted(name: &SecretName, spec: &SecretContractSpec) -> bool {
    let kind = Kind::SecretContract;
    let contract = manifest(name, spec);
    !rules::metadata::check(kind, &contract).has_errors()
        && !rules::shape(kind, &contract, &Installation::default()).has_errors()
}

/// Turns `wanted` into a valid object name, and appends a number if that name is already in use.
fn free_name(namespace: &str, wanted: &str, taken: &BTreeSet<SecretName>) -> SecretName {
    let is_valid = |letter: &char| matches!(letter, 'a'..='z' | '0'..='9' | '-' | '.');
    let stem: String = wanted.chars().filter(is_valid).take(240).collect();
    let stem = stem.trim_end_matches(['-', '.']);
    let mut name = SecretName::new(namespace, stem);
    let mut number = 1;
    while taken.contains(&name) {
        number += 1;
        name.name = format!("{stem}-{number}");
    }
    name
}
