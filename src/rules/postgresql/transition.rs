//! Validates an update of a Tenant or Database against the stored object.
//!
//! A Database is *bound* by setting `spec.tenantRef`, and *released* when that Tenant is deleted. Removing `spec.tenantRef`
//! afterwards *re-opens* it, so that another Tenant can bind it.

use serde_json::Value;

use super::{invalid, stored};
use crate::api::postgresql_database::effective::{EffectiveDatabase, EffectiveTenantRef, ReclaimPolicy};
use crate::api::postgresql_tenant::effective::EffectiveTenant;
use crate::api::{Kind, Message, raw, texts};
use crate::go::quote::quote;
use crate::objects::{self, Tenant};
use crate::rules::field::FieldPath;
use crate::rules::finding::{Finding, Findings, Shown};
use crate::rules::id::RuleId;
use crate::rules::world::{Key, World};

/// Whether the update changes a field of `spec`, such as `spec.source`.
fn changes(object: &Value, old: &Value, path: &str) -> bool {
    let field = path.trim_start_matches("spec.");
    raw::field(stored::spec(object), field) != raw::field(stored::spec(old), field)
}

fn forbidden(rule: RuleId, field: &'static str, detail: impl Into<Message>) -> Finding {
    Finding::forbidden(rule, FieldPath::dotted(field), detail)
}

/// Validates an update of a Tenant.
pub(crate) fn tenant(object: &Value, old: &Value, world: &dyn World) -> Findings {
    let mut findings = Findings::new();
    let bound_database = stored::database_of(old, world);
    if stored::has_begun(old) || bound_database.is_some() {
        // The fields below are now immutable, with one exception for a Tenant that lost its status (its phase is empty or
        // Pending). Such a Tenant may change them to match the Database that is still bound to it.
        let is_restored = bound_database.is_some_and(|database| is_target(object, database));
        for path in ["spec.provision", "spec.databaseRef"] {
            if changes(object, old, path) && (stored::has_begun(old) || !is_restored) {
                findings.push(forbidden(RuleId::TenantTarget, path, texts::FROZEN_TARGET));
            }
        }
        if changes(object, old, "spec.secretName") {
            findings.push(forbidden(RuleId::TenantTarget, "spec.secretName", texts::FROZEN_SECRET_NAME));
        }
    }

    let removed = removed_extensions(object, old);
    if !removed.is_empty() {
        let detail = format!("{}: [{}]", texts::EXTENSIONS_STAY, removed.join(", "));
        findings.push(forbidden(RuleId::TenantInstalledExtensions, "spec.extensions", detail));
    }
    findings
}

/// Whether the Tenant's spec asks for this Database. If the Tenant has a `databaseRef`, that must name the Database.
/// Otherwise the Instance, database and login role must match.
fn is_target(tenant: &Value, database: &Value) -> bool {
    let tenant = EffectiveTenant::of_object(tenant);
    let effective = EffectiveDatabase::of_object(database);
    if let Some(name) = tenant.source.database_ref() {
        return name == raw::name_of(database);
    }
    tenant.instance() == effective.instance
        && tenant.database() == effective.database
        && tenant.login_role() == effective.login_role
}

/// The installed extensions that this update removes from `spec.extensions`. Extensions that an earlier update removed are
/// ignored, even if they are installed. Otherwise they would block every later update.
fn removed_extensions<'a>(object: &Value, old: &'a Value) -> Vec<&'a str> {
    let is_wanted =
        |name: &str| raw::texts(stored::spec(object), "extensions").any(|item| item.value == name);
    let is_installed =
        |name: &str| raw::texts(stored::status(old), "installedExtensions").any(|item| item.value == name);
    let before = EffectiveTenant::of_object(old).extensions.into_iter().map(|item| item.value);
    before.filter(|name| is_installed(name) && !is_wanted(name)).collect()
}

/// Validates an update of a Database.
pub(crate) fn database(object: &Value, old: &Value, world: &dyn World) -> Findings {
    let before = EffectiveDatabase::of_object(old);
    let after = EffectiveDatabase::of_object(object);
    let mut findings = Vec::new();

    if changes(object, old, "spec.instanceRef") {
        let rule = RuleId::DatabaseInstanceImmutable;
        findings.push(forbidden(rule, "spec.instanceRef", texts::INSTANCE_IS_IMMUTABLE));
    }
    for (path, text) in [
        ("spec.database", texts::FROZEN_DATABASE),
        ("spec.loginRole", texts::FROZEN_FIELD),
        ("spec.source", texts::FROZEN_FIELD),
        ("spec.locale", texts::FROZEN_FIELD),
        ("spec.encoding", texts::FROZEN_FIELD),
        ("spec.credentialRef", texts::FROZEN_CREDENTIAL),
    ] {
        if changes(object, old, path) && stored::is_fixed_database(old) {
            findings.push(forbidden(RuleId::DatabaseFrozen, path, text));
        }
    }

    if after.reclaim_policy != before.reclaim_policy {
        findings.extend(check_policy_change(old, world).or_else(|| drop_warning(&before, &after)));
    }
    findings.extend(match (before.tenant, after.tenant) {
        (None, Some(tenant)) if tenant.is_full() => check_binding(object, old, &tenant, world),
        (Some(_), None) => check_reopening(object, old, world),
        (Some(before), Some(after)) if before != after => {
            Some(refused_binding(texts::TENANT_COMES_AND_GOES_WHOLE))
        }
        _ => None,
    });
    findings.into_iter().collect()
}

fn check_policy_change(old: &Value, world: &dyn World) -> Option<Finding> {
    let bound_to = stored::tenant_uid(old);
    let orphaned =
        world.knows_absence() && !bound_to.is_empty() && stored::tenant_of(bound_to, world).is_none();

    let text = if raw::is_deleting(old) {
        Message::new("cannot be changed while the database is being deleted", texts::STOP_A_DROP)
    } else if stored::release(old).is_some() {
        texts::FROZEN_POLICY
    } else if orphaned {
        Message::new(
            "cannot be changed while the database is bound to a tenant that is gone",
            "once it is Released, use covenant reopen first",
        )
    } else {
        return None;
    };
    Some(forbidden(RuleId::DatabasePolicyFrozen, "spec.reclaimPolicy", text))
}

/// Says whose data the policy `Delete` puts at risk. The name of a Tenant's Database is a UID, so an administrator who has
/// looked it up in the wrong namespace would not notice otherwise.
fn drop_warning(before: &EffectiveDatabase<'_>, after: &EffectiveDatabase<'_>) -> Option<Finding> {
    if after.reclaim_policy != ReclaimPolicy::Delete {
        return None;
    }
    let tenant = before.tenant.or(after.tenant)?;
    let summary = format!(
        "with Delete, deleting the tenant {} will drop the database {} with all its data",
        quote(&format!("{}/{}", tenant.namespace?, tenant.name?)),
        quote(after.database?)
    );
    let detail =
        Message { summary: summary.into(), remedy: "if you did not mean that, set Retain again".into() };
    let policy = ReclaimPolicy::Delete.as_str();
    Some(invalid(RuleId::DatabasePolicyDelete, "spec.reclaimPolicy", policy, detail).into_warning())
}

fn refused_binding(detail: impl Into<Message>) -> Finding {
    forbidden(RuleId::DatabaseBinding, "spec.tenantRef", detail)
}

/// Validates an update that sets `spec.tenantRef`. These checks apply to every user, regardless of permissions.
fn check_binding(
    object: &Value,
    old: &Value,
    tenant: &EffectiveTenantRef<'_>,
    world: &dyn World,
) -> Option<Finding> {
    let is_recorded_in = |parent: Option<&Value>| {
        let record = raw::object(parent, "tenantRef");
        raw::text(record, "uid") == tenant.uid
            && raw::text(record, "name") == tenant.name
            && raw::text(record, "namespace") == tenant.namespace
    };

    // The status still records a binding that was never released, so `spec.tenantRef` was removed without admission. Any other
    // Tenant would get the data without a re-opening.
    let is_still_bound = stored::release(old).is_none() && !stored::recorded_uid(old, "tenantRef").is_empty();
    if is_still_bound {
        if is_recorded_in(stored::status(old)) {
            return None;
        }
        let text = "may only be restored to the value recorded in status.tenantRef, because that binding has not been \
            released yet";
        return Some(refused_binding(text));
    }

    if raw::is_deleting(old) {
        return Some(refused_binding(Message::new("cannot be set while the database is being deleted", "")));
    }
    // Skip the Tenant lookup if `world` may be incomplete. Also skip it if the update restores the `tenantRef` from the
    // Database's status: that is allowed even after the Tenant is deleted.
    if !world.knows_absence() || is_recorded_in(stored::release(old)) || is_recorded_in(stored::status(old)) {
        return None;
    }

    let uid = tenant.uid?;
    let live = world.find(Kind::PostgreSQLTenant, tenant.namespace?, tenant.name?);
    match live.filter(|&live| raw::uid(live) == uid) {
        Some(live) if raw::is_deleting(live) => {
            Some(refused_binding(Message::new("cannot be set to a tenant that is being deleted", "")))
        }
        Some(live) if Tenant::new(live, objects::stored(live)).names(raw::name_of(object)) => None,
        // The Tenant does not exist or asks for another Database. One answer for both reveals nothing about other namespaces.
        _ => {
            let field = FieldPath::dotted("spec.tenantRef.uid");
            Some(Finding::not_found(RuleId::DatabaseBinding, field, Shown::text(uid)))
        }
    }
}

/// Validates an update that removes `spec.tenantRef` to free the Database for another Tenant.
///
/// Normally the old Tenant must be deleted first, and `status.release` must record the deletion. The exception is a
/// `spec.tenantRef` that was set by bypassing admission.
fn check_reopening(object: &Value, old: &Value, world: &dyn World) -> Option<Finding> {
    let uid = stored::tenant_uid(old);
    let released =
        raw::text(raw::object(stored::release(old), "tenantRef"), "uid").is_some_and(|record| record == uid);

    let text = if raw::is_deleting(old) {
        Message::new("cannot be removed while the database is being deleted", texts::STOP_A_DROP)
    } else if !released && !bypassed_admission(old, uid, world) {
        Message::new(
            "cannot be removed until the status shows that the database is released",
            "set reclaimPolicy Retain to keep the data, delete the tenant, and wait for phase Released",
        )
    } else if released && stored::tenant_of(uid, world).is_some() {
        Message::new("cannot be removed while the tenant still exists", "wait until it is gone")
    } else if !only_tenant_ref_differs(object, old) {
        "must be removed alone: make the other changes in a separate edit".into()
    } else if released {
        return old_password_warning(old);
    } else {
        return None;
    };
    Some(refused_binding(text))
}

/// Warns that an imported password still works after `spec.tenantRef` is removed. The controller revokes any other, and a
/// hand-back keeps the password on purpose.
fn old_password_warning(old: &Value) -> Option<Finding> {
    raw::field(stored::spec(old), "credentialRef")?;
    if raw::field(stored::status(old), "handBackPending").is_some() {
        return None;
    }

    let text = Message::new(
        "the former tenant can still log in with the imported password, so no tenant can bind it yet",
        "change it on the server and where spec.credentialRef points, then use covenant reopen --access-checked",
    );

    let finding = Finding::invalid(
        RuleId::DatabaseBinding,
        FieldPath::dotted("spec.tenantRef"),
        Shown::omitted(),
        text,
    );
    Some(finding.into_warning())
}

/// Guesses whether someone bypassed admission to set `spec.tenantRef` to the Tenant `uid`. Such a reference is safe to
/// remove.
///
/// Returns false if that Tenant's status names this Database. Otherwise, returns true if the Database's status names another
/// Tenant, or another Tenant's status names this Database.
fn bypassed_admission(old: &Value, uid: &str, world: &dyn World) -> bool {
    let own = raw::uid(old);
    let has_it = |tenant: &Value| !own.is_empty() && stored::recorded_uid(tenant, "databaseRef") == own;
    if stored::tenant_of(uid, world).is_some_and(has_it) {
        return false;
    }
    let recorded = stored::recorded_uid(old, "tenantRef");
    let others = || world.having(Kind::PostgreSQLTenant, &Key::RecordedDatabase(own.to_owned()));
    (!recorded.is_empty() && recorded != uid)
        || (!own.is_empty() && others().any(|other| raw::uid(other) != uid))
}

fn only_tenant_ref_differs(object: &Value, old: &Value) -> bool {
    let [rest, before] = [object, old].map(|object| {
        let spec = stored::spec(object).and_then(Value::as_object);
        spec.into_iter().flatten().filter(|(name, _)| *name != "tenantRef")
    });
    rest.eq(before)
}
