//! Installs copies of Covenant's CRDs under a separate API group for each test. Other tests' webhooks and admission policies
//! do not match that group. A test can also remove the CEL rules from its copies to store invalid objects.

use covenant::api::{Kind, crd};
use harness::rest::Rest;
use serde_json::{Value, json};

/// Copies of all of Covenant's CRDs, installed under one API group.
pub struct Copies {
    group: &'static str,
}

impl Copies {
    /// Installs the CRDs in `group`. If `loosened` is set, their CEL rules are left out.
    pub async fn install(rest: &Rest, group: &'static str, loosened: bool) -> Self {
        let copies = Self { group };
        for kind in Kind::ALL {
            let answer = rest.post(DEFINITIONS, &copies.definition(kind, loosened)).await;
            assert!(answer.warnings.is_empty(), "{answer:#?}");
            answer.success("install");
        }
        for kind in Kind::ALL {
            rest.eventually("the copy is served", &copies.collection(kind, "default"), |answer| {
                (answer.code == 200).then_some(())
            })
            .await;
        }
        copies
    }

    /// Adds the CEL rules back to the CRDs, and waits until the API server enforces them for each PostgreSQL kind.
    pub async fn tighten(&self, rest: &Rest) {
        for kind in Kind::ALL {
            let path = format!("{DEFINITIONS}/{}.{}", kind.plural(), self.group);
            let mut definition = self.definition(kind, false);
            let stored = rest.get(&path).await.success("read the definition");
            definition["metadata"]["resourceVersion"] = stored["metadata"]["resourceVersion"].clone();
            let answer = rest.put(&path, &definition).await;
            assert!(answer.warnings.is_empty(), "{answer:#?}");
            answer.success("tighten");
        }
        for (kind, spec) in [
            (Kind::PostgreSQLInstance, harness::claims::instance(json!({"endpoint": {"host": "A"}}))),
            (Kind::PostgreSQLDatabase, harness::claims::database(json!({"database": "A"}))),
            (Kind::PostgreSQLTenant, json!({})),
        ] {
            let object = self.object(kind, "probe", &spec);
            let path = format!("{}?dryRun=All", self.collection(kind, "default"));
            let end = tokio::time::Instant::now() + harness::PATIENCE;
            while rest.post(&path, &object).await.code != 422 {
                assert!(tokio::time::Instant::now() < end, "the rules of {kind} are not in force");
                tokio::time::sleep(std::time::Duration::from_millis(50)).await;
            }
        }
    }

    /// The API path of the kind's collection. `namespace` is ignored for cluster-scoped kinds.
    pub fn collection(&self, kind: Kind, namespace: &str) -> String {
        let place = if kind.namespaced() { format!("namespaces/{namespace}/") } else { String::new() };
        format!("/apis/{}/{}/{place}{}", self.group, kind.version(), kind.plural())
    }

    /// Builds an object for the copied CRD of `kind`. The object has a finalizer, so that it stays terminating after
    /// deletion.
    pub fn object(&self, kind: Kind, name: &str, spec: &Value) -> Value {
        json!({
            "apiVersion": format!("{}/{}", self.group, kind.version()),
            "kind": kind.as_str(),
            "metadata": {"name": name, "finalizers": ["definitions.test/kept"]},
            "spec": spec,
        })
    }

    fn definition(&self, kind: Kind, loosened: bool) -> Value {
        let mut definition = crd::to_value(kind).unwrap();
        definition["metadata"]["name"] = json!(format!("{}.{}", kind.plural(), self.group));
        definition["spec"]["group"] = json!(self.group);
        // Remove short names and categories, so that `kubectl` resolves them to the real CRDs only.
        definition["spec"]["names"].as_object_mut().unwrap().remove("shortNames");
        definition["spec"]["names"].as_object_mut().unwrap().remove("categories");
        if loosened {
            without_rules(&mut definition);
        }
        definition
    }
}

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

fn without_rules(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.remove("x-kubernetes-validations");
            fields.values_mut().for_each(without_rules);
        }
        Value::Array(items) => items.iter_mut().for_each(without_rules),
        _ => {}
    }
}
