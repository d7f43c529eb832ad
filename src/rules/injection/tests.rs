//! Tests which variables are injected into a Pod, and when the Pod is rejected.

use serde_json::{Value, json};

use super::*;
use crate::api::secret_contract::EffectiveContract;
use crate::rules::Installation;
use crate::rules::facts::{ContractFacts, Lookup, WorkloadFacts};
use crate::rules::secret_contract::state::apply_injection;

fn contract(keys: Value, workloads: &[(&str, &str, &[&str])]) -> Value {
    let reference = |(kind, name, containers): &(&str, &str, &[&str])| {
        let api_version = if kind.ends_with("Job") { "batch/v1" } else { "apps/v1" };
        json!({"apiVersion": api_version, "kind": kind, "name": name, "containers": containers})
    };
    json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": {"name": "any"},
        "spec": {"secretRef": {"name": "db"}, "injection": {"mode": "EnvVars"}, "requiredKeys": keys,
            "workloadRefs": workloads.iter().map(reference).collect::<Vec<_>>()}})
}

fn payments() -> Value {
    let keys = json!([{"name": "uri", "envName": "URL"}, {"name": "POOL", "required": false}]);
    contract(keys, &[("Deployment", "api", &["app"])])
}

/// A Pod of the Deployment `api` that asks for injection from the given contracts.
fn pod(contracts: &str) -> Value {
    json!({"kind": "Pod",
        "metadata": {
            "labels": {names::INJECT_LABEL: "true", "pod-template-hash": "5d8f"},
            "annotations": {names::CONTRACTS_ANNOTATION: contracts},
            "ownerReferences": [{"kind": "ReplicaSet", "name": "api-5d8f", "controller": true}]},
        "spec": {"initContainers": [{"name": "migrate"}],
            "containers": [{"name": "proxy"}, {"name": "app", "env": [{"name": "OWN", "value": "$(URL)"}]}]}})
}

fn with(mut object: Value, pointer: &str, value: Value) -> Value {
    *object.pointer_mut(pointer).unwrap() = value;
    object
}

fn owned_by(kind: &str, name: &str) -> Value {
    with(pod("a"), "/metadata/ownerReferences/0", json!({"kind": kind, "name": name, "controller": true}))
}

/// Parses up to three contracts and names them `a`, `b` and `c`, in order.
fn named(contracts: &[Value]) -> Contracts {
    let read = |object| Contract::of_object(object, &Installation::default());
    ["a", "b", "c"]
        .iter()
        .zip(contracts)
        .filter_map(|(name, it)| Some(((*name).to_owned(), read(it)?)))
        .collect()
}

/// Injects into `pod`, and returns the resulting variables as `container:NAME=secret/key` (`?` if optional), or the errors.
fn injected(pod: &Value, contracts: &[Value]) -> Result<String, Vec<Error>> {
    let (contracts, mut facts) = (named(contracts), WorkloadFacts::of_object(pod).pod);
    let first = plan(&facts, Owner::of_pod(pod), &contracts);
    if !first.errors.is_empty() {
        return Err(first.errors);
    }
    first.apply(&mut facts);
    assert_eq!(
        plan(&facts, Owner::of_pod(pod), &contracts),
        Plan::default(),
        "a second call changes nothing"
    );
    let variables = facts.init_containers.iter().chain(&facts.containers).flat_map(|container| {
        container.env.iter().map(|variable| match &variable.source {
            EnvSource::SecretKey { name, key, optional } => {
                format!(
                    "{}:{}={name}/{key}{}",
                    container.name,
                    variable.name,
                    if *optional { "?" } else { "" }
                )
            }
            EnvSource::Other { .. } => format!("{}:{}", container.name, variable.name),
        })
    });
    Ok(variables.collect::<Vec<_>>().join(" "))
}

const INJECTED: &str = "app:URL=db/uri app:POOL=db/POOL? app:OWN";

#[test]
fn listed_containers_get_references_before_their_own_variables() {
    assert_eq!(injected(&pod("a"), &[payments()]).unwrap(), INJECTED);
}

#[test]
fn an_existing_variable_is_not_overwritten() {
    let pod = with(pod("a"), "/spec/containers/1/env/0/name", json!("URL"));
    assert_eq!(injected(&pod, &[payments()]).unwrap(), "app:POOL=db/POOL? app:URL");
}

#[test]
fn label_values_other_than_true_and_false_are_rejected() {
    let labelled = |value| with(pod("a"), "/metadata/labels/secrets.codepop.tech~1inject", value);
    for off in [json!(null), json!("false")] {
        assert_eq!(injected(&labelled(off), &[payments()]).unwrap(), "app:OWN");
    }
    for mistyped in [json!("True"), json!("enabled"), json!(""), json!(true)] {
        assert_eq!(injected(&labelled(mistyped), &[payments()]), Err(vec![Error::LabelValue]));
    }
}

#[test]
fn the_annotation_may_have_spaces_line_breaks_and_repetitions() {
    let mail = contract(json!([{"name": "TOKEN"}]), &[("Deployment", "api", &["app"])]);
    for annotation in ["b,a", " b, a ,", "b\na\n", "b,a,b"] {
        let found = injected(&pod(annotation), &[payments(), mail.clone()]);
        assert_eq!(found.unwrap(), format!("app:TOKEN=db/TOKEN {INJECTED}"), "{annotation:?}");
    }
    let many: Vec<_> = (0..10_000).map(|number| format!("c{number}")).collect();
    assert_eq!(injected(&pod(&many.join(",")), &[]), Err(vec![Error::TooManyContracts]));
}

#[test]
fn the_variables_of_all_containers_together_are_limited() {
    let keys: Vec<_> = (0..250).map(|number| json!({"name": format!("SETTING_NUMBER_{number}")})).collect();
    let names: Vec<_> = (0..32).map(|number| format!("c{number}")).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    let pod = with(pod("a"), "/spec/containers", names.iter().map(|name| json!({"name": name})).collect());
    let into = |count| injected(&pod, &[contract(json!(keys), &[("Deployment", "api", &names[..count])])]);

    assert_eq!(into(20).unwrap().split(' ').count(), 5_000);
    assert_eq!(into(32), Err(vec![Error::TooManyVariables]));
}

#[test]
fn a_missing_annotation_is_refused_with_the_contracts_that_list_the_workload() {
    let other = contract(json!([{"name": "A"}]), &[("Deployment", "web", &["app"])]);
    assert_eq!(injected(&pod(""), &[other.clone(), payments()]), Err(vec![Error::NoAnnotation("b".into())]));
    assert_eq!(injected(&pod(" , "), &[other]), Err(vec![Error::NoContracts]));
}

#[test]
fn only_a_missing_container_may_come_from_another_webhook() {
    let missing = Error::NoContainer { contract: "c".into(), container: "proxy".into() };
    assert!(missing.of_workload().ends_with("so its Pods are refused, unless another webhook adds it first"));
    let excluded = Error::InitContainer { contract: "c".into(), container: "proxy".into() };
    assert!(excluded.of_workload().ends_with("so its Pods are refused"));
}

#[test]
fn all_errors_are_reported_together() {
    let disabled = with(payments(), "/spec/injection/mode", json!("Disabled"));
    let invalid = with(payments(), "/spec/requiredKeys/0/envName", json!("9"));
    let containers = contract(json!([{"name": "A"}]), &[("Deployment", "api", &["ap", "migrate"])]);

    let errors = injected(&pod("a,b,c,shop/d"), &[disabled, invalid, containers]).unwrap_err();

    let starts = [
        "names SecretContract \"a\", which does not exist or does not have injection turned on",
        "names SecretContract \"b\", which is invalid (spec.requiredKeys[0].envName: Invalid value: \"9\"",
        "has no container \"ap\", which SecretContract \"c\" lists",
        "has \"migrate\" as an init container, and SecretContract \"c\" excludes init containers",
        "names SecretContract \"shop/d\", which does not exist",
    ];
    assert_eq!(errors.len(), starts.len(), "{errors:?}");
    for (error, start) in errors.iter().zip(starts) {
        assert!(error.to_string().starts_with(start), "{error}");
    }
}

#[test]
fn two_contracts_cannot_inject_the_same_variable_into_one_container() {
    let second = |container| {
        let mut second = contract(json!([{"name": "URL"}]), &[("Deployment", "api", &[container])]);
        second["spec"]["workloadRefs"][0]["includeInitContainers"] = json!(true);
        second
    };
    let conflict = Error::Conflict {
        contracts: ["a".into(), "b".into()],
        container: "app".into(),
        variable: "URL".into(),
    };
    assert_eq!(injected(&pod("a,b"), &[payments(), second("app")]), Err(vec![conflict]));
    let apart = injected(&pod("a,b"), &[payments(), second("migrate")]);
    assert_eq!(apart.unwrap(), format!("migrate:URL=db/URL {INJECTED}"));
}

#[test]
fn the_workload_is_found_from_the_owner() {
    let long = "n".repeat(253);
    let listed: [(&str, &str, &[&str]); 6] = [
        ("Deployment", "api", &["app"]),
        ("Deployment", &long, &["app"]),
        ("StatefulSet", "db", &["app"]),
        ("DaemonSet", "agent", &["app"]),
        ("CronJob", "report", &["app"]),
        ("Job", "report-1", &["proxy"]),
    ];
    let contracts = [contract(json!([{"name": "A"}]), &listed)];

    let shortened = format!("{}-5d8f", "n".repeat(248));
    for (kind, name) in [
        ("ReplicaSet", shortened.as_str()),
        ("StatefulSet", "db"),
        ("DaemonSet", "agent"),
        ("Job", "report-29400000"),
    ] {
        assert_eq!(injected(&owned_by(kind, name), &contracts).unwrap(), "app:A=db/A app:OWN", "{name}");
    }
    assert_eq!(injected(&owned_by("Job", "report-1"), &contracts).unwrap(), "proxy:A=db/A app:OWN");

    for (kind, name) in [
        ("ReplicaSet", "api-v2-5d8f"),
        ("ReplicaSet", "nnn-5d8f"),
        ("ReplicaSet", "api-other"),
        ("StatefulSet", "api"),
        ("StatefulSet", "report-2"),
        ("Job", "report-manual"),
    ] {
        let errors = injected(&owned_by(kind, name), &contracts).unwrap_err();
        assert!(matches!(errors[..], [Error::NotListed { .. }]), "{name}: {errors:?}");
    }

    let no_controller = with(pod("a"), "/metadata/ownerReferences/0/controller", json!(false));
    assert_eq!(injected(&no_controller, &contracts), Err(vec![Error::NoOwner("a".into())]));
}

#[test]
fn the_label_of_velero_exempts_only_a_pod_without_an_owner() {
    let mut restored = pod("a");
    restored["metadata"]["labels"]["velero.io/restore-name"] = json!("nightly");
    assert_eq!(injected(&restored, &[payments()]).unwrap(), INJECTED);
    let restored = with(restored, "/metadata/ownerReferences", json!(null));
    assert_eq!(injected(&restored, &[]).unwrap(), "app:OWN");
    let deployment = json!({"kind": "Deployment", "spec": {"template": restored}});
    assert!(WorkloadFacts::of_object(&deployment).pod.injection.is_labelled());
}

#[test]
fn a_contract_without_keys_is_invalid() {
    let errors = injected(&pod("a"), &[with(payments(), "/spec/requiredKeys", json!([]))]).unwrap_err();
    assert!(errors[0].to_string().contains("spec.requiredKeys: Required value"), "{errors:?}");
}

/// The restart logic must see injected variables in a workload's facts, or it would miss containers that use the Secret.
#[test]
fn workload_facts_include_injected_variables() {
    let (contract, mut facts) = (payments(), ContractFacts::of_secret(Lookup::NotInInput));
    let deployment = json!({"kind": "Deployment", "spec": {"template": pod("any")}});
    facts.workloads.push(Lookup::Found(WorkloadFacts::of_object(&deployment)));
    apply_injection(&EffectiveContract::of_object(&contract), &mut facts);
    let [Lookup::Found(workload)] = &facts.workloads[..] else { panic!("{facts:?}") };
    let counts: Vec<_> = workload.pod.containers.iter().map(|container| container.env.len()).collect();
    assert_eq!(counts, [0, 3]);
}

#[test]
fn the_exempt_namespace_is_the_one_that_covenant_runs_in() {
    let coverage = |namespace| Coverage::if_installed_in("platform", namespace);

    assert_eq!(["kube-system", "platform"].map(coverage), [Coverage::Excluded; 2]);
    assert_eq!(coverage("covenant-system"), Coverage::Covered);
}
