//! `scan --server --all`: the contracts and the age of each Secret, and the Secrets to which no reference was found. All of it
//! comes from lists that the scan reads anyway, and from no Secret's value.

pub(super) mod report;
pub(super) mod text;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use self::report::{Audited, OtherSecret};
use super::report::ScanReport;
use crate::api::names;
use crate::api::secret_contract::EffectiveContract;
use crate::cli::json::{name_of, namespace_of};
use crate::cli::server::Metadata;
use crate::cli::view::TenantView;
use crate::scan::SecretName;

/// A time that is further in the future is wrong, and must not make a Secret look new.
const CLOCK_SKEW: SignedDuration = SignedDuration::from_mins(5);

/// What the cluster's lists have shown. Add the contracts and the Tenants before the Secrets.
#[derive(Default)]
pub(super) struct Audit {
    pub(super) has_all_contracts: bool,
    pub(super) has_all_secrets: bool,
    pub(super) has_all_users: bool,
    contracts: HashMap<SecretName, Contracts>,
    /// The Secrets of Tenants, each with whether its database is imported.
    delivered: HashMap<SecretName, bool>,
    secrets: BTreeMap<SecretName, Listed>,
}

/// The contracts of one Secret.
#[derive(Default)]
struct Contracts {
    names: Vec<String>,
    /// The annotation that one of them reads in place of `rotated-at`.
    annotation: Option<String>,
}

struct Listed {
    rotated_at: Option<Timestamp>,
    /// Whether it is of a kind to which objects do not refer.
    needs_no_reference: bool,
    /// Whether an object names it, or may mean it.
    is_named: bool,
}

impl Audit {
    pub(super) fn add_contract(&mut self, object: &Value) {
        let contract = EffectiveContract::of_object(object);
        let Some(secret) = contract.secret_name else { return };

        let contracts = self.contracts.entry(SecretName::new(namespace_of(object), secret)).or_default();
        contracts.names.push(name_of(object).to_owned());
        if contracts.annotation.is_none() {
            contracts.annotation = contract.rotated_at_annotation.map(str::to_owned);
        }
    }

    pub(super) fn add_tenant(&mut self, object: &Value) {
        let tenant = TenantView::of(object);
        if let Some(secret) = tenant.delivered_secret() {
            self.delivered.insert(SecretName::new(namespace_of(object), secret), tenant.status.imported);
        }
    }

    pub(super) fn add_secret(&mut self, secret: &SecretName, metadata: &Metadata) {
        let has_label = |key: &str, value: &str| metadata.labels.get(key).is_some_and(|it| it == value);

        // The annotation of an import tells only when its password was stored. So it is no evidence for a delivered Secret
        // whose Tenant was not listed either.
        let is_delivered = has_label(names::MANAGED_BY_LABEL, names::MANAGED_BY)
            && secret.namespace != names::CREDENTIALS_NAMESPACE;
        let may_be_import = self.delivered.get(secret).copied().unwrap_or(is_delivered);
        let chosen = self.contracts.get(secret).and_then(|it| it.annotation.as_deref());
        let declared = metadata.annotations.get(chosen.unwrap_or(names::ROTATED_AT_ANNOTATION));
        // A contract that was not listed may name another annotation.
        let is_evidence = self.has_all_contracts && !may_be_import;
        let rotated_at = if is_evidence { declared.and_then(|time| time.0) } else { None };

        // A list of metadata lacks the Secret's type.
        let is_release = has_label("owner", "helm") && secret.name.starts_with("sh.helm.release.v1.");
        let is_token = metadata.annotations.contains_key("kubernetes.io/service-account.name");
        let listed = Listed { rotated_at, needs_no_reference: is_release || is_token, is_named: false };
        self.secrets.insert(secret.clone(), listed);
    }

    /// Call this after adding the Secrets.
    pub(super) fn mark_named(&mut self, named: &BTreeSet<SecretName>) {
        for (secret, listed) in &mut self.secrets {
            listed.is_named = named.contains(secret)
                || named.contains(&SecretName::new(SecretName::ANY_NAMESPACE, &secret.name));
        }
    }

    pub(super) fn complete(mut self, report: &mut ScanReport, now: Timestamp) {
        let rotated_at = |listed: Listed| {
            Audited::from(listed.rotated_at.filter(|time| time.duration_since(now) <= CLOCK_SKEW))
        };

        let mut is_count_known = self.has_all_contracts && self.has_all_users;
        let mut without_contract = 0;
        for secret in &mut report.secrets {
            let name = SecretName::new(&secret.namespace, &secret.name);
            secret.rotated_at = self.secrets.remove(&name).map_or(Audited::Unknown, rotated_at);
            secret.contracts = self.contracts_of(&name);
            without_contract += usize::from(secret.contracts == Audited::Known(Vec::new()));
            // If all Secrets were listed, a Secret whose namespace is unknown does not exist.
            is_count_known &= self.has_all_secrets || !name.is_anywhere();
        }
        report.summary.without_contract = is_count_known.then_some(without_contract).into();

        let (mut maybe_used, mut unreferenced) = (Vec::new(), Vec::new());
        for (secret, listed) in std::mem::take(&mut self.secrets) {
            if listed.needs_no_reference {
                continue;
            }
            let list =
                if listed.is_named || !self.has_all_users { &mut maybe_used } else { &mut unreferenced };
            list.push(OtherSecret {
                contracts: self.contracts_of(&secret),
                rotated_at: rotated_at(listed),
                namespace: secret.namespace,
                name: secret.name,
            });
        }
        report.maybe_used = self.has_all_secrets.then_some(maybe_used).into();
        report.unreferenced = (self.has_all_secrets && self.has_all_users).then_some(unreferenced).into();
        report.audited_at = Some(now);
    }

    fn contracts_of(&self, secret: &SecretName) -> Audited<Vec<String>> {
        if !self.has_all_contracts || secret.is_anywhere() {
            return Audited::Unknown;
        }
        Audited::Known(self.contracts.get(secret).map_or_default(|it| it.names.clone()))
    }
}
