//! Tests when the creation of a Secret counts as a change, and which Pods it restarts.

use super::super::observation::Observation;
use super::*;
use crate::objects::ObjectName;
use crate::rules::facts::{ContractFacts, Lookup, ReadFailure};
use crate::rules::secret_contract::state::{self, Report};
use crate::status::contract::of_report;

/// A contract that found no Secret at second 50. The Secret is written at second 100, and first seen at second 120.
struct Case {
    generation: i64,
    rotation: Value,
    required_keys: Value,
    /// What the check at second 50 found, and the record that it kept.
    before: Lookup<SecretFacts>,
    record: Option<Content>,
    data: Vec<(&'static str, &'static str)>,
    written: Option<Timestamp>,
    revoked_at: Option<&'static str>,
    /// The contract selects the container `app` of each.
    workloads: Vec<Lookup<WorkloadFacts>>,
}

impl Default for Case {
    fn default() -> Self {
        Self {
            generation: 1,
            rotation: json!({"restartOnChange": true}),
            required_keys: json!([]),
            before: Lookup::Absent,
            record: None,
            data: vec![("token", "made-up"), ("empty", "")],
            written: Some(at(100)),
            revoked_at: None,
            workloads: vec![env_from(true)],
        }
    }
}

impl Case {
    fn of(workloads: Vec<Lookup<WorkloadFacts>>) -> Self {
        Self { workloads, ..Self::default() }
    }

    fn record(self) -> Content {
        self.observe(|_, content| content)
    }

    /// Whether the contract may restart a workload that has a Pod from before the Secret.
    fn evaluates_as_usable(self) -> bool {
        let count = Count { oldest: Some(at(10)), ..Count::default() };
        self.observe(|observed, content| {
            observed.is_secret_usable(&observed.contract.workloads[0], Some((&content, &count)))
        })
    }

    fn observe<T>(self, inspect: impl FnOnce(&Observation<'_>, Content) -> T) -> T {
        let reference = json!({"kind": "Deployment", "name": "web", "containers": ["app"], "includeInitContainers": true});
        let object = &json!({"metadata": {"generation": self.generation}, "spec": {"secretRef": {"name": "mail"},
            "requiredKeys": self.required_keys, "rotation": self.rotation,
            "workloadRefs": vec![reference; self.workloads.len()]}});
        let contract = &EffectiveContract::of_object(object);
        let before = ContractFacts::of_secret(self.before);
        let report = Report::judge(contract, &before, &state::Settings::default(), at(50));
        let stored = of_report(&report, &SecretContractStatus::default(), 1, at(50));

        let facts = &ContractFacts {
            secret_written: self.written,
            workloads: self.workloads,
            ..ContractFacts::of_secret(Lookup::Found(secret(&self.data)))
        };
        let revoked =
            self.revoked_at.map(|time| (REVOKED_AT_ANNOTATION.into(), SecretBytes::new(time.into())));
        let secret = &SecretFacts { annotations: revoked.into_iter().collect(), ..secret(&self.data) };
        let observed = Observation {
            key: &ObjectName::default(),
            object,
            contract,
            stored: &SecretContractStatus { content: self.record, ..stored },
            report: &Report::judge(contract, facts, &state::Settings::default(), at(120)),
            facts: Some(facts),
            secret: Some(secret),
            now: at(120),
            was_watching: true,
        };
        inspect(&observed, observed.record(facts, secret, &FakeMac(0)))
    }
}

pub(super) fn secret(data: &[(&str, &str)]) -> SecretFacts {
    SecretFacts {
        name: "mail".into(),
        uid: String::new(),
        resource_version: String::new(),
        type_: "Opaque".into(),
        annotations: [].into(),
        terminating: false,
        immutable: false,
        owner_references: Vec::new(),
        data: data.iter().map(|&(key, value)| (key.into(), SecretBytes::new(value.into()))).collect(),
    }
}

fn workload(pod: &Value) -> Lookup<WorkloadFacts> {
    Lookup::Found(WorkloadFacts::of_object(&json!({"spec": {"template": {"spec": pod}}})))
}

fn container(name: &str, optional: bool) -> Value {
    json!({"name": name, "envFrom": [{"secretRef": {"name": "mail", "optional": optional}}]})
}

fn env_from(optional: bool) -> Lookup<WorkloadFacts> {
    workload(&json!({"containers": [container("app", optional)]}))
}

fn variable(key: &str) -> Lookup<WorkloadFacts> {
    let source = json!({"secretKeyRef": {"name": "mail", "key": key, "optional": true}});
    workload(&json!({"containers": [{"name": "app", "env": [{"name": "A", "valueFrom": source}]}]}))
}

fn mount(sub_path: &str, optional: bool) -> Lookup<WorkloadFacts> {
    workload(&json!({"volumes": [{"name": "v", "secret": {"secretName": "mail", "optional": optional}}],
        "containers": [{"name": "app", "volumeMounts": [{"name": "v", "subPath": sub_path}]}]}))
}

fn init_mount(restart_policy: Option<&str>) -> Lookup<WorkloadFacts> {
    workload(&json!({"volumes": [{"name": "v", "secret": {"secretName": "mail", "optional": true}}],
        "initContainers": [{"name": "app", "restartPolicy": restart_policy, "volumeMounts": [{"name": "v"}]}]}))
}

#[test]
fn a_late_secret_that_is_only_mounted_is_a_change_if_a_restart_is_needed_to_read_it() {
    for (workload, restarts, is_change, name) in [
        (mount("", true), true, true, "a plain mount"),
        (mount("", true), false, false, "the kubelet fills the volume"),
        (init_mount(None), true, true, "an init container"),
        (init_mount(None), false, true, "an init container does not run again"),
        (init_mount(Some("Always")), false, false, "a sidecar"),
        (mount("", false), true, false, "the Pods have waited"),
    ] {
        let content =
            Case { rotation: json!({"restartOnChange": restarts}), ..Case::of(vec![workload]) }.record();
        assert_eq!(content.changed_time, is_change.then_some(at(100)), "{name}");
        assert_eq!(content.restarts, is_change && restarts, "{name}");
    }
}

#[test]
fn the_fault_of_a_first_record_has_a_time_only_for_a_value_of_a_late_secret() {
    let requiring = |rule: Value| Case { required_keys: json!([rule]), ..Case::default() };
    let too_short = || requiring(json!({"name": "token", "minLength": 64}));
    for (case, time, name) in [
        (too_short(), Some(100), "an invalid value"),
        (Case { rotation: json!({}), ..too_short() }, Some(100), "without restartOnChange"),
        (Case { data: vec![("token", "")], ..too_short() }, Some(100), "only an empty value"),
        (requiring(json!({"name": "user"})), None, "an incomplete Secret"),
        (Case { before: Lookup::Found(secret(&[])), ..too_short() }, None, "older than its record"),
        (Case { generation: 2, ..too_short() }, None, "older than its contract"),
        (Case { workloads: vec![env_from(false)], ..too_short() }, None, "the Pods have waited"),
    ] {
        let content = case.record();
        assert_eq!((content.faults.len(), content.fault_time), (1, time.map(at)), "{name}");
    }
}

#[test]
fn an_invalid_value_of_a_late_secret_blocks_its_revocation_but_a_missing_key_does_not() {
    let holding = |password, user: Option<&'static str>| Case {
        required_keys: json!([{"name": "password", "minLength": 5}, {"name": "user", "minLength": 5}]),
        data: [("password", password)].into_iter().chain(user.map(|user| ("user", user))).collect(),
        ..Case::default()
    };

    for (first_user, password, user, is_usable, name) in [
        (None, "second", None, true, "the key was always missing"),
        (None, "bad", None, false, "the revocation brings an invalid password"),
        (None, "second", Some("bad"), false, "the revocation brings another invalid value"),
        (Some("bad"), "second", Some("bad"), false, "the invalid value came with the Secret"),
        (Some("bad"), "second", Some("corrected"), true, "the value is corrected"),
    ] {
        let revocation = Case {
            record: Some(holding("first", first_user).record()),
            written: Some(at(110)),
            revoked_at: Some("1970-01-01T00:01:50Z"),
            ..holding(password, user)
        };
        assert_eq!(revocation.evaluates_as_usable(), is_usable, "{name}");
    }
}

#[test]
fn an_optional_secret_changes_at_its_creation() {
    for (case, name) in [
        (Case::default(), "envFrom"),
        (Case::of(vec![variable("token")]), "a variable"),
        (Case::of(vec![mount("token", true)]), "a subPath"),
        (Case::of(vec![mount("", true), env_from(true)]), "beside an optional volume"),
        (Case::of(vec![env_from(true), variable("other")]), "only the first workload gains a value"),
        (Case::of(vec![variable("other"), env_from(true)]), "only the last workload gains a value"),
        (Case::of(vec![Lookup::Absent, env_from(true)]), "beside a missing workload"),
    ] {
        let content = case.record();
        assert_eq!((content.changed_time, content.restarts), (Some(at(100)), true), "{name}");
    }
    let reported = Case { rotation: json!({}), ..Case::default() }.record();
    assert_eq!((reported.changed_time, reported.restarts), (Some(at(100)), false));
}

#[test]
fn any_other_first_record_is_no_change() {
    let ignoring = json!({"restartOnChange": true, "ignoreKeys": ["token"]});
    let restored = Content { fingerprint: "of another UID".into(), ..Content::default() };
    let beside = |other: Value| workload(&json!({"containers": [container("app", true), other]}));
    let unselected = workload(&json!({"containers": [{"name": "app"}, container("other", true)]}));
    let unread = Lookup::Failed(ReadFailure::Status(503));

    for (case, name) in [
        (Case { before: Lookup::Found(secret(&[])), ..Case::default() }, "it was there, without a record"),
        (Case { before: Lookup::Forbidden, ..Case::default() }, "it could not be read"),
        (Case { record: Some(restored), ..Case::default() }, "a restored status"),
        (Case { generation: 2, ..Case::default() }, "an edited contract"),
        (Case { written: None, ..Case::default() }, "no time of the write"),
        (Case { data: vec![("token", "")], ..Case::default() }, "no value"),
        (Case { rotation: ignoring, ..Case::default() }, "only an ignored value"),
        (Case::of(vec![variable("empty")]), "its key is empty"),
        (Case::of(vec![variable("other")]), "its key is missing"),
        (Case::of(vec![mount("other", true)]), "its file is missing"),
        (Case { data: vec![], ..Case::of(vec![mount("", true)]) }, "the volume stays empty"),
        (Case::of(vec![unselected]), "only another container takes it"),
        (Case::of(vec![env_from(false)]), "the Pods have waited"),
        (Case::of(vec![env_from(true), mount("", false)]), "another workload has waited"),
        (Case::of(vec![beside(container("other", false))]), "another container has waited"),
        (Case::of(vec![env_from(true), workload(&json!({}))]), "another workload has no reference"),
        (Case::of(vec![env_from(true), unread]), "another workload cannot be read"),
        (Case::of(vec![Lookup::Absent]), "no workload exists"),
    ] {
        let content = case.record();
        assert_eq!((content.changed_time, content.restarts), (None, false), "{name}");
    }
}

#[test]
fn only_a_pod_that_ran_before_the_secret_is_restarted_however_short_the_delay() {
    let content = Case::default().record();
    let rollout = idle(1);
    let settings = Settings { delay: SignedDuration::ZERO, ..SETTINGS };
    let pulling = TestPod::pending("first", 90);
    let started = pulling.clone().ready_since(101);

    for (pods, now, expected) in [
        (vec![TestPod::old(), pulling.clone()], 102, ("RestartPending", Some(0))),
        (vec![started.clone()], 102, ("AllPodsCurrent", None)),
        (vec![started, pulling.clone()], 109, ("RestartPending", None)),
        (vec![pulling], 110, ("AllPodsCurrent", None)),
    ] {
        let moment = Moment { content: content.clone(), now: at(now) };
        let plan = plan::plan(vec![moment.web(&rollout, None, &pods)], &content, settings, at(now));
        assert_eq!(outcome(&plan), expected, "{} Pods at {now}", pods.len());
    }
}
