//! Generates random kustomize overlays from fixed seeds, and compares Covenant's build with `kubectl kustomize`. A failure
//! prints the generated files.

use std::ops::Range;

use serde_json::{Value, json};

use super::kubectl::compare;

/// The Secret names to choose from. The list is short, so that patches, generators and references often use the same Secret.
const SECRETS: [&str; 3] = ["mail", "db", "tls"];

/// Generates the files of one random test case.
struct Generator {
    random: fastrand::Rng,
    files: Vec<String>,
    /// The names of the Secrets that a `secretGenerator` in this test case has already created.
    generated: Vec<&'static str>,
}

impl Generator {
    fn below(&mut self, bound: usize) -> usize {
        self.random.usize(..bound)
    }

    fn one_in(&mut self, cases: usize) -> bool {
        self.below(cases) == 0
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())].clone()
    }

    /// Picks a random non-empty subset of `names`, and returns a JSON array with one `item` for each.
    fn some(&mut self, names: &[&str], mut item: impl FnMut(&mut Self, &str) -> Value) -> Value {
        let first = self.below(names.len());
        let names = names.iter().cycle().skip(first).take(1 + self.below(names.len()));
        names.map(|name| item(self, name)).collect()
    }

    fn file(&mut self, path: &str, documents: &[Value]) {
        let documents: Vec<_> = documents.iter().map(|document| format!("---\n{document}")).collect();
        self.files.push(format!("== {path}\n{}", documents.join("\n")));
    }

    fn variable(&mut self, name: &str) -> Value {
        let reference = json!({"name": self.pick(&SECRETS), "key": self.pick(&["user", "password"])});
        json!({"name": name, "valueFrom": {"secretKeyRef": reference}})
    }

    fn pod_spec(&mut self, is_patch: bool) -> Value {
        let or_deleted = |this: &mut Self, item: Value| {
            if is_patch && this.one_in(5) { json!({"name": item["name"], "$patch": "delete"}) } else { item }
        };
        let containers = self.some(&["web", "proxy"], |this, name| {
            let env = this.some(&["A", "B", "C"], |this, name| {
                let variable = this.variable(name);
                or_deleted(this, variable)
            });
            let from = this.some(&SECRETS, |_, name| json!({"secretRef": {"name": name}}));
            let env = if is_patch && this.one_in(8) { Value::Null } else { env };
            if this.one_in(2) {
                json!({"name": name, "env": env})
            } else {
                json!({"name": name, "env": env, "envFrom": from})
            }
        });
        let volumes = self.some(&["a", "b"], |this, name| {
            let volume = json!({"name": name, "secret": {"secretName": this.pick(&SECRETS)}});
            or_deleted(this, volume)
        });
        json!({"containers": containers, "volumes": volumes, "imagePullSecrets": self.some(&SECRETS, |_, name| json!({"name": name}))})
    }

    /// Generates one of the five objects in the kustomize base; `index` selects which. With `is_patch`, generates a
    /// strategic merge patch for that object instead.
    fn object(&mut self, index: usize, is_patch: bool) -> Value {
        let template = json!({"template": {"spec": self.pod_spec(is_patch)}});
        let keys = self.some(&["user", "password"], |_, key| json!({"secretKey": key}));
        let (api_version, kind, name, spec) = match index {
            0 => ("apps/v1", "Deployment", "web", template),
            1 => ("apps/v1", "StatefulSet", "store", template),
            2 => ("batch/v1", "CronJob", "report", json!({"jobTemplate": {"spec": template}})),
            3 => ("external-secrets.io/v1", "ExternalSecret", "db", json!({"data": keys})),
            _ => (
                "networking.k8s.io/v1",
                "Ingress",
                "web",
                json!({"tls": [{"secretName": self.pick(&SECRETS)}]}),
            ),
        };
        let labels = json!({"tier": self.pick(&["front", "back"])});
        json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "labels": labels}, "spec": spec})
    }

    fn operation(&mut self) -> Value {
        let path = |rest: &str| format!("/spec/template/spec/{rest}");
        let name = format!("V{}", self.below(1_000_000));
        match self.below(8) {
            0 | 1 => json!({"op": "add", "path": path("containers/0/env/-"), "value": self.variable(&name)}),
            2 => json!({"op": "add", "path": path("containers/0/env/0"), "value": self.variable(&name)}),
            3 => json!({"op": "remove", "path": path("containers/0/env/0")}),
            4 => {
                json!({"op": "replace", "path": path("volumes/0/secret/secretName"), "value": self.pick(&SECRETS)})
            }
            5 => json!({"op": "add", "path": "/metadata/annotations/note", "value": name}),
            6 => json!({"op": "copy", "from": path("containers"), "path": path("initContainers")}),
            _ => json!({"op": "replace", "path": "/metadata/name", "value": name.to_lowercase()}),
        }
    }

    fn patch(&mut self) -> Value {
        let target = self.pick(&[
            json!({"kind": "Deployment"}),
            json!({"group": "apps", "name": "web|store"}),
            json!({"kind": "StatefulSet", "namespace": "one"}),
            json!({"group": "apps", "labelSelector": "tier=front"}),
            json!({"group": "apps", "name": "a-.*"}),
        ]);
        let index = self.below(5);
        match self.below(3) {
            0 => json!({"patch": self.object(index, true).to_string()}),
            1 => json!({"patch": self.object(0, true).to_string(), "target": target}),
            _ => json!({"patch": json!([self.operation(), self.operation()]).to_string(), "target": target}),
        }
    }

    /// Generates random fields for a kustomization or component: patches, namespace, name prefix and suffix, labels and a
    /// `secretGenerator`.
    fn changes(&mut self) -> Value {
        let mut fields = json!({"patches": (0..self.below(3)).map(|_| self.patch()).collect::<Value>()});
        for (field, values) in
            [("namespace", ["one", "two"]), ("namePrefix", ["a-", "b-"]), ("nameSuffix", ["-x", "-y"])]
        {
            if self.one_in(3) {
                fields[field] = json!(self.pick(&values));
            }
        }
        if self.one_in(4) {
            fields["labels"] = json!([{"pairs": {"tier": "front"}, "includeSelectors": self.one_in(2)}]);
        }
        let name = self.pick(&SECRETS);
        let behavior =
            if self.generated.contains(&name) { self.pick(&["merge", "replace"]) } else { "create" };
        let literal = format!("{}={}", self.pick(&["user", "password"]), "x".repeat(self.below(80)));
        let options = json!({"disableNameSuffixHash": self.one_in(4)});
        fields["secretGenerator"] =
            json!([{"name": name, "behavior": behavior, "literals": [literal], "options": options}]);
        self.generated.push(name);
        fields
    }

    /// Generates one test case: a base and one or two overlays on top of it, each of which may include a component.
    fn case(seed: u64) -> String {
        let mut this =
            Self { random: fastrand::Rng::with_seed(seed), files: Vec::new(), generated: Vec::new() };
        let objects: Vec<_> = (0..5).map(|index| this.object(index, false)).collect();
        this.file("base/objects.yaml", &objects);
        let mut resource = "objects.yaml".to_owned();
        for folder in this.pick(&[&["base", "top"][..], &["base", "middle", "top"]]) {
            let mut fields = this.changes();
            fields["resources"] = json!([resource]);
            if this.one_in(3) {
                let mut component = this.changes();
                component["kind"] = json!("Component");
                this.file(&format!("{folder}-component/kustomization.yaml"), &[component]);
                fields["components"] = json!([format!("../{folder}-component")]);
            }
            this.file(&format!("{folder}/kustomization.yaml"), &[fields]);
            resource = format!("../{folder}");
        }
        this.files.join("\n")
    }
}

fn compare_seeds(seeds: Range<u64>) {
    let all = seeds.clone().count();
    let built = seeds.filter(|seed| compare(&Generator::case(*seed))).count();
    assert!(built * 2 > all, "only {built} of {all} cases build, so little was compared");
}

#[test]
#[ignore = "slow"]
fn random_overlays_are_as_in_kustomize() {
    compare_seeds(0..25);
}

#[test]
#[ignore = "slow"]
fn many_random_overlays_are_as_in_kustomize() {
    compare_seeds(25..300);
}
