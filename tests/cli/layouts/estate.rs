//! The estate that every layout holds: the services `shop` and `billing`, in the environments `dev` and `prod`.
//!
//! Each service has a Deployment, a Secret, a contract and a Tenant. Both environments use the same database names.

use std::collections::BTreeMap;

use serde_json::{Value, json};

pub(super) const SERVICES: [&str; 2] = ["shop", "billing"];
pub(super) const ENVIRONMENTS: [&str; 2] = ["dev", "prod"];

/// The text of each file, by its path.
pub(super) type Files = BTreeMap<String, String>;

/// What is wrong in `prod`. `dev` is always sound.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    Sound,
    /// The Secret of `shop` lacks the key `token`.
    Key,
    /// Nothing makes that Secret.
    Maker,
    /// Its password is too short for the contract.
    Password,
    /// Both Tenants take one database.
    Database,
}

impl Fault {
    fn hits(self, fault: Self, environment: &str) -> bool {
        self == fault && environment == "prod"
    }

    /// The content of a service's Secret. `None` if nothing makes it.
    pub(super) fn values(self, service: &str, environment: &str) -> Option<Value> {
        let hits = |fault| service == "shop" && self.hits(fault, environment);
        if hits(Self::Maker) {
            return None;
        }

        let mut values =
            json!({"password": if hits(Self::Password) { "tiny" } else { "CANARY-long-enough" }});
        if !hits(Self::Key) {
            values["token"] = json!(format!("CANARY-for-{environment}"));
        }
        Some(values)
    }

    pub(super) fn database<'a>(self, service: &'a str, environment: &str) -> &'a str {
        if self.hits(Self::Database, environment) { "shop" } else { service }
    }

    pub(super) fn secret(self, service: &str, environment: &str, namespace: &str) -> Vec<Value> {
        let secret = |values| manifest("v1", "Secret", service, namespace, json!({"stringData": values}));
        self.values(service, environment).map(secret).into_iter().collect()
    }

    /// The Secrets of both services. Each states its service's name as its namespace.
    pub(super) fn secrets(self, environment: &str) -> Vec<Value> {
        SERVICES.iter().flat_map(|service| self.secret(service, environment, service)).collect()
    }

    pub(super) fn tenant(self, service: &str, environment: &str, namespace: &str) -> Value {
        tenant(service, self.database(service, environment), namespace)
    }

    /// All objects of a service except its Secret.
    pub(super) fn service(self, service: &str, environment: &str, namespace: &str) -> Vec<Value> {
        [workload(service, namespace), vec![self.tenant(service, environment, namespace)]].concat()
    }
}

/// An object with the top-level `fields`. An empty `namespace` is left out.
pub(super) fn manifest(api_version: &str, kind: &str, name: &str, namespace: &str, fields: Value) -> Value {
    let mut object =
        with(json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}}), fields);
    if !namespace.is_empty() {
        object["metadata"]["namespace"] = json!(namespace);
    }
    object
}

pub(super) fn with(mut object: Value, fields: Value) -> Value {
    object.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    object
}

/// The Deployment and the contract, which are the same in every environment.
pub(super) fn workload(service: &str, namespace: &str) -> Vec<Value> {
    let variable = |key: &str| json!({"name": key.to_uppercase(), "valueFrom": {"secretKeyRef": {"name": service, "key": key}}});
    let container = json!({"name": "app", "image": "app", "env": [variable("password"), variable("token")]});
    let deployment = json!({"spec": {"template": {"spec": {"containers": [container]}}}});

    let keys = json!([{"name": "password", "minLength": 12}, {"name": "token"}]);
    let contract = json!({"spec": {"secretRef": {"name": service}, "requiredKeys": keys}});
    vec![
        manifest("apps/v1", "Deployment", service, namespace, deployment),
        manifest("secrets.codepop.tech/v1alpha1", "SecretContract", service, namespace, contract),
    ]
}

/// The workloads of both services, each in the namespace of its name.
pub(super) fn workloads() -> Vec<Value> {
    SERVICES.iter().flat_map(|service| workload(service, service)).collect()
}

pub(super) fn tenant(name: &str, database: &str, namespace: &str) -> Value {
    let spec = json!({"spec": {"provision": {"instanceRef": {"name": "main"}, "database": database}}});
    manifest("database.ayatori.ddupan.top/v1alpha1", "PostgreSQLTenant", name, namespace, spec)
}

pub(super) fn text(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---\n{object:#}\n")).collect::<Vec<_>>().concat()
}

pub(super) fn file(path: &str, objects: &[Value]) -> Files {
    Files::from([(path.to_owned(), text(objects))])
}

/// A folder with `objects`, and a kustomization that has the further `fields`.
pub(super) fn kustomized(folder: &str, objects: &[Value], fields: Value) -> Files {
    let mut kustomization = with(json!({"resources": []}), fields);
    kustomization["resources"].as_array_mut().unwrap().push(json!("all.yaml"));

    let mut files = file(&format!("{folder}/kustomization.yaml"), &[kustomization]);
    files.extend(file(&format!("{folder}/all.yaml"), objects));
    files
}

/// `apps/base`, and `apps/ENVIRONMENT` with both services.
pub(super) fn overlays_of_environments(fault: Fault, with_secrets: bool) -> Files {
    let mut files = kustomized("apps/base", &workloads(), json!({}));
    for environment in ENVIRONMENTS {
        let mut objects = if with_secrets { fault.secrets(environment) } else { Vec::new() };
        objects.extend(SERVICES.map(|service| fault.tenant(service, environment, service)));
        files.extend(kustomized(&format!("apps/{environment}"), &objects, json!({"resources": ["../base"]})));
    }
    files
}

/// `apps/SERVICE/base` and `apps/SERVICE/envs/ENVIRONMENT`, without the Secrets.
pub(super) fn overlays_of_services(fault: Fault) -> Files {
    let mut files = Files::new();
    for service in SERVICES {
        files.extend(kustomized(&format!("apps/{service}/base"), &workload(service, ""), json!({})));
        for environment in ENVIRONMENTS {
            let folder = format!("apps/{service}/envs/{environment}");
            let fields = json!({"resources": ["../../base"], "namespace": service});
            files.extend(kustomized(&folder, &[fault.tenant(service, environment, "")], fields));
        }
    }
    files
}

/// A folder of Secrets for each environment, whose name replaces the `*` in `pattern`.
pub(super) fn secret_folders(fault: Fault, pattern: &str) -> Files {
    let folder =
        |environment| file(&(pattern.replace('*', environment) + "/all.yaml"), &fault.secrets(environment));
    ENVIRONMENTS.into_iter().flat_map(folder).collect()
}

/// `envs/ENVIRONMENT/SERVICE` and `envs/ENVIRONMENT/secrets`, without kustomizations.
pub(super) fn plain_folders(fault: Fault) -> Files {
    let mut files = secret_folders(fault, "envs/*/secrets");
    for environment in ENVIRONMENTS {
        for service in SERVICES {
            let path = format!("envs/{environment}/{service}/all.yaml");
            files.extend(file(&path, &fault.service(service, environment, "")));
        }
    }
    files
}
