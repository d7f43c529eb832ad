//! The cases that a status message leaves out. A message gives the known cause and the usual next step, and refers to
//! `covenant explain` for these.

use crate::api::conditions::{DatabaseReason, TenantReason};
use crate::api::postgresql_tenant::grants::GrantReason;
use crate::cli::layout::{paragraphs, remedy};

/// A situation, and what to do in it.
type Case = (&'static str, &'static str);

const CONFLICT: &[Case] = &[
    (
        "The role was made for another PostgreSQLDatabase, and the data is yours.",
        "ask a resource administrator to run the command in the message, which needs the RBAC verb reopen. It sets \
         former-uid to the UID in the role's comment. After a restore, and if the new Database has never had a database, \
         they can instead restore the former PostgreSQLDatabase and hand it back",
    ),
    (
        "The role or database was made without Covenant, and the data is yours.",
        "take it over; see docs/databases/take-over.md. Or import it, which keeps its password but allows no rotation, \
         grants or extensions. Before an import, a resource administrator must delete the PostgreSQLDatabase that reports \
         the conflict, because it reserves the names; see docs/databases/take-over.md#start-again",
    ),
    (
        "The data is not yours, and your Tenant has never had a database.",
        "to start empty, recreate the Tenant with other names in spec.provision.database and loginRole. To reuse one of \
         the old names, a resource administrator must delete the PostgreSQLDatabase that reports the conflict",
    ),
    (
        "The data is not yours, but your Tenant has had a database, as after a restore.",
        "do not take the role over; see docs/troubleshoot/restores.md#if-a-hand-back-stops",
    ),
];

const DATABASE_LOST: &[Case] = &[
    (
        "The database or its role is gone from the server, and you have a backup or a dump.",
        "ask an administrator of the PostgreSQL server to restore it under the same name and owner; see \
         docs/troubleshoot/restores.md#create-a-lost-database-again. Covenant never puts an empty database in its place",
    ),
    (
        "The database or its role is gone from the server, and you want to start empty. That drops what is left, for good.",
        "ask a resource administrator to set spec.reclaimPolicy of the PostgreSQLDatabase to Delete. Then delete the \
         PostgreSQLTenant, and create it again; see docs/databases/delete.md#start-empty",
    ),
    (
        "The PostgreSQLDatabase has no Tenant, and you want to give it up.",
        "ask a resource administrator to delete it while its spec.reclaimPolicy is Retain, which leaves its roles and any \
         data on the server",
    ),
];

const NOT_AVAILABLE: &[Case] = &[
    (
        "You have deleted a Tenant with the policy Delete, and need its data.",
        "tell the platform team at once. Until the database is dropped, they can follow \
         docs/databases/undo-a-deletion.md",
    ),
    (
        "No PostgreSQLDatabase has the name in spec.databaseRef.",
        "give the name of the Kubernetes object, not the database's name in PostgreSQL",
    ),
    (
        "The Database is not verified, is not free, or its Instance is not Ready. Tenants are not shown which applies.",
        "ask the platform team to check the Database. The Tenant is bound automatically as soon as that is possible",
    ),
];

const NO_CONSENT: &[Case] = &[
    ("The guest is in another namespace.", "set tenantRef.namespace in the grant"),
    (
        "You want to withhold a table. The guest will get its access through one of the two roles that the message names.",
        "wait until the message says that they are prepared. Then withhold the table from them, before the guest \
         sets spec.delivery.database; see docs/databases/share.md#withhold-a-table",
    ),
];

const FORMER_UID: &[Case] = &[(
    "You have deleted a PostgreSQLDatabase, and its database is still on the server.",
    "create a Tenant or a Database for the same Instance, database and role. The new Database reports Conflict, and its \
     message has the command that sets this annotation. You can then revoke or drop the database. The password ends, \
     unless the Tenant, or the one in reserved-for, has the last one's name. A Database with neither stays closed to Tenants \
     until you run covenant reopen --for NAMESPACE/NAME",
)];

const CASES: [(&str, &[Case]); 5] = [
    (DatabaseReason::Conflict.as_str(), CONFLICT),
    (DatabaseReason::DatabaseLost.as_str(), DATABASE_LOST),
    (TenantReason::NotAvailable.as_str(), NOT_AVAILABLE),
    (GrantReason::NoConsent.as_str(), NO_CONSENT),
    ("former-uid", FORMER_UID),
];

/// The cases of `topic`, if it has any. An annotation may have its prefix.
pub(super) fn text(topic: &str, width: usize) -> Option<String> {
    let name = topic.strip_prefix("database.ayatori.ddupan.top/").unwrap_or(topic);
    let (word, cases) = CASES.iter().find(|(word, _)| word.eq_ignore_ascii_case(name))?;
    let mut text = format!("{word}  (what to do in each case)\n");
    for (situation, step) in *cases {
        text += &paragraphs(situation, 4, width);
        text += &remedy(step, 6, width);
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use crate::cli::explain::explain;

    #[test]
    fn the_branches_that_messages_leave_out_are_explained() {
        for (topic, branch) in [
            ("Conflict", "RBAC verb reopen"),
            ("Conflict", "restore the former PostgreSQLDatabase and hand it back"),
            ("Conflict", "Or import it"),
            ("conflict", "recreate the Tenant with other names"),
            ("Conflict", "To reuse one of the old names, a resource administrator must delete"),
            ("DatabaseLost", "never puts an empty database"),
            (
                "DatabaseLost",
                "drops what is left, for good. → ask a resource administrator to set spec.reclaimPolicy",
            ),
            ("NotAvailable", "policy Delete, and need its data. → tell the platform team at once"),
            ("NotAvailable", "is not verified, is not free, or its Instance is not Ready"),
            ("NotAvailable", "bound automatically"),
            ("NoConsent", "set tenantRef.namespace"),
            ("NoConsent", "withhold the table from them, before the guest sets"),
            ("former-uid", "The new Database reports Conflict"),
            (crate::api::names::FORMER_UID_ANNOTATION, "The new Database reports Conflict"),
        ] {
            let text = explain(Some(topic)).unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
            assert!(text.contains(branch), "{topic}: {text}");
        }
    }
}
