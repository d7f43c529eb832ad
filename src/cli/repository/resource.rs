//! An object during a build, with the names that it had before.

use std::rc::Rc;

use crate::cli::input::object::Object;
use crate::cli::input::yaml::{Node, RepeatedKey, Tree};

/// The built-in kinds without a namespace. Like kustomize, we take every custom kind to have one.
const CLUSTER_SCOPED: [&str; 23] = [
    "APIService",
    "CSIDriver",
    "CSINode",
    "CertificateSigningRequest",
    "ClusterRole",
    "ClusterRoleBinding",
    "ComponentStatus",
    "CustomResourceDefinition",
    "FlowSchema",
    "IngressClass",
    "MutatingWebhookConfiguration",
    "Namespace",
    "Node",
    "NodeProxyOptions",
    "PersistentVolume",
    "PodSecurityPolicy",
    "PriorityClass",
    "PriorityLevelConfiguration",
    "RuntimeClass",
    "SelfSubjectAccessReview",
    "StorageClass",
    "ValidatingWebhookConfiguration",
    "VolumeAttachment",
];

/// The kind, namespace and name of an object at some time.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Id<'a> {
    pub kind: &'a str,
    /// `default` if none is written, and empty for a cluster-scoped kind.
    pub namespace: &'a str,
    pub name: &'a str,
}

/// How an object got its name.
#[derive(Clone, Default)]
pub struct History {
    /// Kind, namespace and name before each step that can change them, oldest first.
    earlier: Vec<[Rc<str>; 3]>,
    pub prefixes: Vec<Rc<str>>,
    pub suffixes: Vec<Rc<str>>,
}

#[derive(Clone)]
pub struct Resource {
    pub node: Node,
    /// Whether a generator made it, and its name gets a hash at the end.
    pub needs_hash: bool,
    pub history: Rc<History>,
    repeated: Vec<RepeatedKey>,
}

impl Resource {
    pub fn new(Tree { node, repeated }: Tree) -> Self {
        Self { node, needs_hash: false, history: Rc::default(), repeated }
    }

    /// An object that a generator made.
    pub fn generated(node: Node) -> Self {
        Self::new(Tree { node, repeated: Vec::new() })
    }

    pub fn to_object(&self) -> Object {
        Object::new(Tree { node: self.node.clone(), repeated: self.repeated.clone() })
    }

    pub fn api_version(&self) -> &str {
        self.node.text_at(&["apiVersion"])
    }

    /// The API group, which is empty for the core group, and the version.
    pub fn group_and_version(&self) -> (&str, &str) {
        self.api_version().split_once('/').unwrap_or(("", self.api_version()))
    }

    pub fn kind(&self) -> &str {
        self.node.text_at(&["kind"])
    }

    pub fn name(&self) -> &str {
        self.node.text_at(&["metadata", "name"])
    }

    /// The namespace as it is written.
    pub fn namespace(&self) -> &str {
        self.node.text_at(&["metadata", "namespace"])
    }

    /// Whether kustomize has a schema for its kind.
    pub fn is_built_in(&self) -> bool {
        let (group, _) = self.group_and_version();
        let is_ours = group.strip_suffix(".k8s.io").is_some_and(|name| !name.contains('.'));
        matches!(group, "" | "apps" | "batch" | "policy" | "autoscaling" | "rbac.authorization.k8s.io")
            || is_ours
    }

    pub fn is_cluster_scoped(&self) -> bool {
        CLUSTER_SCOPED.contains(&self.kind()) && self.is_built_in()
    }

    pub fn id(&self) -> Id<'_> {
        let namespace = match self.namespace() {
            _ if self.is_cluster_scoped() => "",
            "" => "default",
            namespace => namespace,
        };
        Id { kind: self.kind(), namespace, name: self.name() }
    }

    /// Its ids before the present one, oldest first.
    pub fn earlier_ids(&self) -> impl ExactSizeIterator<Item = Id<'_>> {
        self.history.earlier.iter().map(|[kind, namespace, name]| Id { kind, namespace, name })
    }

    /// Whether `other`, a patch or a generated object, names this object by its present id or an earlier one.
    pub fn is_named_by(&self, api_version: &str, id: Id<'_>) -> bool {
        self.api_version() == api_version
            && (self.id() == id || self.earlier_ids().any(|earlier| earlier == id))
    }

    /// Records the present id, so that patches and references can still use it.
    pub fn remember_id(&mut self) {
        let id = self.id();
        if self.earlier_ids().last() != Some(id) {
            let id = [id.kind, id.namespace, id.name].map(Rc::from);
            Rc::make_mut(&mut self.history).earlier.push(id);
        }
    }

    /// Changes the name. It keeps its position, because that is where a person would edit it.
    pub fn rename(&mut self, name: &str) {
        let path = ["metadata", "name"];
        self.remember_id();
        self.node = self.node.with_field(&path, self.node.nearest(path).with_text(name));
    }

    /// `Deployment web`, for a message.
    pub fn describe(&self) -> String {
        format!("{} {}", self.kind(), self.name())
    }
}
