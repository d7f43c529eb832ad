//! Tests of how the results for several workloads combine into the `WorkloadsConfigured` condition and its message.

use proptest::prelude::*;

use super::*;
use crate::api::conditions::ConditionStatus;
use crate::rules::facts::ReadFailure;

fn container(containers: &Value) -> Value {
    json!({"containers": containers})
}

fn good() -> Lookup<WorkloadFacts> {
    workload(&container(&json!([{"name": "app", "envFrom": [all()]}])))
}

fn bad() -> Lookup<WorkloadFacts> {
    workload(&container(&json!([{"name": "app"}])))
}

fn terminating(lookup: Lookup<WorkloadFacts>) -> Lookup<WorkloadFacts> {
    lookup.map(|facts| WorkloadFacts { terminating: true, ..facts })
}

/// Evaluates a contract that requires the key `K` against `workloads`, which are named `w0`, `w1` and so on.
fn together(workloads: Vec<Lookup<WorkloadFacts>>) -> Workloads {
    let names: Vec<String> = (0..workloads.len()).map(|index| format!("w{index}")).collect();
    named(&names, &workloads)
}

fn named(names: &[String], workloads: &[Lookup<WorkloadFacts>]) -> Workloads {
    let references: Vec<Value> = names
        .iter()
        .map(|name| json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": name}))
        .collect();
    let spec =
        json!({"secretRef": {"name": "web"}, "requiredKeys": [{"name": "K"}], "workloadRefs": references});
    let there = present(&["K"]);
    let evaluated = evaluate(
        &EffectiveContract::of_spec(Some(&spec)),
        None,
        Some(&there),
        None,
        workloads,
        &InjectionFacts::NONE,
    );
    check(&evaluated);
    evaluated
}

#[test]
fn the_worst_workload_decides_the_verdict() {
    use ConditionStatus::{False, True, Unknown};
    use ContractReason as Why;
    let failed = || Lookup::Failed(ReadFailure::Timeout);

    for (workloads, status, reason) in [
        (vec![good()], True, Why::WorkloadsReferenceSecret),
        (vec![good(), good()], True, Why::WorkloadsReferenceSecret),
        (vec![bad()], False, Why::ReferenceMissing),
        (vec![good(), bad()], False, Why::ReferenceMissing),
        (vec![Lookup::Absent], False, Why::WorkloadNotFound),
        (vec![good(), Lookup::Absent], False, Why::WorkloadNotFound),
        (vec![terminating(good())], False, Why::WorkloadTerminating),
        (vec![terminating(bad())], False, Why::WorkloadTerminating),
        (vec![Lookup::Forbidden], Unknown, Why::AccessDenied),
        (vec![good(), Lookup::Forbidden], Unknown, Why::AccessDenied),
        (vec![failed()], Unknown, Why::APIError),
        (vec![Lookup::NotServed], Unknown, Why::APIError),
        (vec![Lookup::NotInInput], Unknown, Why::NotInInput),
        (vec![], True, Why::NotConfigured),
        (vec![Lookup::Absent, bad()], False, Why::ReferenceMissing),
        (vec![terminating(good()), bad()], False, Why::ReferenceMissing),
        (vec![terminating(good()), Lookup::Absent], False, Why::WorkloadNotFound),
        (vec![Lookup::Forbidden, bad()], False, Why::ReferenceMissing),
        (vec![failed(), Lookup::Absent], False, Why::WorkloadNotFound),
        (vec![Lookup::NotInInput, terminating(good())], False, Why::WorkloadTerminating),
        (vec![Lookup::Forbidden, failed()], Unknown, Why::APIError),
        (vec![Lookup::NotInInput, Lookup::Forbidden], Unknown, Why::AccessDenied),
    ] {
        let what = format!("{workloads:?}");
        let evaluated = together(workloads);
        assert_eq!((evaluated.verdict.status, evaluated.verdict.reason), (status, reason), "{what}");
    }

    let spec = json!({"workloadRefs": [{"kind": "Deployment", "name": "web"}]});
    let unread =
        evaluate(&EffectiveContract::of_spec(Some(&spec)), None, None, None, &[], &InjectionFacts::NONE);
    assert_eq!(unread.verdict.reason, Why::NotInInput, "a reference without a lookup");
}

#[test]
fn unreadable_workloads_contribute_no_variables() {
    for (lookup, has_variable) in [
        (good(), true),
        (terminating(good()), true),
        (Lookup::Absent, false),
        (Lookup::Forbidden, false),
        (Lookup::Failed(ReadFailure::Status(500)), false),
        (Lookup::NotInInput, false),
    ] {
        assert_eq!(together(vec![lookup]).variables.contains_key("K"), has_variable);
    }
}

#[test]
fn messages_say_what_and_where_and_what_to_do() {
    let message =
        |keys: Value, reference: Value, pod: Value| evaluated(&keys, reference, &pod).verdict.message();
    let k = || json!([{"name": "K"}]);
    let bring = "add a reference with secretKeyRef, envFrom or a volume";
    let narrow = "or list only the containers that need the Secret in spec.workloadRefs[].containers.";
    let app = |fields: &Value| {
        let mut app = fields.clone();
        app["name"] = json!("app");
        container(&json!([app]))
    };

    for (keys, reference, pod, expected) in [
        (
            k(),
            json!({}),
            app(&json!({"envFrom": [all()]})),
            "Deployment \"web\" references every required key of Secret \"web\" in each selected container.".to_owned(),
        ),
        (
            json!([]),
            json!({}),
            app(&json!({})),
            "The contract requires no key of Secret \"web\", so it requires nothing of its 1 workload.".to_owned(),
        ),
        (
            k(),
            json!({}),
            app(&json!({})),
            format!(
                "Deployment \"web\", container \"app\": key \"K\" of Secret \"web\" reaches neither an environment variable \
                 nor a file; {bring}, {narrow}"
            ),
        ),
        (
            json!([{"name": "K", "envName": "V"}]),
            json!({"consumption": "EnvVars"}),
            app(&json!({"envFrom": [all()]})),
            format!(
                "Deployment \"web\", container \"app\": key \"K\" of Secret \"web\" does not reach environment variable \
                 \"V\" (it is in \"K\"); {bring}, {narrow}"
            ),
        ),
        (
            k(),
            json!({}),
            app(&json!({"envFrom": [all()], "env": [literal("K", "canary")]})),
            format!(
                "Deployment \"web\", container \"app\": key \"K\" of Secret \"web\" is set in environment variable \"K\", \
                 which a later entry sets again; remove the later entry, {narrow}"
            ),
        ),
        (
            k(),
            json!({}),
            app(&json!({"env": [from_optional_key("K", "K")]})),
            format!(
                "Deployment \"web\", container \"app\": key \"K\" of Secret \"web\" is referenced only as optional, so the \
                 container would start without it; remove optional: true, {narrow}"
            ),
        ),
        (
            json!([{"name": "K", "required": false}]),
            json!({}),
            app(&json!({"env": [from_key("K", "K")]})),
            "Deployment \"web\", container \"app\": key \"K\" of Secret \"web\" is not required by the contract, but \
             environment variable \"K\" must have it, so the pod cannot start while it is absent; mark the reference as \
             optional, or make the key required in the contract."
                .to_owned(),
        ),
        (
            k(),
            json!({}),
            app(&json!({"envFrom": [all(), others()]})),
            "Deployment \"web\" references every required key of Secret \"web\" in each selected container. Note: \
             Deployment \"web\", container \"app\": a later source in envFrom or a volume, which Covenant does not \
             read, might override \"K\"."
                .to_owned(),
        ),
    ] {
        let found = message(keys, reference, pod);
        assert_eq!(found, expected);
        assert!(!found.contains("canary"));
    }
}

#[test]
fn near_misses_are_named() {
    let near = |volume: Value, mount: Value| {
        let pod = json!({"containers": [{"name": "app", "volumeMounts": [mount]}], "volumes": [volume]});
        evaluated(&json!([{"name": "K"}]), json!({"consumption": "Volume"}), &pod).verdict.message()
    };
    let volume = |items: Value| json!({"name": "v", "secret": {"secretName": "web", "items": items}});
    let mount = |field: &str, part: &str| json!({"name": "v", "mountPath": "/m", field: part});
    let twice = json!([{"key": "K", "path": "a"}, {"key": "L", "path": "a"}]);

    for (message, expected) in [
        (near(volume(json!([])), json!({})), "volume \"v\" is not mounted"),
        (
            near(volume(json!([{"key": "L", "path": "l"}])), mount("readOnly", "")),
            "the items of volume \"v\" leave it out",
        ),
        (near(volume(json!([])), mount("subPath", "L")), "subPath mounts another part of volume \"v\""),
        (
            near(volume(json!([])), mount("subPathExpr", "$(A_PORT)")),
            "the subPathExpr for volume \"v\" has variables",
        ),
        (near(volume(twice), mount("readOnly", "")), "something else in volume \"v\" has its path"),
    ] {
        assert!(
            message.contains(&format!("is not in any file that the container mounts ({expected}); ")),
            "{message}"
        );
    }
}

#[test]
fn long_messages_name_the_first_and_count_the_rest() {
    let containers: Vec<Value> = (0..40).map(|number| json!({"name": format!("c{number:02}")})).collect();
    let evaluated = evaluated(&json!([{"name": "K"}]), json!({}), &container(&containers.into()));
    assert_eq!(evaluated.findings.len(), 40);
    let message = evaluated.verdict.message();
    assert!(message.starts_with("Deployment \"web\", container \"c00\": "), "{message}");
    assert!(message.ends_with(" And 37 more findings."), "{message}");
    assert!(message.contains("\"c02\""), "{message}");
    assert!(!message.contains("\"c03\""), "{message}");

    let names: Vec<String> = (0..16).map(|number| format!("{number:02}{}", "w".repeat(251))).collect();
    let mut workloads: Vec<_> = (0..15).map(|_| Lookup::Absent).collect();
    workloads.push(bad());
    let message = named(&names, &workloads).verdict.message();
    assert!(message.contains("container \"app\": key \"K\""), "{message}");
    assert!(message.ends_with(" missing workloads."), "{message}");
}

#[test]
fn findings_are_truncated_but_all_counted() {
    let keys: Vec<Value> = (0..256).map(|number| json!({"name": format!("k{number:03}")})).collect();
    let containers: Vec<Value> =
        (0..260).rev().map(|number| json!({"name": format!("c{number:03}")})).collect();
    let evaluated = evaluated(&keys.into(), json!({}), &container(&containers.into()));
    assert_eq!((evaluated.findings.len(), evaluated.finding_count), (KEPT, 260 * 256));
    assert_eq!(evaluated.findings[0].container, "c000");
    assert!(
        evaluated.verdict.message().ends_with(" And 66557 more findings."),
        "{}",
        evaluated.verdict.message()
    );
}

#[test]
fn an_expensive_template_is_not_evaluated() {
    let keys: Vec<Value> = (0..256).map(|number| json!({"name": format!("k{number:03}")})).collect();
    let items: Vec<Value> = (0..5_000)
        .map(|number| json!({"key": format!("k{:03}", number % 256), "path": format!("p{number}")}))
        .collect();
    let app = |name: usize| json!({"name": format!("c{name}"), "envFrom": [all()], "volumeMounts": [{"name": "v", "mountPath": "/v"}]});
    let pod = |containers: usize, items: &[Value]| {
        let volume = json!({"name": "v", "secret": {"secretName": "web", "items": items}});
        json!({"containers": (0..containers).map(app).collect::<Vec<_>>(), "volumes": [volume]})
    };
    let keys = Value::from(keys);

    let costly = evaluated(&keys, json!({}), &pod(2_000, &items));
    assert_eq!(costly.verdict.status, ConditionStatus::Unknown);
    assert_eq!(costly.verdict.reason, ContractReason::EvaluationLimitExceeded);
    assert!(costly.variables.is_empty());

    let nothing: Vec<Value> = (0..2_000).map(|name| json!({"name": format!("c{name}")})).collect();
    let many_findings = evaluated(&keys, json!({}), &container(&nothing.into()));
    assert_eq!(
        many_findings.verdict.reason,
        ContractReason::EvaluationLimitExceeded,
        "half a million findings"
    );

    let narrowed = evaluated(&keys, json!({"containers": ["c7"]}), &pod(2_000, &items[..2_000]));
    assert_eq!(narrowed.verdict.reason, ContractReason::WorkloadsReferenceSecret);
    let large = evaluated(&keys, json!({}), &pod(50, &items[..256]));
    assert_eq!(large.verdict.reason, ContractReason::WorkloadsReferenceSecret);
}

fn any_lookup() -> impl Strategy<Value = u8> {
    0..7_u8
}

fn lookup(kind: u8) -> Lookup<WorkloadFacts> {
    match kind {
        0 => good(),
        1 => bad(),
        2 => terminating(bad()),
        3 => Lookup::Absent,
        4 => Lookup::Forbidden,
        5 => workload(&container(
            &json!([{"name": "a", "envFrom": [all(), others()]}, {"name": "b", "env": [from_optional_key("K", "K")]}]),
        )),
        _ => Lookup::NotInInput,
    }
}

fn any_source() -> impl Strategy<Value = Value> {
    let prefix = proptest::sample::select(vec!["", "P", "P_"]);
    (any::<bool>(), prefix, any::<bool>()).prop_map(|(own, prefix, optional)| {
        let name = if own { "web" } else { "other" };
        json!({"secretRef": {"name": name, "optional": optional}, "prefix": prefix})
    })
}

proptest! {
    #[test]
    fn workload_order_does_not_matter(
        kinds in proptest::collection::vec(any_lookup(), 1..8),
        turn in 0..8_usize,
    ) {
        let mut pairs: Vec<(String, u8)> =
            kinds.iter().enumerate().map(|(index, kind)| (format!("w{index}"), *kind)).collect();
        let of = |pairs: &[(String, u8)]| {
            let names: Vec<String> = pairs.iter().map(|(name, _)| name.clone()).collect();
            let lookups: Vec<_> = pairs.iter().map(|(_, kind)| lookup(*kind)).collect();
            named(&names, &lookups)
        };

        let before = of(&pairs);
        let length = pairs.len();
        pairs.rotate_left(turn % length);
        let after = of(&pairs);

        prop_assert_eq!(before.verdict, after.verdict);
        prop_assert_eq!(before.findings, after.findings);
        prop_assert_eq!(before.variables, after.variables);
    }

    /// Whatever `envFrom` contains, the last `env` entry decides: a `secretKeyRef` delivers the key, and a literal value
    /// does not.
    #[test]
    fn the_last_env_entry_wins(sources in proptest::collection::vec(any_source(), 0..6)) {
        let keys = json!([{"name": "K", "envName": "PK"}]);
        let of = |last: Value| {
            let pod = json!({"containers": [{"name": "app", "envFrom": sources, "env": [last]}]});
            summarize(&evaluated(&keys, json!({"consumption": "EnvVars"}), &pod))
        };
        prop_assert_eq!(of(from_key("PK", "K")), Vec::<String>::new());
        let fed = sources.iter().any(|source| source["secretRef"]["name"] == "web" && source["prefix"] == "P");
        let reason = if fed { "Shadowed" } else { "ReferenceMissing" };
        prop_assert_eq!(of(literal("PK", "x")), [format!("app K {reason}")]);
    }
}
