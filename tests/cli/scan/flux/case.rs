//! A small Flux repository: a bootstrapped cluster deploys the folder `app`, in which the Deployment `web` takes the key `token`
//! of the Secret `mail`.

use std::collections::BTreeMap;
use std::fs;

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::repository::Repository;

/// The file with the Flux Kustomization of `app`, its source and its variables.
pub(super) const SETTINGS: &str = "cluster/app.yaml";
/// A file whose content begins with this is a link.
const LINK: &str = "-> ";

pub(super) struct Case {
    pub(super) web: Value,
    /// Null if no manifest has the Secret.
    pub(super) secret: Value,
    pub(super) secret_file: &'static str,
    /// The fields of `app/kustomization.yaml`, besides the two manifests. Null if there is no such file.
    kustomization: Value,
    /// The spec of the Flux Kustomization.
    pub(super) flux: Value,
    /// The spec of the GitRepository.
    pub(super) source: Value,
    /// The ConfigMap or Secret of `substituteFrom`, or null.
    variables: Value,
    others: BTreeMap<String, String>,
}

pub(super) fn object(api_version: &str, kind: &str, name: &str) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}})
}

pub(super) fn config_map(data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "site"}, "data": data})
}

fn flux_object(api_version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": "flux-system"}, "spec": spec})
}

fn flux_spec(path: &str) -> Value {
    json!({"path": path, "sourceRef": {"kind": "GitRepository", "name": "flux-system"}})
}

fn yaml(documents: &[&Value]) -> String {
    let documents = documents.iter().filter(|document| !document.is_null());
    documents.map(|document| format!("---\n{document:#}\n")).collect::<Vec<_>>().concat()
}

impl Default for Case {
    fn default() -> Self {
        let variable =
            json!({"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "mail", "key": "token"}}});
        let mut web = object("apps/v1", "Deployment", "web");
        web["spec"]["template"]["spec"]["containers"] = json!([{"name": "web", "env": [variable]}]);
        let mut secret = object("v1", "Secret", "mail");
        secret["stringData"]["token"] = json!("CANARY");
        let mut flux = flux_spec("./app");
        flux["targetNamespace"] = json!("shop");

        Self {
            web,
            secret,
            secret_file: "mail.yaml",
            kustomization: Value::Null,
            flux,
            source: json!({"url": "https://example.com/shop/config"}),
            variables: Value::Null,
            others: BTreeMap::new(),
        }
    }
}

impl Case {
    pub(super) fn file(&mut self, path: &str, text: &str) -> &mut Self {
        self.others.insert(path.to_owned(), text.to_owned());
        self
    }

    pub(super) fn link(&mut self, path: &str, target: &str) -> &mut Self {
        self.file(path, &format!("{LINK}{target}"))
    }

    pub(super) fn manifest(&mut self, path: &str, object: &Value) -> &mut Self {
        self.file(path, &yaml(&[object]))
    }

    /// Changes the value at a JSON pointer of the Deployment. Missing maps are created.
    pub(super) fn set(&mut self, pointer: &str, value: Value) -> &mut Self {
        *pointer.split('/').skip(1).fold(&mut self.web, |parent, step| &mut parent[step]) = value;
        self
    }

    pub(super) fn env(&mut self, value: Value) -> &mut Self {
        let env = self.web["spec"]["template"]["spec"]["containers"][0]["env"].as_array_mut().unwrap();
        env.push(json!({"name": format!("V{}", env.len()), "value": value}));
        self
    }

    pub(super) fn reference(&mut self) -> &mut Value {
        &mut self.web["spec"]["template"]["spec"]["containers"][0]["env"][0]["valueFrom"]["secretKeyRef"]
    }

    /// Gives the Secret a further key, unless it is encrypted or generated.
    pub(super) fn value(&mut self, key: &str, value: &str) -> &mut Self {
        if self.secret.is_object() && self.secret.get("sops").is_none() {
            self.secret["stringData"][key] = json!(value);
        }
        self
    }

    /// Gives the folder a kustomization, and adds `fields` to it.
    pub(super) fn kustomize(&mut self, fields: Value) -> &mut Self {
        self.kustomization["kind"] = json!("Kustomization");
        for (name, value) in fields.as_object().unwrap() {
            self.kustomization[name] = value.clone();
        }
        self
    }

    pub(super) fn variable(&mut self, name: &str, value: impl Into<Value>) -> &mut Self {
        self.flux["postBuild"]["substitute"][name] = value.into();
        self
    }

    /// Takes variables from a ConfigMap or a Secret.
    pub(super) fn variables_from(&mut self, kind: &str, entries: Value) -> &mut Self {
        self.variables = object("v1", kind, "settings");
        self.variables["metadata"]["namespace"] = json!("flux-system");
        self.variables[if kind == "Secret" { "stringData" } else { "data" }] = entries;
        self.flux["postBuild"]["substituteFrom"] = json!([{"kind": kind, "name": "settings"}]);
        self
    }

    pub(super) fn decrypt(&mut self) -> &mut Self {
        self.flux["decryption"] = json!({"provider": "sops"});
        self
    }

    pub(super) fn encrypt(&mut self, manifest: &str) -> &mut Self {
        self.secret = serde_json::from_str(manifest).unwrap();
        self.decrypt()
    }

    pub(super) fn without_secret(&mut self) -> &mut Self {
        self.secret = Value::Null;
        self
    }

    /// The content of each file, by its path.
    pub(super) fn files(&self) -> BTreeMap<String, String> {
        let flux = |name, spec| flux_object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, spec);
        let source = flux_object("source.toolkit.fluxcd.io/v1", "GitRepository", "flux-system", &self.source);
        let bootstrap = flux_spec("./cluster");
        let mut files = BTreeMap::from([
            ("cluster/sync.yaml".to_owned(), yaml(&[&flux("flux-system", &bootstrap)])),
            (SETTINGS.to_owned(), yaml(&[&flux("app", &self.flux), &source, &self.variables])),
            ("app/web.yaml".to_owned(), yaml(&[&self.web])),
        ]);

        let mut resources = vec![json!("web.yaml")];
        if !self.secret.is_null() {
            files.insert(format!("app/{}", self.secret_file), yaml(&[&self.secret]));
            resources.push(json!(self.secret_file));
        }
        if !self.kustomization.is_null() {
            let mut fields = self.kustomization.clone();
            resources.extend(fields["resources"].as_array().into_iter().flatten().cloned());
            fields["resources"] = json!(resources);
            files.insert("app/kustomization.yaml".to_owned(), yaml(&[&fields]));
        }

        files.extend(self.others.clone());
        files
    }

    /// Tells this case from the one for which an answer was stored.
    pub(super) fn digest(&self) -> String {
        data_encoding::HEXLOWER.encode(&Sha256::digest(json!(self.files()).to_string())[..4])
    }

    /// Replaces all files of `repository`.
    pub(super) fn write(&self, repository: &Repository) {
        for entry in fs::read_dir(repository.path("")).unwrap().map(Result::unwrap) {
            if entry.file_name() != ".git" {
                fs::remove_dir_all(entry.path()).or_else(|_| fs::remove_file(entry.path())).unwrap();
            }
        }

        for (path, text) in self.files() {
            repository.file(&path, &text);
            if let Some(target) = text.strip_prefix(LINK) {
                fs::remove_file(repository.path(&path)).unwrap();
                std::os::unix::fs::symlink(target, repository.path(&path)).unwrap();
            }
        }
    }
}
