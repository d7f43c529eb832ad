//! The messages of conditions and Events.
//!
//! A Tenant's message never names another Tenant, and does not reveal whether a Database is missing, unverified or taken.
//! Only administrators read a Database's messages, so those may name Tenants. No message contains a secret. None contains a
//! time or a counter either, which would cause endless status writes.
//!
//! A message says what is wrong, and then gives at most one shell command, in a sentence of its own.

mod database;
mod deletion;
mod duties;
pub(super) mod instance;
mod last_seen;
mod released;
mod reopened;

pub(super) use self::database::*;
pub(super) use self::deletion::*;
pub(super) use self::duties::*;
pub(super) use self::last_seen::*;
pub(super) use self::released::*;
pub(super) use self::reopened::*;
use super::claims::{Claim, ClaimKind, ClaimState, Holder};
use super::observation::WantedSecret;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::refs::TenantRef;
use crate::objects::{Database, Target, Tenant};
use crate::rules::{commands, text};

/// The maximum number of bytes to quote from a server's message.
const QUOTE_BYTES: usize = 512;
/// The maximum number of object names that one message lists.
const NAMES: usize = 5;

/// The parts of a Conflict message.
pub(super) struct Conflict<'a> {
    /// The object or name in conflict.
    pub(super) target: &'a str,
    /// The step that is blocked, as a verb whose object is `target`.
    pub(super) step: &'a str,
    /// The known facts.
    pub(super) sure: &'a str,
    /// What Covenant cannot determine.
    pub(super) unsure: &'a str,
    /// What the reader should check, in whole sentences.
    pub(super) check: &'a str,
}

impl Conflict<'_> {
    pub(super) fn text(&self) -> String {
        let Self { target, step, sure, unsure, check } = self;
        // A full stop would be copied with the command.
        let stop = if commands::split(check).is_some_and(|parts| parts.after.is_empty()) { "" } else { "." };
        format!("Covenant cannot {step} {target}: {sure}. It is unclear {unsure}. {check}{stop}")
    }
}

/// Sanitizes external text: replaces control characters and truncates it.
pub(super) fn sanitize(message: &str) -> String {
    commands::bounded(message, QUOTE_BYTES)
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

// Messages for Tenants.

/// What a team reads instead of the warning about a pending drop, if the Database may be another team's. It is the same in
/// every state of that Database.
const IF_DELETED: &str = "If you have deleted a Tenant with the policy Delete and need its data, tell the platform \
    team at once.";

pub(super) const STATUS_WAS_RESTORED: &str = "Covenant discarded this tenant's status, because it was restored from a \
    former PostgreSQLTenant of this name. Check the status again in a moment.";

pub(super) fn secret_name_is_taken(wanted: &WantedSecret) -> String {
    let WantedSecret { namespace, name, .. } = wanted;
    format!(
        "Secret {namespace}/{name} exists and was not made for this tenant, so it stays as it is. Nothing has been created yet. \
         To keep it, set spec.secretName to another name. Deleting it loses its content, and workloads that use it get this \
         tenant's keys instead. If nothing needs it: kubectl delete secret {name} --namespace {namespace}"
    )
}

/// The message for a Tenant that was restored from a backup before its Database. `unused` was created for it in the
/// meantime.
pub(super) fn superseded(unused: &str) -> String {
    format!(
        "A former PostgreSQLTenant of this name already has a PostgreSQLDatabase. Covenant is therefore deleting {}, which \
         it had created for this tenant but never provisioned. Check the status again in a moment.",
        database(unused)
    )
}

/// The message for a Tenant that cannot be bound to the Database that it asks for. It is the same for every cause. One cause
/// is a pending drop, so a team with the right name must not wait.
pub(super) fn not_bindable(name: &str) -> String {
    format!(
        "Covenant cannot bind {}: it does not exist, or is not available. Check spec.databaseRef.name, which names the \
         Kubernetes object, not the database in PostgreSQL. If the name is right, tell the platform team at once. For the \
         possible causes, see covenant explain NotAvailable.",
        database(name)
    )
}

pub(super) fn instance_not_found(name: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\" does not exist. Correct spec.provision.instanceRef.name, or ask the platform team \
         for the name of an Instance."
    )
}

pub(super) fn instance_gone(name: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\", which this tenant's database is on, does not exist any more. Ask the platform team \
         for help."
    )
}

pub(super) fn instance_deleting(name: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\" is being deleted and accepts no new tenants. Set \
        spec.provision.instanceRef.name to another Instance."
    )
}

/// The message for a Tenant whose database or role name is reserved by another Database.
///
/// The team must not learn which Database that is. If the Tenant has `spec.provision`, the message also suggests choosing
/// another name.
pub(super) fn name_is_taken(target: &Target, claim: &Claim<'_>) -> String {
    let choose = match (target, claim.kind) {
        (Target::Existing { .. } | Target::Invalid, _) => "",
        (_, ClaimKind::Database) => {
            ". If you do not need that data, choose another name in spec.provision.database"
        }
        (_, ClaimKind::Role) => {
            ". If you do not need that data, choose another name in spec.provision.loginRole"
        }
    };
    let question = if matches!(claim.state, ClaimState::Taken(Holder::Rival(_))) {
        "which PostgreSQLDatabase reserves it. If its data is yours, they can move it; see \
         docs/databases/move.md#move-it-to-another-namespace"
            .to_owned()
    } else {
        // No known Database uses the name, so an administrator needs the name of the Lease to find the cause.
        format!("about \"{}\" in the controller's namespace", claim.lease)
    };
    Conflict {
        target: &claimed(claim),
        step: "reserve",
        sure: "this name is taken",
        unsure: "whether the name is in use, or belongs to data that was kept from a deleted tenant",
        check: &format!("{IF_DELETED} To check who has the name, ask the platform team {question}{choose}"),
    }
    .text()
}

/// The message for a Tenant that already has a Database, but whose database or role name is now reserved by another
/// Database. The Tenant can no longer change these names, so the message refers the team to an administrator.
pub(super) fn claim_lost_when_bound(claim: &Claim<'_>, lost: &Database) -> String {
    Conflict {
        target: &claimed(claim),
        step: "reserve",
        sure: "another PostgreSQLDatabase holds the name now. The tenant stays bound and keeps its Secret",
        unsure: "which PostgreSQLDatabase owns the data",
        check: &format!("Ask the platform team to check the message of {}", database(&lost.metadata.name)),
    }
    .text()
}

/// The message for when the references between a Tenant and its Database contradict each other. `recorded` is the Database
/// in the Tenant's `status.databaseRef`, and `assigned` lists the Databases whose `spec.tenantRef` names the Tenant.
pub(super) fn records_of_tenant(recorded: Option<&str>, assigned: Vec<&str>) -> String {
    let recorded = recorded.map_or_else(|| "no PostgreSQLDatabase".to_owned(), database);
    let assigned = if assigned.is_empty() {
        "no PostgreSQLDatabase".to_owned()
    } else {
        format!("PostgreSQLDatabase {}", text::listed(assigned.into_iter(), NAMES))
    };
    Conflict {
        target: "the right database",
        step: "identify",
        sure: &format!(
            "status.databaseRef of this tenant names {recorded}, and spec.tenantRef of {assigned} names this tenant. Nothing \
             is delivered or created"
        ),
        unsure: "which field is right",
        check: "Ask the platform team to check which database is yours, and to put the tenant back into its \
            spec.tenantRef. If none is yours, delete this tenant and make a new one, which starts empty. With \
            reclaimPolicy Delete, deleting the tenant can drop a database that names it",
    }
    .text()
}

/// The message for a Tenant whose Database differs from the Tenant's spec in `fields`.
pub(super) fn differs(name: &str, fields: &[&str]) -> String {
    Conflict {
        target: &database(name),
        step: "use",
        sure: &format!("it is meant for this tenant, but differs in {}", fields.join(", ")),
        unsure: "whether the tenant's spec was changed, or the PostgreSQLDatabase was created by hand",
        check: "If you changed the spec, revert it; a new tenant would not get the data. If this tenant never had this \
            database, ask the platform team to check the PostgreSQLDatabase",
    }
    .text()
}

pub(super) fn lost(name: &str) -> String {
    format!(
        "This tenant was bound to {}, which is gone. Covenant will not recreate it, and the Secret was left as it is. If \
         the PostgreSQLDatabase is restored from a backup, this status will say how to get it back. Otherwise, ask the \
         platform team for help, because the data may still be on the server. Deleting this tenant deletes its Secret, \
         and a new tenant gets the data only with the platform team's help.",
        database(name)
    )
}

pub(super) fn identity_changed(instance: &str) -> String {
    format!(
        "PostgreSQLInstance \"{instance}\" was deleted and created again, or a different PostgreSQL server now answers at \
         its endpoint. Covenant does not trust or change anything on that server until it is confirmed. Ask a resource \
         administrator to check whether it is the right one."
    )
}

/// Adapts a Database's `message` for the team of `tenant`. The team may not run commands on a Database, so the command to
/// revoke the password is replaced by the same command for the Tenant.
pub(super) fn for_team(message: &str, tenant: &Tenant) -> String {
    let has_had_secret = tenant.status.binding.is_some();
    if has_had_secret && let Some(database) = tenant.recorded_database() {
        let own = Request::Revoke.on_tenant(&tenant.metadata.namespace, &tenant.metadata.name);
        return message.replace(&Request::Revoke.on_database(database), &own);
    }
    // A Tenant that has never had its Secret cannot revoke the password.
    if commands::has_shell_command(message) {
        return format!("Tell the platform team: {message}");
    }
    message.to_owned()
}

/// The message for a write that the API server refused. `what` names the step, and `message` is the API server's error.
pub(super) fn refused(what: &str, message: &str) -> String {
    format!("{what} was refused: {}. Covenant retries.", sanitize(message))
}

pub(super) const TIMED_OUT: &str = "A write to the API server timed out, probably because an admission webhook or the API \
    server is slow or down. It is retried automatically.";

pub(super) const UNAVAILABLE: &str = "The API server or an admission webhook is unavailable, so Covenant could not \
    determine whether this tenant may be bound to its PostgreSQLDatabase. Covenant retries automatically.";

pub(super) fn binding(name: &str) -> String {
    format!(
        "The binding to {} has begun. The database and role names can no longer be changed. Covenant continues \
         automatically.",
        database(name)
    )
}

pub(super) fn binding_complete(name: &str) -> String {
    format!(
        "Bound to {}. The database is being created or checked; the Secret follows when that is done.",
        database(name)
    )
}

/// The message for a Tenant that is bound to a Database whose PostgreSQL server cannot be used yet. `message` gives the
/// cause.
pub(super) fn waits_for_server(message: &str) -> String {
    format!(
        "The binding is complete, and the Secret follows as soon as the server can be used. {}",
        from_server(message)
    )
}

/// The message for a Tenant whose Instance is not Ready. `reason` and `message` are the Instance's.
pub(super) fn instance_not_ready(name: &str, reason: &str, message: &str) -> String {
    format!(
        "PostgreSQLInstance \"{name}\" is not Ready ({reason}), and the Secret follows as soon as it is. Tell the platform \
         team: {}",
        from_server(message)
    )
}

pub(super) fn shared_database_untried(name: &str) -> String {
    format!(
        "The Secret is delivered, but is not yet tested against the database \"{name}\" in spec.delivery.database. \
         Covenant tests it automatically."
    )
}

pub(super) const EARLIER_ENDPOINT: &str = "the Secret keeps the earlier endpoint and CA until its credentials work with \
    the Instance's new ones.";

pub(super) const UNTESTED: &str = "The password has changed, either in the Secret or in Covenant's credential store. \
    Covenant leaves the Secret as it is until it has logged in with the password from the store. If this persists, \
    ask the platform team to read the status of the PostgreSQLDatabase.";

pub(super) fn extension_to_come(name: &str) -> String {
    format!("The Secret is delivered. The extension \"{name}\" is still to be installed.")
}

pub(super) fn delivered(secret: &str) -> String {
    format!("The credentials were tested, and are in Secret \"{secret}\".")
}

pub(super) const PASSWORD_NOT_DELIVERED: &str =
    "The password was replaced on the server, and the new one is not in the Secret yet. Covenant retries.";

/// The message for a Tenant whose old password was disabled before a new one works. `cause` is the last attempt's error, if
/// any.
pub(super) fn login_ended(cause: Option<&str>) -> String {
    let text =
        "Covenant has disabled the old password, and has not logged in with a new one yet. Covenant retries.";
    match cause {
        Some(cause) => format!("{text} The last attempt failed: {}", sanitize(cause)),
        None => text.to_owned(),
    }
}

/// The message for a Tenant that was not Ready, and whose login or Secret cannot be checked now.
pub(super) fn not_verified(cause: &str) -> String {
    from_server(&format!(
        "The Tenant is not Ready, because its credentials and Secret cannot be checked now: {cause}"
    ))
}

pub(super) fn grant_has_ended(name: &str) -> String {
    format!(
        "Access to the database \"{name}\" in spec.delivery.database has ended. If you still need it, ask the team that \
         owns the database to add this Tenant to spec.grants again, or the platform team if that team's Tenant is gone."
    )
}

pub(super) const REVOCATION_UNCONFIRMED: &str =
    "A password revocation was requested, and the Secret has no new password yet. Covenant retries.";

pub(super) const SERVER_REACHED: &str = "The PostgreSQL server is reachable.";
