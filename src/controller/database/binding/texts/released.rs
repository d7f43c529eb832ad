//! Messages about a Released Database, which was kept after its Tenant was deleted: its own, and those of a new Tenant of the
//! same name.

use super::{Conflict, database, tenant};
use crate::api::postgresql_database::PostgreSQLDatabaseStatus;
use crate::api::postgresql_tenant::requests::Request;
use crate::api::refs::TenantRef;
use crate::api::stored_phrases::NEVER_READY;
use crate::objects::{Database, REVOKED};

/// The message of a Released Database that is about to get `status`. `is_awaited` is true if a new Tenant of the same name is
/// waiting for it. `finding` is what the last check has found wrong on the server.
pub(crate) fn released(
    database: &Database,
    former: &TenantRef,
    status: &PostgreSQLDatabaseStatus,
    is_awaited: bool,
    finding: Option<&str>,
) -> String {
    let name = &database.metadata.name;
    let former = tenant(former);

    // These annotations outlast an erased status, and point to a password or to data on the server.
    let may_have_lost_its_record = !database.has_provisioning_record()
        && (database.credential_uid.is_some() || database.former_uid.is_some());
    // The former Tenant never got a Secret, so advise deleting the Database.
    if database.was_never_ready() && (is_awaited || !may_have_lost_its_record) {
        return format!(
            "{former} {NEVER_READY} Deleting this object drops nothing on the server. To free the names: \
             kubectl delete pgdb {name}"
        );
    }

    let revoke = format!(" To lock the former team out: {}", Request::Revoke.on_database(name));
    let reopen = format!(" To re-open it for other tenants: covenant reopen pgdb/{name}");
    let kept = |access: &str| format!("the database was kept. {access}");

    // `login_was_open` means that Covenant has disabled the role, and will enable it again with a new password.
    let is_requested =
        !status.pending_requests.unanswered(&status.answered()).is_empty() || status.login_was_open;
    let (state, next_step) = if database.is_import() {
        // Nothing tells whether the password has been changed since the release.
        (kept("The former password may still work, unless it has been changed on the server."), reopen)
    } else if is_requested {
        (kept("A new password was requested."), String::new())
    } else if let Some(finding) = finding {
        (format!("{finding}."), revoke)
    } else if status.former_password.as_deref() == Some(REVOKED) {
        (kept("Its password was revoked after the release."), reopen)
    } else if database.has_provisioning_record() {
        (kept("No revocation is recorded since then, so the former password may still work."), revoke)
    } else {
        // Do not claim that nothing was provisioned: the record may have been lost in a restore from backup.
        ("nothing was dropped. No revocation is recorded since then.".to_owned(), reopen)
    };

    if is_awaited {
        return format!(
            "{former} is gone, and {state} A new tenant of this name waits for a hand-back, which keeps the password, so \
             revoke that if it was another team's. If the data is meant for this tenant, run: covenant hand-back pgdb/{name}"
        );
    }
    format!("{former} is gone, and {state}{next_step}")
}

const SAME_TEAM: &str = "whether the same team owns both tenants";

pub(crate) fn kept_from_former_tenant(name: &str) -> String {
    let check = format!(
        "Ask a resource administrator to check that and, if so, to hand it back with its data and password: covenant \
         hand-back pgdb/{name}. To start empty instead, see docs/databases/delete.md#start-empty"
    );
    kept(name, "", SAME_TEAM, &check)
}

pub(crate) fn not_released_yet(name: &str) -> String {
    let check = "Ask a resource administrator to check that. If the database is yours, they can hand it back once it is \
        Released. If that takes long, the PostgreSQLDatabase's status says why";
    kept(name, "", SAME_TEAM, check)
}

pub(crate) fn kept_with_other_settings(name: &str) -> String {
    kept(
        name,
        ", which had a different spec.provision or spec.databaseRef",
        "whether this tenant needs that data",
        "If it does, specify the same database, role, locale and encoding as the former tenant did. For an empty \
         database, choose other names",
    )
}

pub(crate) fn left_by_former_tenant(name: &str) -> String {
    format!(
        "A former tenant of this name left {}, which never became ready but still reserves the database and role names. \
         If nobody else needs it, ask a resource administrator to delete it, which drops nothing on the server: kubectl \
         delete pgdb {name}",
        database(name)
    )
}

/// The Conflict of a Tenant whose predecessor left the Database `name`. `details` continues the sentence that says so.
fn kept(name: &str, details: &str, unsure: &str, check: &str) -> String {
    let sure = format!("it was kept from a former PostgreSQLTenant of this name{details}");
    Conflict { target: &database(name), step: "bind", sure: &sure, unsure, check }.text()
}
