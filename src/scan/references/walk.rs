//! Walks all fields of an object and applies the rules in `grammar`, to find the Secrets that it reads or creates.

use serde_json::{Map, Value};

use super::grammar::{self, Field, HELM_VALUES, HelmValues, Meaning, OTHER_STORES, Shape, normalize};
use super::keys::{self, Key};
use super::scope::{Below, Scope, confidence, expand_release_name, valid_namespace};
use super::{Confidence, Mentions, Reference, ingress};
use crate::api::postgresql_instance::effective::{DEFAULT_PASSWORD_KEY, DEFAULT_USERNAME_KEY};
use crate::format::is_dns_subdomain;
use crate::rules::facts::WorkloadFacts;
use crate::scan::collect::user::controller;
use crate::scan::makers::{self, Maker};
use crate::scan::unknown::is_unknown;
use crate::scan::{ObjectRef, SecretName, items_at, step, word, word_at};

/// Fields nested deeper than this are ignored, so that no input can overflow the stack.
const MAX_DEPTH: usize = 200;

pub(super) fn walk(object: &Value, reference: &ObjectRef) -> Mentions {
    let group = reference.group();
    let kind = reference.kind.as_str();
    if grammar::is_skipped_kind(group, kind) {
        return Mentions::default();
    }
    let Some(fields) = object.as_object() else { return Mentions::default() };

    // A missing namespace means "cluster-scoped" only for an object read from the cluster. A manifest may simply omit it.
    let is_stored = word_at(object, "/metadata/uid").is_some();
    let is_cluster_scoped = is_stored && word_at(object, "/metadata/namespace").is_none();
    let is_stored_cluster_kind = is_stored && kind.starts_with("Cluster");
    let is_anywhere =
        is_cluster_scoped || (grammar::reads_any_namespace(group, kind) && !is_stored_cluster_kind);
    let scope = Scope {
        group,
        namespace: if is_anywhere { SecretName::ANY_NAMESPACE } else { &reference.namespace },
        // Templates and operator-owned objects are often old revisions or unused copies. A broken reference in them may do
        // no harm.
        may_be_unused: kind.ends_with("Template") || controller(object).is_some(),
        ..Scope::default()
    };

    let mut walk = Walk {
        object,
        reference,
        values: HELM_VALUES.iter().find(|values| values.kind == kind),
        skips_values: is_stored && deploys_to_other_cluster(object),
        path: Vec::new(),
        found: Mentions::default(),
    };
    walk.fields(fields, "", scope);
    walk.found
}

/// Whether a Flux HelmRelease or an Argo CD Application installs its chart in a different cluster.
fn deploys_to_other_cluster(object: &Value) -> bool {
    object.pointer("/spec/kubeConfig").is_some()
        || word_at(object, "/spec/destination/name").is_some_and(|name| name != "in-cluster")
        || word_at(object, "/spec/destination/server").is_some_and(|it| !it.contains("kubernetes.default"))
}

enum Step<'a> {
    Field(&'a str),
    Item(usize),
}

struct Walk<'a> {
    object: &'a Value,
    reference: &'a ObjectRef,
    values: Option<&'static HelmValues>,
    skips_values: bool,
    path: Vec<Step<'a>>,
    found: Mentions,
}

type Fields = Map<String, Value>;

impl<'a> Walk<'a> {
    fn fields(&mut self, map: &'a Fields, parent: &str, scope: Scope<'_>) {
        for (written, value) in map {
            let is_text = value.is_string();
            // Skip upper-case fields such as `SECRET_NAME`. They are environment variables, not references.
            let is_variable = is_text && !written.bytes().any(|letter| letter.is_ascii_lowercase());
            if is_variable || !(is_text || value.is_object() || value.is_array()) {
                continue;
            }
            let name = normalize(written);
            let field = Field { parent, name: &name };
            self.path.push(Step::Field(written));
            if is_text {
                self.value(field, value, map, scope);
            } else if field.is_skipped() {
                self.annotations(field, value, map, scope);
            } else {
                self.enter(field, value, map, scope);
            }
            self.path.pop();
        }
    }

    /// Descends into a map or a list, after updating the scope according to the field's name.
    fn enter(&mut self, field: Field<'_>, value: &'a Value, siblings: &'a Fields, scope: Scope<'_>) {
        if let Some(values) = self.values.filter(|it| scope.release.is_none() && field.is_any(it.fields)) {
            let namespace = word_at(self.object, values.namespace);
            let name = &self.reference.name;
            let release = match (text(siblings, "releaseName"), namespace) {
                (Some(release), _) => release.to_owned(),
                (None, Some(namespace)) if values.kind == "HelmRelease" => format!("{namespace}-{name}"),
                (None, _) => name.clone(),
            };

            let namespace = namespace.map_or(scope.namespace, |it| valid_namespace(it, scope));
            let scope = Scope { namespace, release: Some(&release), may_be_unused: true, ..scope };
            if !self.skips_values {
                self.value(field, value, siblings, scope);
            }
            return;
        }

        let below = if matches!(scope.below, Below::Output) {
            if field.name.contains("store") {
                return;
            }
            Below::Output
        } else if field.name == "configmaps" {
            Below::ConfigMaps
        } else if field.name.len() >= "keyvault".len() && field.is_any(OTHER_STORES) {
            Below::OtherStore
        } else {
            scope.below
        };
        self.value(field, value, siblings, Scope { below, ..scope });
    }

    fn value(&mut self, field: Field<'_>, value: &'a Value, siblings: &'a Fields, scope: Scope<'_>) {
        if self.path.len() > MAX_DEPTH {
            return;
        }
        match value {
            Value::String(name) => self.text(field, name, siblings, scope),
            Value::Object(map) if !is_switched_off(map) => self.map(field, value, map, scope),
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.path.push(Step::Item(index));
                    self.value(field, item, siblings, scope);
                    self.path.pop();
                }
            }
            _ => {}
        }
    }

    fn map(&mut self, field: Field<'_>, value: &'a Value, map: &'a Fields, scope: Scope<'_>) {
        if map.contains_key("apiVersion") && map.contains_key("kind") && map.contains_key("metadata") {
            return self.embedded_object(value, map, scope);
        }

        let fits = |shape: Shape| match (shape, scope.below) {
            (Shape::Selector, Below::ConfigMaps) | (Shape::OfType, Below::OtherStore) => false,
            _ => shape.fits(map),
        };
        let rule = field.rule(fits);
        let is_generated = rule.is_some() && map.get("generate") == Some(&Value::Bool(true));
        if is_generated || scope.below == Below::Output || matches!(rule, Some((Meaning::Output, _))) {
            return match text(map, "secretName").or_else(|| text(map, "name")) {
                Some(name) => self.output(name, namespace_in(map, scope), text(map, "key"), scope),
                None => self.fields(map, field.name, Scope { below: Below::Output, ..scope }),
            };
        }

        if let (Some((meaning, shape)), Some(name)) = (rule, text(map, "name")) {
            let is_list_of_secrets = field.name == "secrets";
            // Treat the reference as uncertain if it may not need an existing Secret. With `create` or `data`, a chart may
            // create the Secret itself. A deeply nested `secrets` list often names entries of an external store, not
            // Kubernetes Secrets.
            let is_uncertain = ["create", "data"].iter().any(|field| map.contains_key(*field))
                || (is_list_of_secrets && self.depth() > 2);
            let meaning = if is_uncertain { Meaning::Weak } else { meaning };

            let mut keys = if meaning == Meaning::Sure || shape == Shape::Selector {
                keys::of_map(map)
            } else {
                Vec::new()
            };
            if field.is_any(&["spec>valuesfrom"]) && !map.contains_key("valuesKey") {
                keys.push(("values.yaml", "/name".to_owned()));
            }
            if field.name == "admincredentialref" && self.reference.kind == "PostgreSQLInstance" {
                let defaults = [("usernameKey", DEFAULT_USERNAME_KEY), ("passwordKey", DEFAULT_PASSWORD_KEY)];
                let defaults = defaults.into_iter().filter(|(field, _)| !map.contains_key(*field));
                keys.extend(defaults.map(|(_, key)| (key, "/name".to_owned())));
            }

            // A Secret in a ServiceAccount's top-level `secrets` list need not exist, so that reference may have no effect.
            let may_be_unused = scope.may_be_unused || (is_list_of_secrets && self.depth() == 1);
            let scope = Scope { may_be_unused, ..scope };
            let at = pointer(&self.path);
            let secret = SecretName::new(namespace_in(map, scope), &expand_release_name(name, scope));
            let paths = (format!("{at}/name"), at.as_str());
            self.push(field, secret, (meaning, scope), map, paths, keys);
        }

        self.fields(map, field.name, scope);
    }

    fn text(&mut self, field: Field<'_>, name: &str, siblings: &'a Fields, scope: Scope<'_>) {
        // Fast path: skip field names shorter than "secret". Most names are, and no rule for string fields matches them.
        if field.name.len() < "secret".len() || name.is_empty() || scope.below == Below::OtherStore {
            return;
        }
        if field.name == "secretproviderclass" {
            if self.is_in_unmounted_volume() {
                return;
            }
            return self
                .found
                .mounted_classes
                .push(SecretName::new(scope.namespace, &expand_release_name(name, scope)));
        }

        let Some(meaning) = field.meaning_of_text(scope.group) else { return };
        let is_volsync = self.reference.group() == "volsync.backube";
        if field.name.ends_with("key") || (field.name == "repository" && !is_volsync) {
            return;
        }

        let own_namespace = field.name.strip_suffix("name").map(|stem| format!("{stem}namespace"));
        let own_namespace = siblings.iter().find(|(it, _)| own_namespace == Some(normalize(it)));
        let namespace = match own_namespace.and_then(|(_, it)| it.as_str()).filter(|it| !it.is_empty()) {
            Some(namespace) => valid_namespace(namespace, scope),
            None => namespace_in(siblings, scope),
        };
        if meaning == Meaning::Output || scope.below == Below::Output {
            return self.output(name, namespace, None, scope);
        }

        // Treat the reference as uncertain if the Secret may be created here rather than read. A chart may do that with
        // `create: true`. Some kinds also use `spec.secretName` to name a Secret that they create.
        let is_uncertain = siblings.get("create") == Some(&Value::Bool(true))
            || (field.is_any(&["spec>secretname"]) && self.depth() == 2);
        let meaning = if is_uncertain { Meaning::Weak } else { meaning };

        let (keys, parent) = match self.path.split_last() {
            Some((Step::Field(_), parent)) => {
                (keys::beside(field, siblings, meaning == Meaning::Sure), pointer(parent))
            }
            _ => (Vec::new(), String::new()),
        };
        let secret = SecretName::new(namespace, &expand_release_name(name, scope));
        self.push(field, secret, (meaning, scope), siblings, (pointer(&self.path), &parent), keys);
    }

    /// Records a reference. `path` is the JSON pointer to the Secret's name, and `parent` points to the enclosing `map`.
    fn push(
        &mut self,
        field: Field<'_>,
        secret: SecretName,
        (meaning, scope): (Meaning, Scope<'_>),
        map: &Fields,
        (path, parent): (String, &str),
        keys: Vec<Key<'_>>,
    ) {
        let assumes_namespace = secret.namespace == self.reference.namespace
            && scope.release.is_none()
            && !grammar::reads_own_namespace(self.reference.group())
            && !["namespace", "secretNamespace"].iter().any(|field| map.contains_key(*field));
        self.found.references.push(Reference {
            secret,
            path,
            keys: keys.into_iter().map(|(key, path)| (key.to_owned(), format!("{parent}{path}"))).collect(),
            confidence: confidence(meaning, scope),
            assumes_namespace,
            is_optional: map.get("optional") == Some(&Value::Bool(true)),
            is_for_kubelet: field.name == "imagepullsecrets",
        });
    }

    fn output(&mut self, name: &str, namespace: &str, key: Option<&str>, scope: Scope<'_>) {
        let maker =
            Maker { listed_keys: key.map(str::to_owned).into_iter().collect(), ..makers::named(name) };
        self.add_output(maker, namespace, scope);
    }

    fn add_output(&mut self, maker: Maker, namespace: &str, scope: Scope<'_>) {
        let secret = expand_release_name(&maker.secret, scope);
        if is_dns_subdomain(&secret) || is_unknown(&secret) {
            let maker = Maker { secret, is_byproduct: true, ..maker };
            self.found.outputs.push(maker.in_namespace(namespace));
        }
    }

    /// Records the Secrets that annotations ask an operator to create, and those that they name for an ingress controller.
    fn annotations(&mut self, field: Field<'_>, value: &Value, siblings: &Fields, scope: Scope<'_>) {
        let (annotations, tls) = match field.name {
            // Read `spec.tls` only for nested objects. `makers::table` already handles it for the top-level object.
            "metadata" => {
                let spec = if self.path.len() > 1 { siblings.get("spec") } else { None };
                (value.get("annotations"), spec.and_then(|spec| spec.get("tls")))
            }
            name if name.ends_with("annotations") => (Some(value), siblings.get("tls")),
            _ => return,
        };

        let Some(annotations) = annotations else { return };
        for maker in makers::of_annotations(annotations, tls) {
            self.add_output(maker, scope.namespace, scope);
        }

        if self.reference.kind != "Ingress" && scope.release.is_none() {
            return;
        }
        for named in ingress::secrets(annotations) {
            let map = if field.name == "metadata" { "/annotations" } else { "" };
            let path = format!("{}{map}{}", pointer(&self.path), step(named.annotation));
            let namespace = named.namespace.map_or(scope.namespace, |it| valid_namespace(it, scope));
            self.found.references.push(Reference {
                secret: SecretName::new(namespace, &expand_release_name(named.name, scope)),
                keys: named.key.map(|key| (key.to_owned(), path.clone())).into_iter().collect(),
                path,
                // The Ingress may be served by a controller that ignores this annotation.
                confidence: Confidence::MaybeUnused,
                is_optional: false,
                assumes_namespace: false,
                is_for_kubelet: false,
            });
        }
    }

    /// Searches a manifest that is embedded in another object. A chart or an operator decides whether and where it is
    /// applied, so its references may have no effect.
    fn embedded_object(&mut self, value: &'a Value, map: &'a Fields, scope: Scope<'_>) {
        let mut inner = ObjectRef::new(value, scope.namespace, self.reference.id);
        inner.name = expand_release_name(&inner.name, scope);
        let namespace = if grammar::reads_any_namespace(inner.group(), &inner.kind) {
            SecretName::ANY_NAMESPACE
        } else if let Some(namespace) = word(map.get("metadata"), "namespace") {
            valid_namespace(namespace, scope)
        } else {
            scope.namespace
        };
        let scope =
            Scope { group: inner.group(), namespace, may_be_unused: true, below: Below::Other, ..scope };

        for maker in makers::of_embedded(value, &inner) {
            self.add_output(maker, namespace, scope);
        }
        if !grammar::is_skipped_kind(inner.group(), &inner.kind) {
            self.fields(map, "", scope);
        }
    }

    /// Whether the current position is in a volume of the object's own Pod template that no container mounts. The kubelet
    /// skips such a volume.
    fn is_in_unmounted_volume(&self) -> bool {
        let pod_path = WorkloadFacts::pod_spec_path(&self.reference.kind);
        let Some([Step::Field("volumes"), Step::Item(index), ..]) = self.path.get(pod_path.len()..) else {
            return false;
        };
        let Some(pod) = self.object.pointer(&format!("/{}", pod_path.join("/"))) else { return false };
        let Some(volume) = word_at(pod, &format!("/volumes/{index}/name")) else { return false };

        let containers = items_at(pod, "/initContainers").chain(items_at(pod, "/containers"));
        let mut mounts = containers.flat_map(|container| items_at(container, "/volumeMounts"));
        pod.get("containers").is_some() && !mounts.any(|mount| word_at(mount, "/name") == Some(volume))
    }

    /// The nesting depth of the current position, counting fields but not list indices.
    fn depth(&self) -> usize {
        self.path.iter().filter(|step| matches!(step, Step::Field(_))).count()
    }
}

/// Whether a map has `enabled: false`, or configures TLS passthrough, which needs no certificate.
fn is_switched_off(map: &Fields) -> bool {
    map.get("enabled") == Some(&Value::Bool(false))
        || text(map, "mode").is_some_and(|mode| mode.eq_ignore_ascii_case("passthrough"))
}

fn text<'a>(map: &'a Fields, field: &str) -> Option<&'a str> {
    map.get(field)?.as_str().filter(|text| !text.is_empty())
}

fn namespace_in<'a>(map: &'a Fields, scope: Scope<'a>) -> &'a str {
    let written = text(map, "secretNamespace").or_else(|| text(map, "namespace"));
    written.map_or(scope.namespace, |namespace| valid_namespace(namespace, scope))
}

fn pointer(path: &[Step<'_>]) -> String {
    let mut pointer = String::new();
    for it in path {
        match it {
            Step::Field(name) if name.contains(['~', '/']) => pointer += &step(name),
            Step::Field(name) => pointer.extend(["/", name]),
            Step::Item(index) => pointer.extend(["/", &index.to_string()]),
        }
    }
    pointer
}
