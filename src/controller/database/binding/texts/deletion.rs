//! Messages about a deletion that has not finished, for Databases and Tenants.
//!
//! Whatever helps a deletion along also drops the data, if the policy says so. So while the database may still exist, each
//! message opens with [`DROP_PENDING`], and the way back comes before any other advice.

use super::super::notes::Summary;
use super::{Conflict, NAMES, database, from_server, sanitize, tenant};
use crate::api::conditions::DatabaseCondition;
use crate::api::names;
use crate::api::refs::TenantRef;
use crate::api::stored_phrases::{DROP_PENDING, without_drop_warning};
use crate::controller::database::duties::Spared;
use crate::format::sql::identifier;
use crate::objects::Database;
use crate::rules::{commands, text};

pub(crate) const DROP_QUEUED: &str = "Covenant has no connection to the server yet";

pub(crate) const CRDS_UNREADABLE: &str = "The drop is waiting, because Covenant cannot read its CustomResourceDefinitions \
    to check that they are not being deleted. Covenant retries. If this persists, ask a cluster administrator to check \
    that the controller may get customresourcedefinitions.";

pub(crate) const SECRET_REMAINS: &str = "The tenant is being deleted, and its Secret is removed first. If that takes \
    long, ask a cluster administrator to check that the controller is allowed to list and delete ExternalSecrets in the \
    tenant's namespace.";

/// Opens `message` with the warning if a drop is pending.
pub(in super::super) fn with_drop_warning(awaits_drop: bool, message: &str) -> Summary {
    if !awaits_drop {
        return message.into();
    }
    Summary { text: format!("{DROP_PENDING} {message}"), qualifier: Some(DatabaseCondition::DropPending) }
}

/// Appends the command that sets the `abandon` annotation, which `message` has just advised. A message has at most one shell
/// command, so nothing is appended if it already has one.
pub(super) fn with_abandon_command(message: &str, database: &Database) -> String {
    let command = format!(
        "{message} A resource administrator can run: kubectl annotate pgdb {} {}=true",
        database.metadata.name,
        names::ABANDON_ANNOTATION
    );
    if commands::has_shell_command(message) { message.to_owned() } else { command }
}

/// The advice to cancel a drop with the `abandon` annotation. If the drop has started, it does not promise that the data
/// still exists.
fn abandon_advice(database: &Database) -> String {
    let data = if database.has_started_drop() { "what is left" } else { "the data" };
    format!("set the annotation abandon, which keeps {data} and any valid password.")
}

/// The message for a drop that waits for an unavailable server. An earlier attempt may or may not have disabled the login.
pub(in super::super) fn drop_waits(cause: &str, database: &Database) -> Summary {
    let message = format!(
        "The drop is waiting; the password may still work. Database \"{}\" will be dropped for good once \
         this is solved: {} To cancel, which that page does before any repair, or if the PostgreSQL server will not \
         come back, {}",
        database.database,
        from_server(&commands::with_full_stop(cause)),
        abandon_advice(database)
    );
    with_drop_warning(true, &with_abandon_command(&message, database))
}

/// The message for a failed drop. `is_data_gone` is true if the server has shown that no database is left to drop.
pub(in super::super) fn drop_failed(cause: &str, database: &Database, is_data_gone: bool) -> Summary {
    let cause = from_server(&commands::with_full_stop(cause));
    let message = if is_data_gone {
        format!("The drop is incomplete. {cause} To leave the rest, set the annotation abandon.")
    } else {
        format!(
            "The drop is blocked; fixing this deletes the data for good. {cause} To cancel, as in that \
             guide, {}",
            abandon_advice(database)
        )
    };
    with_drop_warning(!is_data_gone, &with_abandon_command(&message, database))
}

/// The last message of a deleted Database that was not dropped, because another Database names the same database or role on
/// the server. The team reads it too, so it does not name the other Database.
pub(crate) fn spared(own: &Database, spared: &Spared, is_data_gone: bool) -> String {
    let Database { database: name, login_role, .. } = own;
    let outcome = if is_data_gone { "Nothing was dropped" } else { "The data was kept" };
    let password = if spared.import_needs_password {
        "The import needs the new password, as the current one was not found in its credentials \
         (docs/details/duplicates.md#give-an-import-a-new-password)."
    } else {
        "The current password stays valid."
    };
    let message = format!(
        "{outcome}, despite reclaimPolicy Delete: a PostgreSQLDatabase on PostgreSQLInstance \"{}\", which is the same \
         server, also names the database \"{name}\" or its role \"{login_role}\". {password}",
        spared.instance
    );

    if !spared.is_database_closed {
        return message;
    }
    format!(
        "{message} Connections are disabled. To allow them, ask an administrator of the PostgreSQL server to run: \
         ALTER DATABASE {} ALLOW_CONNECTIONS true;",
        identifier(name)
    )
}

/// The Event for a drop that was skipped because of another Database. Only administrators read it, so it names that Database
/// before `message`.
pub(crate) fn spared_event(message: &str, spared: &Spared) -> String {
    format!("{} prevented the drop. {message}", database(&spared.other))
}

/// The message of a Database whose drop is skipped because of a duplicate, while `blocker` delays its deletion. If the
/// duplicate disappears meanwhile, the data is dropped after all.
pub(crate) fn spared_for_now(spared: &Spared, blocker: &str) -> String {
    format!(
        "The data is kept only while another Database on Instance \"{}\" refers to it. {blocker}",
        spared.instance
    )
}

/// The message of a deleted Tenant that is waiting only for the finalizers of other controllers.
pub(crate) fn held_by_finalizers(finalizers: &[String]) -> String {
    format!(
        "The tenant is being deleted, and Covenant no longer checks or updates its Secret. The deletion waits for these \
         finalizers: {}.",
        text::listed(finalizers.iter().map(String::as_str), NAMES)
    )
}

/// The message for a Database that should be dropped, but whose server has not been contacted.
pub(in super::super) fn cannot_drop(undropped: &Database) -> Summary {
    let conflict = Conflict {
        target: &database(&undropped.metadata.name),
        step: "drop the data of",
        sure: "provisioning had begun, but the server has not been contacted. Nothing was dropped",
        unsure: "what exists on the PostgreSQL server and in the credential store",
        check: "Check both. To finish the deletion without a drop, set the annotation abandon, which keeps the data and \
            any valid password",
    };
    with_drop_warning(true, &conflict.text())
}

pub(in super::super) fn deletion_refused(bound: &TenantRef, undeleted: &Database, message: &str) -> Summary {
    let text = format!(
        "{} is gone and the policy is Delete, but deleting this PostgreSQLDatabase was refused: {}. Covenant retries, or \
         you can delete it yourself. Either drops the data for good, unless the annotation abandon is set first.",
        tenant(bound),
        sanitize(message)
    );
    with_drop_warning(undeleted.awaits_drop(), &text)
}

pub(in super::super) fn deletion_blocked(tenants: &[TenantRef], blocked: &Database) -> Summary {
    let tenants: Vec<String> = tenants.iter().take(NAMES).map(tenant).collect();
    let text = format!(
        "The database cannot be deleted while {} may be using it. Delete the tenant first; access remains until then. \
         With reclaimPolicy Delete, the data is then dropped for good, unless the annotation abandon is set first.",
        tenants.join(" and ")
    );
    with_drop_warning(blocked.awaits_drop(), &text)
}

/// The message of a Database whose status records the deletion of a Tenant that still exists.
pub(in super::super) fn releasing(bound: &TenantRef, awaits_drop: bool) -> Summary {
    let next = if awaits_drop {
        ", and the drop begins once it is gone"
    } else {
        ". The database is released once that tenant is gone"
    };
    with_drop_warning(awaits_drop, &format!("{} is being deleted{next}.", tenant(bound)))
}

/// The message of a Tenant whose own Database is being deleted.
pub(in super::super) fn database_deleting(own: &Database) -> Summary {
    let text = format!(
        "{} is being deleted, and this tenant will not get another. If you need its data, ask the platform team first, \
         and do not delete this tenant yet. If you do not need the data, delete the tenant and create it again. The new \
         tenant will not get the old data, which reclaimPolicy Delete drops for good.",
        database(&own.metadata.name)
    );
    with_drop_warning(own.awaits_drop(), &text)
}

/// The message for a recreated Tenant that waits for the names of its predecessor's Database. It repeats how far the deletion
/// of that Database is.
pub(in super::super) fn former_is_being_deleted(former: &Database) -> Summary {
    let waits = format!(
        "This tenant waits until {} of a former tenant of this name is gone",
        database(&former.metadata.name)
    );
    let progress = without_drop_warning(former.message().unwrap_or_default());
    let rest = match (former.reports_pending_drop(), expects_drop(former)) {
        (true, true) => format!(", and starts empty. Tell the platform team: {progress}"),
        // The Database's status is out of date: the drop is still to come, or the annotation `abandon` has cancelled it.
        (false, true) => ", and starts empty.".to_owned(),
        (true, false) => ".".to_owned(),
        (false, false) => format!(". If that takes long, tell the platform team: {progress}"),
    };
    with_drop_warning(expects_drop(former), &(waits + &rest))
}

/// Whether the data of `former` is still to be dropped. Once the drop has started, only its status says whether any is left.
fn expects_drop(former: &Database) -> bool {
    former.awaits_drop() && (former.reports_pending_drop() || !former.has_started_drop())
}

/// The message for a recreated Tenant whose `spec.databaseRef` names its predecessor's Database, which awaits its drop.
pub(in super::super) fn former_is_dropped(former: &Database) -> Summary {
    let text = format!(
        "{} of a former tenant of this name is being deleted, so it cannot be bound. Tell the platform team.",
        database(&former.metadata.name)
    );
    with_drop_warning(expects_drop(former), &text)
}
