//! The messages of conditions and Events.
//!
//! A Tenant's message never names another Tenant, and does not reveal whether a Database is missing, unverified or taken.
//! Only administrators read a Database's messages, so those may name Tenants. No message contains a secret. None contains a
//! time or a counter either, which would cause endless status writes.

mod database;
mod duties;
pub(super) mod instance;

pub(super) use self::database::*;
pub(super) use self::duties::*;
use super::claims::{Claim, ClaimKind};
use super::observation::WantedSecret;
use crate::api::names::HAND_BACK_ANNOTATION;
use crate::api::refs::TenantRef;
use crate::controller::database::objects::{Database, Target};
use crate::rules::text;

/// The maximum number of bytes to quote from a server's message.
const FOREIGN_BYTES: usize = 512;
/// The maximum number of object names that one message lists.
const NAMES: usize = 5;

/// The parts of a Conflict message.
pub(super) struct Conflict<'a> {
    /// The object or name in conflict.
    pub(super) target: &'a str,
    /// The step that is blocked.
    pub(super) step: &'a str,
    /// The known facts.
    pub(super) sure: &'a str,
    /// What Covenant cannot determine.
    pub(super) unsure: &'a str,
    /// What the reader should check.
    pub(super) check: &'a str,
}

impl Conflict<'_> {
    pub(super) fn text(&self) -> String {
        let Self { target, step, sure, unsure, check } = self;
        format!("Target: {target}. Step: {step}. Sure: {sure}. Not sure: {unsure}. To check: {check}.")
    }
}

/// Sanitizes external text: replaces control characters and truncates it.
pub(super) fn foreign(message: &str) -> String {
    foreign_within(message, FOREIGN_BYTES)
}

/// Replaces control characters in external text, and truncates it to `limit` bytes.
pub(super) fn foreign_within(message: &str, limit: usize) -> String {
    let plain: String =
        message.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
    text::cut(plain, limit)
}

fn database(name: &str) -> String {
    format!("PostgreSQLDatabase \"{name}\"")
}

/// Describes a reserved name, for example `role "orders" on PostgreSQLInstance "main"`.
fn claimed(claim: &Claim<'_>) -> String {
    format!("{} \"{}\" on PostgreSQLInstance \"{}\"", claim.kind.as_str(), claim.name, claim.instance)
}

fn tenant(tenant: &TenantRef) -> String {
    format!("PostgreSQLTenant \"{}/{}\" (UID {})", tenant.namespace, tenant.name, tenant.uid)
}

fn hand_back_command(name: &str) -> String {
    format!("kubectl annotate pgdb {name} {HAND_BACK_ANNOTATION}=now")
}

pub(super) const CRDS_UNREADABLE: &str = "The database is dropped only if Covenant's CustomResourceDefinitions are not being \
    deleted, and they cannot be read. This is retried. If it persists, check that the controller may get customresourcedefinitions.";

// Messages for Tenants.

pub(super) fn kept_from_former_tenant(name: &str) -> String {
    format!(
        "{} was kept from a former PostgreSQLTenant of this name. To give it to this one with its data and password, an \
         administrator with the verb reopen runs: {}",
        database(name),
        hand_back_command(name)
    )
}

pub(super) fn left_by_former_tenant(name: &str) -> String {
    format!(
        "{} was left by a former PostgreSQLTenant of this name before provisioning began, and still claims the names. To free \
         them, an administrator runs: kubectl delete pgdb {name}",
        database(name)
    )
}

pub(super) const STATUS_WAS_RESTORED: &str = "The status came from a former PostgreSQLTenant of this name, and was discarded. \
    This message then shows the next step.";

pub(super) fn secret_name_is_taken(wanted: &WantedSecret) -> String {
    let WantedSecret { namespace, name, .. } = wanted;
    format!(
        "Secret {namespace}/{name} exists and was not made for this tenant, so it stays as it is. Nothing has been created yet. \
         Set spec.secretName to another name, or save what you need of the Secret and delete it: kubectl delete secret {name} \
         --namespace {namespace}"
    )
}

/// The message for a recreated Tenant while its predecessor's Database is being deleted. `progress` is that Database's message.
pub(super) fn former_is_being_deleted(name: &str, progress: &str) -> String {
    from_server(&format!(
        "This tenant waits until {} of a former tenant of this name is gone. {progress}",
        database(name)
    ))
}

pub(super) fn superseded(unused: &str) -> String {
    format!(
        "The PostgreSQLDatabase of a former PostgreSQLTenant of this name exists, so the unprovisioned {} is being deleted. This \
         message then shows the next step.",
        database(unused)
    )
}

/// The message for a Tenant that cannot be bound to the Database that it asks for. It is the same for every cause.
pub(super) fn not_bindable(name: &str) -> String {
    format!(
        "{0} cannot be bound now: it does not exist, is not verified, or is not free. Target: {0}. Step: checking whether it \
         can be bound. Sure: this tenant has no right to it and nothing was written to it. Not sure: which of these it is, \
         beyond what the reason says. To check: spec.databaseRef, which can still be changed, takes the object's name and not \
         the name in PostgreSQL; else ask the platform's administrators, who can see the PostgreSQLDatabase. The tenant is \
         bound automatically once possible.",
        database(name)
    )
}

pub(super) fn instance_not_found(name: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\" does not exist. Correct spec.provision.instanceRef.name, or ask the platform's \
         administrators for the name of an Instance."
    )
}

pub(super) fn instance_gone(name: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\" of the database does not exist any more; ask the platform's administrators."
    )
}

pub(super) fn instance_deleting(name: &str) -> String {
    format!("PostgreSQLInstance \"{name}\" is being deleted and takes no new claims; name another one.")
}

/// The message for a Tenant whose database or role name is reserved by another Database.
///
/// The team must not learn which Database that is. The message therefore names only the Lease that reserves the name, which
/// an administrator can look up. If the Tenant has `spec.provision`, the message also suggests choosing another name.
pub(super) fn name_is_taken(target: &Target, claim: &Claim<'_>) -> String {
    let what = claim.kind.as_str();
    let choose = match (target, claim.kind) {
        (Target::Existing { .. } | Target::Invalid, _) => "",
        (_, ClaimKind::Database) => "choose another name in spec.provision (spec.provision.database), or ",
        (_, ClaimKind::Role) => "choose another name in spec.provision (spec.provision.loginRole), or ",
    };
    Conflict {
        target: &claimed(claim),
        step: &format!("claiming the name of the {what} before anything is made on the server"),
        sure: "this name is claimed already, and this tenant has no right to it",
        unsure: "whether the claim is still needed; a database kept after its tenant's deletion holds its name too",
        check: &format!(
            "{choose}ask the platform's administrators which PostgreSQLDatabase has it; the claim is Lease \"{}\" in the \
             controller's namespace",
            claim.lease
        ),
    }
    .text()
}

/// The message for a Tenant that already has a Database, but whose database or role name is now reserved by another
/// Database. The Tenant can no longer change these names, so the message refers the team to an administrator.
pub(super) fn claim_lost_when_bound(claim: &Claim<'_>, lost: &Database) -> String {
    let what = claim.kind.as_str();
    Conflict {
        target: &claimed(claim),
        step: &format!("checking that the claim on the name of the {what} is still held"),
        sure: "another PostgreSQLDatabase holds the claim now; the tenant stays bound and keeps what was delivered",
        unsure: "which of the two represents what is on the server",
        check: &format!(
            "ask the platform's administrators: the message of {} says who holds the claim and what can be done",
            database(&lost.metadata.name)
        ),
    }
    .text()
}

/// The message for when the references between a Tenant and its Database contradict each other. `recorded` is the Database
/// in the Tenant's `status.databaseRef`, and `carrying` lists the Databases whose `spec.tenantRef` names the Tenant.
pub(super) fn records_of_tenant(recorded: Option<&str>, carrying: Vec<&str>) -> String {
    let recorded = recorded.map_or_else(|| "no PostgreSQLDatabase".to_owned(), database);
    let carrying = match carrying.len() {
        0 => "no PostgreSQLDatabase".to_owned(),
        _ => format!("PostgreSQLDatabase {}", text::listed(carrying.into_iter(), NAMES)),
    };
    Conflict {
        target: "the database of this tenant",
        step: "comparing the records of the binding",
        sure: &format!(
            "status.databaseRef of this tenant names {recorded}, and spec.tenantRef of {carrying} names this tenant; nothing is \
             delivered, and no database is made or taken instead"
        ),
        unsure: "which record is right",
        check: "ask the platform's administrators which database is this tenant's: they can put the tenant back into its \
                spec.tenantRef. If there is none, delete this tenant and make a new one; that releases what is recorded for it",
    }
    .text()
}

/// The message for a Tenant whose Database differs from the Tenant's spec in `fields`.
pub(super) fn differs(name: &str, fields: &[&str]) -> String {
    Conflict {
        target: &database(name),
        step: "comparing it with what this tenant asks for",
        sure: &format!("it is meant for this tenant, but differs in {}; it was left as it is", fields.join(", ")),
        unsure: "whether the spec of the tenant was changed after binding had begun, or the PostgreSQLDatabase was created by hand",
        check: "put spec back to what the tenant was made with, or make a new tenant. If it never had this database, ask the \
                platform's administrators to check the PostgreSQLDatabase",
    }
    .text()
}

pub(super) fn lost(name: &str) -> String {
    format!(
        "{} that this tenant was bound to is gone. It is not created again, and the Secret was left as it is. If the \
         PostgreSQLDatabase is restored from a backup, this message shows how to get it back. Otherwise, delete this tenant and \
         make a new one.",
        database(name)
    )
}

pub(super) fn database_deleting(name: &str) -> String {
    format!(
        "{} is being deleted, and this tenant will not get another. Delete it and make a new one, or ask the platform's \
         administrators.",
        database(name)
    )
}

pub(super) fn identity_changed(instance: &str) -> String {
    format!(
        "PostgreSQLInstance \"{instance}\" is not the one that the database was on: it was deleted and created again, or another \
         server answers at its endpoint. Nothing on it is trusted or changed until an administrator has decided."
    )
}

/// The message for a write that the API server refused. `what` names the step, and `message` is the API server's error.
pub(super) fn refused(what: &str, message: &str) -> String {
    format!("{what} was refused: {}. It is tried again.", foreign(message))
}

pub(super) const UNAVAILABLE: &str = "Admission is unavailable: could not determine whether the binding is allowed. It is \
    retried automatically.";

pub(super) fn binding(name: &str) -> String {
    format!("The binding to {} has begun; the target is fixed from now on.", database(name))
}

pub(super) fn binding_complete(name: &str) -> String {
    format!("Bound to {}. The database is being created or checked; the Secret follows.", database(name))
}

/// The message for a Tenant that is bound to a Database whose PostgreSQL server cannot be used yet. `message` gives the
/// cause.
pub(super) fn waits_for_server(message: &str) -> String {
    format!(
        "The binding is complete, and the Secret follows as soon as the server can be used. {}",
        foreign(message)
    )
}

/// The message for a Tenant whose Instance is not Ready. `reason` and `message` are the Instance's.
pub(super) fn instance_not_ready(name: &str, reason: &str, message: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\" is not Ready ({reason}), and the Secret follows as soon as it is. Tell the platform's \
         administrators: {}",
        foreign(message)
    )
}

pub(super) fn shared_database_untried(name: &str) -> String {
    format!(
        "The Secret is delivered. Its login is still to be tried in the database \"{name}\" of spec.delivery.database."
    )
}

pub(super) const EARLIER_ENDPOINT: &str = "the Secret keeps the earlier endpoint and CA until its login works with those of the PostgreSQLInstance.";

pub(super) const UNTESTED: &str = "The stored password is not the one that was last delivered. The Secret stays as it is \
    until Covenant has logged in with the stored one.";

pub(super) fn extension_to_come(name: &str) -> String {
    format!("The Secret is delivered. The extension \"{name}\" is still to be installed.")
}

pub(super) fn delivered(secret: &str) -> String {
    format!("The credential was tried and is delivered in Secret \"{secret}\".")
}

pub(super) const PASSWORD_NOT_DELIVERED: &str =
    "The password was replaced on the server, and the new one is not in the Secret yet. It is tried again.";

pub(super) const REVOCATION_UNCONFIRMED: &str =
    "A revocation was requested, and the Secret has no new password yet.";

pub(super) const SERVER_REACHED: &str = "The server of the database answers.";

pub(super) const RELEASING: &str = "The tenant is being deleted: what was delivered is removed, then its database is released. If \
     that takes long, see whether the ExternalSecrets of its namespace can be listed and deleted.";
