//! Captures how kubectl prints errors for built-in kinds. Covenant's errors must have the same format.

use std::collections::BTreeMap;

use covenant::controlplane::Output;
use harness::rest::Cause;
use serde_json::{Value, json};

use super::kubectl::{FORMS, Form};
use crate::cluster::Cluster;

/// kubectl's error output for a refused object, with the details needed to normalize it.
pub(super) struct Printed<'a> {
    pub(super) kind: &'a str,
    pub(super) group: &'a str,
    pub(super) names: &'a [&'a str],
    pub(super) causes: &'a [Cause],
    pub(super) text: &'a str,
}

impl Printed<'_> {
    /// Returns the output with kinds, names and error messages replaced by placeholders, so that only its format remains.
    pub(super) fn form(&self) -> String {
        let mut text = self.text.to_owned();
        let full = if self.group.is_empty() {
            self.kind.to_owned()
        } else {
            format!("{}.{}", self.kind, self.group)
        };
        for name in self.names {
            text = text.replace(&format!("{full} \"{name}\""), "KIND.GROUP \"NAME\"");
            text = text.replace(&format!("{} \"{name}\"", self.kind), "KIND \"NAME\"");
        }
        let mut causes: Vec<String> =
            self.causes.iter().map(|(field, message)| format!("{field}: {message}")).collect();
        causes.sort_by_key(|cause| std::cmp::Reverse(cause.len()));
        for cause in causes {
            text = text.replace(&cause, "CAUSE");
        }
        // Collapse repeated placeholders, so that outputs with different numbers of errors compare equal.
        while text.contains("* CAUSE\n* CAUSE\n") || text.contains("CAUSE, CAUSE") {
            text = text.replace("* CAUSE\n* CAUSE\n", "* CAUSE\n").replace("CAUSE, CAUSE", "CAUSE");
        }
        text
    }
}

/// Returns two invalid Deployments as (kind, group, name, object). The first has one error, and the second has several.
fn objects() -> [(&'static str, &'static str, &'static str, Value); 2] {
    let deployment = |name: &str, spec: &Value| {
        let mut object = json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": "default"},
            "spec": {"selector": {"matchLabels": {"app": "a"}},
                "template": {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}}}});
        for (field, value) in spec.as_object().unwrap() {
            object["spec"][field] = value.clone();
        }
        object
    };
    [
        ("Deployment", "apps", "one", deployment("one", &json!({"replicas": -1}))),
        (
            "Deployment",
            "apps",
            "many",
            deployment("many", &json!({"replicas": -1, "minReadySeconds": -1, "revisionHistoryLimit": -1})),
        ),
    ]
}

/// The formats in which kubectl prints errors for built-in kinds. A format is kubectl's output with placeholders for names
/// and messages. Each kubectl command has two formats: for one error (`false` in the key), and for several (`true`).
pub(super) struct Forms(BTreeMap<(&'static str, bool), String>);

impl Forms {
    pub(super) fn look(cluster: &Cluster) -> Self {
        let mut forms = BTreeMap::new();
        for (kind, group, name, object) in objects() {
            let path = "/apis/apps/v1/namespaces/default/deployments?dryRun=All";
            let causes = cluster.block_on(cluster.rest.post(path, &object)).causes("a built-in object");
            let second = format!("{name}second");
            for form in FORMS {
                let Output { stderr, .. } = form.run(cluster, &object, &second);
                let names = [name, second.as_str()];
                let printed = Printed { kind, group, names: &names, causes: &causes, text: &stderr };
                forms.insert((form.word(), causes.len() > 1), printed.form());
            }
        }
        Self(forms)
    }

    /// Returns the expected output format of this kubectl command, for one error or for several.
    pub(super) fn of(&self, form: Form, several: bool) -> &str {
        &self.0[&(form.word(), several)]
    }
}

/// Submits invalid built-in objects, and maps each cause reason (such as `FieldValueInvalid`) to the prefix of its message.
pub(super) fn heads(cluster: &Cluster) -> BTreeMap<String, String> {
    let config_map = |metadata: Value, data: Value| {
        let mut object =
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "heads"}, "data": data});
        object["metadata"].as_object_mut().unwrap().extend(metadata.as_object().unwrap().clone());
        object
    };
    let pod = |containers: Value| json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "heads"}, "spec": {"containers": containers}});
    let conditions: Vec<Value> =
        (0..65).map(|number| json!({"name": format!("c{number}"), "expression": "true"})).collect();
    let faulty = [
        ("/api/v1/namespaces/default/configmaps", config_map(json!({}), json!({"a b": "x"}))),
        (
            "/api/v1/namespaces/default/configmaps",
            config_map(json!({"annotations": {"a": "x".repeat(300_000)}}), json!({})),
        ),
        ("/api/v1/namespaces/default/pods", pod(json!([{"name": "a"}, {"name": "a", "image": "a"}]))),
        (
            "/api/v1/namespaces/default/services",
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "heads"},
                "spec": {"type": "Odd", "ports": [{"port": 80}]}}),
        ),
        (
            "/apis/apps/v1/namespaces/default/deployments",
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "heads"},
                "spec": {"selector": {"matchLabels": {"app": "a"}},
                    "strategy": {"type": "Recreate", "rollingUpdate": {"maxSurge": 1}},
                    "template": {"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}}}}),
        ),
        (
            "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
            json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
                "metadata": {"name": "heads"}, "webhooks": [{"name": "a.b.c", "sideEffects": "None",
                    "admissionReviewVersions": ["v1"], "clientConfig": {"url": "https://a.b"}, "matchConditions": conditions}]}),
        ),
    ];
    let mut heads = BTreeMap::new();
    for (path, object) in faulty {
        let answer = cluster.block_on(cluster.rest.post(&format!("{path}?dryRun=All"), &object));
        for cause in answer.body["details"]["causes"].as_array().into_iter().flatten() {
            let (reason, message) = (cause["reason"].as_str().unwrap(), cause["message"].as_str().unwrap());
            heads.entry(reason.to_owned()).or_insert_with(|| head(message).to_owned());
        }
    }
    heads
}

/// Returns the fixed prefix of an error message, such as `Unsupported value` or `Too long: may not be more than`.
pub(super) fn head(message: &str) -> &str {
    let end = message.find(|letter: char| letter == '"' || letter.is_ascii_digit() || letter == '-');
    let start = message.get(..end.unwrap_or(message.len())).unwrap_or(message);
    match start.split_once(": ") {
        Some(("Too long", _)) => start.trim_end(),
        Some((kind, _)) => kind,
        None => start.trim_end_matches(':'),
    }
}
