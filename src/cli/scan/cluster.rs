//! `--server`: reads the cluster page by page, with the caller's own permissions.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal as _, Write as _};

use serde_json::{Value, json};

use super::inventory::Inventory;
use crate::api::Kind;
use crate::cli::exit::Failure;
use crate::cli::report::{Entry, Finding};
use crate::cli::server::Server;
use crate::rules::facts::{Lookup, ReadFailure};
use crate::rules::finding::Severity;
use crate::rules::scan::{Estate, ObjectRef, ScanReason, SecretName};

/// API version, kind and resource.
type Resource<'a> = (&'a str, &'a str, &'a str);

/// What uses Secrets. Owners come before what they own.
const USERS: [Resource<'static>; 10] = [
    ("apps/v1", "Deployment", "deployments"),
    ("apps/v1", "StatefulSet", "statefulsets"),
    ("apps/v1", "DaemonSet", "daemonsets"),
    ("batch/v1", "CronJob", "cronjobs"),
    ("argoproj.io/v1alpha1", "Rollout", "rollouts"),
    ("apps/v1", "ReplicaSet", "replicasets"),
    ("batch/v1", "Job", "jobs"),
    ("v1", "Pod", "pods"),
    ("networking.k8s.io/v1", "Ingress", "ingresses"),
    ("gateway.networking.k8s.io/v1", "Gateway", "gateways"),
];

/// The makers that can explain why a Secret is missing. The stored Secret decides, so it is no loss if they cannot be listed.
const MAKERS: [Resource<'static>; 4] = [
    ("external-secrets.io/v1beta1", "ExternalSecret", "externalsecrets"),
    ("external-secrets.io/v1", "ExternalSecret", "externalsecrets"),
    ("bitnami.com/v1alpha1", "SealedSecret", "sealedsecrets"),
    ("cert-manager.io/v1", "Certificate", "certificates"),
];

/// Scans one namespace, or all.
pub fn scan(server: &Server, namespace: Option<&str>, inventory: &mut Inventory) -> Result<(), Failure> {
    if let Some(namespace) = namespace.filter(|namespace| server.lacks_namespace(namespace)) {
        return Err(Failure::new(
            format!("the cluster has no namespace {namespace}"),
            "name another with -n, or use -A",
        ));
    }
    let mut reader = Reader { server, inventory, progress: Progress::new(), forbidden: BTreeSet::new() };
    let is_listed = reader.list_contracts(namespace, Estate::add);
    reader.inventory.estate.finish_contracts(is_listed);
    let (kind, api_version) = (Kind::PostgreSQLTenant, Kind::PostgreSQLTenant.api_version());
    for resource in
        USERS.into_iter().chain(MAKERS).chain([(api_version.as_str(), kind.as_str(), kind.plural())])
    {
        reader.list(resource, namespace, |inventory, object| {
            let reference = inventory.reference(object);
            inventory.estate.add(object, &reference);
        })?;
    }
    reader.read_coverage();
    reader.read_secrets(&[namespace])
}

/// Adds what the input lacks: the Secrets and contracts that it uses, and the workloads that use what it makes.
pub fn complete(server: &Server, inventory: &mut Inventory) -> Result<(), Failure> {
    let mut reader = Reader { server, inventory, progress: Progress::new(), forbidden: BTreeSet::new() };
    let estate = &reader.inventory.estate;
    let (of_makers, mut are_listed) = (estate.namespaces_of_makers(), true);
    for namespace in estate.namespaces_with_injection().union(&of_makers) {
        are_listed &= reader.list_contracts(Some(namespace), Estate::add_stored_contract);
    }
    reader.inventory.estate.finish_contracts(are_listed);
    reader.read_coverage();
    for namespace in of_makers {
        for resource in USERS {
            reader.list(resource, Some(&namespace), |inventory, object| {
                let reference = inventory.reference(object);
                inventory.estate.add_affected(object, &reference);
            })?;
        }
    }
    let secrets = reader.inventory.estate.secrets_to_read();
    let namespaces: BTreeSet<_> = secrets.iter().map(|secret| Some(secret.namespace.as_str())).collect();
    reader.read_secrets(&Vec::from_iter(namespaces))
}

struct Reader<'a> {
    server: &'a Server,
    inventory: &'a mut Inventory,
    progress: Progress,
    /// The users that the caller may not list.
    forbidden: BTreeSet<String>,
}

impl Reader<'_> {
    fn list(
        &mut self,
        resource: Resource<'_>,
        namespace: Option<&str>,
        mut add: impl FnMut(&mut Inventory, &Value),
    ) -> Result<(), Failure> {
        let (api_version, kind, plural) = resource;
        let listed = self.server.for_each(api_version, plural, namespace, |mut object| {
            // The items of a list of a built-in kind do not say what they are.
            if let Some(fields) = object.as_object_mut() {
                fields.extend([
                    ("apiVersion".to_owned(), json!(api_version)),
                    ("kind".to_owned(), json!(kind)),
                ]);
            }
            add(self.inventory, &object);
            self.progress.count(plural);
        });
        match listed {
            Ok(()) | Err(ReadFailure::Status(404)) => {}
            Err(_) if !USERS.contains(&resource) => {}
            Err(ReadFailure::Status(403)) => drop(self.forbidden.insert(plural.to_owned())),
            Err(failure) => {
                return Err(Failure::new(format!("cannot list {plural}: {failure}"), "try again"));
            }
        }
        Ok(())
    }

    /// Adds the contracts, and returns whether they could be listed. A cluster without the kind has none.
    fn list_contracts<T>(
        &mut self,
        namespace: Option<&str>,
        add: fn(&mut Estate, &Value, &ObjectRef) -> T,
    ) -> bool {
        let kind = Kind::SecretContract;
        let listed = self.server.for_each(&kind.api_version(), kind.plural(), namespace, |object| {
            let reference = self.inventory.reference(&object);
            add(&mut self.inventory.estate, &object, &reference);
            self.progress.count(kind.plural());
        });
        matches!(listed, Ok(()) | Err(ReadFailure::Status(404)))
    }

    /// Asks whether the cluster injects where workloads need it.
    fn read_coverage(&mut self) {
        for namespace in self.inventory.estate.namespaces_with_injection() {
            if let Some(coverage) = self.server.injection_coverage(&namespace) {
                self.inventory.estate.set_coverage(namespace, coverage);
            }
        }
    }

    /// Lists the names of the Secrets, reads those that are used, and notes what could not be listed.
    fn read_secrets(mut self, namespaces: &[Option<&str>]) -> Result<(), Failure> {
        let mut has_all_names = true;
        for namespace in namespaces {
            let listed = self.server.for_each_secret_metadata(*namespace, |name, managed_fields| {
                self.inventory.estate.add_managed_fields(&name, managed_fields);
                self.inventory.estate.add_listed(name);
                self.progress.count("names of Secrets");
            });
            has_all_names &= listed.is_ok();
        }
        let estate = &mut self.inventory.estate;
        let (present, absent): (Vec<SecretName>, _) =
            estate.secrets_to_read().into_iter().partition(|name| !has_all_names || estate.is_listed(name));
        for name in absent {
            estate.add_stored(name, Lookup::Absent);
        }
        let mut failed = None;
        self.server.read_secrets(present, |name, secret| {
            if let Lookup::Failed(failure) = &secret {
                failed = Some(format!("cannot read {name} in namespace {}: {failure}", name.namespace));
            }
            estate.add_stored(name, secret);
            self.progress.count("Secrets in use");
            failed.is_none()
        });
        if !self.forbidden.is_empty() {
            let text = format!(
                "you may not list {}, so they are not checked",
                Vec::from_iter(self.forbidden).join(", ")
            );
            let remedy = "ask for the permission, or scan one namespace with -n";
            let findings =
                vec![Finding::new(Severity::Note, ScanReason::NotReadable.as_str(), &text, remedy)];
            self.inventory.entries.push(Entry { findings, ..Entry::default() });
        }
        failed.map_or(Ok(()), |what| Err(Failure::new(what, "try again")))
    }
}

/// One line on a terminal that counts what is being read. It is erased at the end.
struct Progress {
    is_shown: bool,
    what: String,
    count: usize,
}

impl Progress {
    fn new() -> Self {
        let is_shown =
            io::stderr().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb");
        Self { is_shown, what: String::new(), count: 0 }
    }

    fn count(&mut self, what: &str) {
        if self.what != what {
            (self.what, self.count) = (what.to_owned(), 0);
        }
        self.count += 1;
        if self.count == 1 || self.count.is_multiple_of(100) {
            self.show(&format!("reading {what}: {}", self.count));
        }
    }

    fn show(&self, line: &str) {
        if self.is_shown {
            let _ = write!(io::stderr(), "\r\u{1b}[K{line}");
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.show("");
    }
}
