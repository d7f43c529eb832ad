//! Remedies for a contract whose Secret is managed by a PostgreSQLTenant, an ExternalSecret or a similar object.

use std::collections::HashMap;
use std::rc::Rc;

use serde_json::Value;

use super::advice::Remedy;
use super::restarts::lacks_taken_key;
use super::subject::Subject;
use crate::api::Kind;
use crate::api::conditions::{ContractReason, TenantReason};
use crate::api::postgresql_tenant::requests::Request;
use crate::api::secret_contract::{EffectiveContract, SecretContractStatus};
use crate::cli::json::{conditions, name_of, namespace_of, text_at};
use crate::cli::server::Server;
use crate::cli::view::{TenantView, status_of};
use crate::format::is_dns_subdomain;
use crate::format::shell::quote;
use crate::rules::facts::Lookup;
use crate::scan::ObjectRef;
use crate::scan::collect::cluster::Failures;
use crate::scan::makers::{Maker, TABLE, plural, rows_of};

/// Corrects the advice for contracts whose Secret is managed by another object. The default advice is to create or edit the
/// Secret by hand, but such a change would be overwritten or refused.
pub(super) fn advise(server: &Server, subjects: &mut [Subject]) {
    // Caches of each namespace's Tenants and other makers. A list is empty if the user may not read it.
    let mut tenants = HashMap::new();
    let mut makers = HashMap::new();
    for Subject { object: contract, report, .. } in subjects {
        let Some(namespace) = &report.namespace else { continue };
        let Some(secret) = EffectiveContract::of_object(contract).secret_name else { continue };

        for problem in &mut report.problems {
            let list = || {
                let all = server.list(Kind::PostgreSQLTenant, Some(namespace)).unwrap_or_default();
                Tenants::new(all, namespace)
            };
            let tenants = tenants.entry(namespace.clone()).or_insert_with(list);
            let tenant = tenants.by_secret.get(secret);
            let mut maker = None;
            let remedy = if let Some(tenant) = tenant {
                of_delivered(&problem.reason, contract, tenant)
            } else {
                let list = || by_secret(list_makers(server, namespace), namespace);
                maker = makers.entry(namespace.clone()).or_insert_with(list).get(secret);
                let is_edit = problem.reason == ContractReason::KeysInvalid.as_str()
                    && EffectiveContract::of_object(contract).external_secret.is_none();
                let in_place_of_edit = || is_edit.then(|| of_secret(server, namespace, secret)).flatten();
                maker.and_then(|maker| of_maker(&problem.reason, maker)).or_else(in_place_of_edit)
            };

            if let Some(remedy) = remedy {
                problem.remedy = Some(remedy);
                if problem.reason == ContractReason::SecretNotFound.as_str() {
                    // Replace the condition's message: its generic advice does not apply to a Secret that another object
                    // creates.
                    problem.faults = vec![format!("Secret \"{secret}\" does not exist")];
                }
                problem.faults.extend(maker.and_then(|maker| failure_of(maker, namespace)));
            } else if problem.reason == ContractReason::SecretNotFound.as_str() {
                problem.faults.extend(tenants.mistaken_for(secret));
            }
        }
    }
}

/// The Tenants of one namespace.
struct Tenants {
    by_secret: HashMap<String, Rc<Value>>,
    /// The name of each Tenant's Secret, by the Tenant's name.
    delivered: HashMap<String, String>,
}

impl Tenants {
    fn new(mut all: Vec<Value>, namespace: &str) -> Self {
        let names = |tenant: &Value| {
            Some((name_of(tenant).to_owned(), TenantView::of(tenant).parsed.status.secret_name?))
        };
        let delivered = all.iter().filter_map(names).collect();
        all.retain(|tenant| !is_name_taken(tenant));
        Self { by_secret: by_secret(all, namespace), delivered }
    }

    /// Names the Secret of a Tenant, if a contract has the name of that Tenant as its `secret`.
    fn mistaken_for(&self, secret: &str) -> Option<String> {
        let delivered = self.delivered.get(secret)?;
        Some(format!("PostgreSQLTenant \"{secret}\" delivers Secret \"{delivered}\": did you mean that?"))
    }
}

/// For each Secret, the first of `objects` that creates it.
fn by_secret(objects: Vec<Value>, namespace: &str) -> HashMap<String, Rc<Value>> {
    let mut index = HashMap::new();
    for object in objects.into_iter().map(Rc::new) {
        let makers = Maker::of_object(&object, &ObjectRef::new(&object, namespace, 0));
        let reported = text_at(&object, "/status/secretName").to_owned();
        for secret in makers.into_iter().map(|maker| maker.secret).chain([reported]) {
            index.entry(secret).or_insert_with(|| Rc::clone(&object));
        }
    }
    index
}

/// Whether `tenant` reports that the Secret with the name that it wants is not its own.
fn is_name_taken(tenant: &Value) -> bool {
    conditions(tenant).iter().any(|condition| condition.reason == TenantReason::SecretNameTaken.as_str())
}

fn list_makers(server: &Server, namespace: &str) -> Vec<Value> {
    let mut makers = server.external_secrets(namespace);
    for row in TABLE.iter().filter(|row| row.advice.is_some() && row.kind != "ExternalSecret") {
        let Some(version) = row.versions.first() else { continue };
        let api_version = format!("{}/{version}", row.group);
        // The kind may not be installed, or the user may not list it. The advice then stays general.
        let _ = server.for_each(&api_version, &plural(row.kind), Some(namespace), |maker| makers.push(maker));
    }
    makers
}

/// Says that `maker` reports a failure, and why.
fn failure_of(maker: &Value, namespace: &str) -> Option<String> {
    let reference = ObjectRef::new(maker, namespace, 0);
    let mut failures = Failures::default();
    failures.add(maker, &reference, None);
    Some(format!("{reference} reports a failure: {}", failures.cause(&reference)?))
}

fn of_maker(reason: &str, maker: &Value) -> Option<Remedy> {
    let kind = text_at(maker, "/kind");
    let advice = rows_of(kind).find_map(|row| row.advice)?;
    let step = match ContractReason::from_word(reason)? {
        ContractReason::SecretNotFound => advice.missing,
        ContractReason::KeysInvalid => advice.invalid,
        _ => return None,
    };

    let command = describe(namespace_of(maker), kind, name_of(maker));
    Some(Remedy { step, command: Some(command), is_in_messages: false })
}

/// The remedy for invalid keys, if the Secret shows that `kubectl edit` would fail or do harm.
fn of_secret(server: &Server, namespace: &str, name: &str) -> Option<Remedy> {
    let remedy = |step, command| Some(Remedy { step, command, is_in_messages: false });
    let Lookup::Found(secret) = server.secret(namespace, name) else {
        return remedy(ContractReason::KeysInvalid.next_step(), None);
    };

    if let Some(owner) = secret.owner_references.iter().find(|owner| owner.controller) {
        let step = rows_of(&owner.kind).find_map(|row| row.advice).map_or(
            "another object manages this Secret and may undo edits of it; correct that object, or the contract's rules",
            |advice| advice.invalid,
        );
        return remedy(step, Some(describe(namespace, &owner.kind, &owner.name)));
    }
    if secret.immutable {
        let step = "the Secret is immutable; create a corrected one with a new name, and use that name first in the \
            workloads and then in spec.secretRef. Or change the contract's rules";
        return remedy(step, None);
    }

    // An annotation can hold a secret, so only a name is shown.
    let name_in = |key| {
        std::str::from_utf8(secret.annotations.get(key)?.expose()).ok().filter(|it| is_dns_subdomain(it))
    };
    let release = name_in("meta.helm.sh/release-name")?;
    let place = quote(name_in("meta.helm.sh/release-namespace").unwrap_or(namespace));
    remedy(
        "a Helm release manages this Secret, and an edit would break its next upgrade; correct the contract's rules, or \
         upgrade this release with corrected values",
        Some(format!("helm --namespace {place} history {release}")),
    )
}

fn describe(namespace: &str, kind: &str, name: &str) -> String {
    format!(
        "kubectl --namespace {} describe {} {}",
        quote(namespace),
        quote(&kind.to_ascii_lowercase()),
        quote(name)
    )
}

fn of_delivered(reason: &str, contract: &Value, tenant: &Value) -> Option<Remedy> {
    use ContractReason as R;
    let namespace = quote(namespace_of(contract));
    let add_key = || {
        (
            "Covenant delivers this Secret to a PostgreSQLTenant and undoes edits of it; correct the name of the missing \
             key, or add the key to spec.delivery.keys in the manifest of this Tenant",
            format!("kubectl --namespace {namespace} get pgt {} -o yaml", quote(name_of(tenant))),
        )
    };
    let (step, command) = match ContractReason::from_word(reason)? {
        R::KeysInvalid if status_of::<SecretContractStatus>(contract).missing_key_count > 0 => add_key(),
        R::ReferenceMissing if lacks_taken_key(contract) => add_key(),
        R::KeysInvalid | R::TypeMismatch | R::RotationTimeMissing => (
            "Covenant delivers this Secret to a PostgreSQLTenant and undoes edits of it; correct the contract",
            format!("kubectl --namespace {namespace} edit sctr {}", quote(name_of(contract))),
        ),
        R::MaxAgeExceeded if TenantView::of(tenant).rotation.is_some() => (
            "Covenant delivers this Secret to a PostgreSQLTenant; set the Tenant's spec.rotation.every, and rotate the \
             password now",
            Request::Rotate.on_tenant(namespace_of(tenant), name_of(tenant)),
        ),
        R::MaxAgeExceeded => (
            "Covenant delivers this Secret to a PostgreSQLTenant; to change the password without failed logins, set the \
             Tenant's spec.rotation.every. If logins may fail until the Pods are restarted, ask a resource administrator to set \
             a new password",
            Request::Rotate.on_database(TenantView::of(tenant).recorded_database().unwrap_or_default()),
        ),
        R::SecretNotFound => (
            "Covenant delivers this Secret to a PostgreSQLTenant, whose status says why the Secret is missing",
            format!("covenant status --namespace {namespace} pgt/{}", quote(name_of(tenant))),
        ),
        _ => return None,
    };

    Some(Remedy { step, command: Some(command), is_in_messages: false })
}
