//! The messages about grants. The owner reads them in `status.grants`, and a waiting guest in its Ready condition.

use super::Obstacle;
use crate::api::conditions::MAX_MESSAGE_BYTES;
use crate::api::postgresql_tenant::grants::{Access, GrantReason};
use crate::controller::database::ownership::{Ownership, Role, database_of_guest, reassigned};
use crate::controller::database::server::{
    CatalogDatabase, DatabasePrivileges, GuestRole, Relation, marked_uid, prepared_marker, replaced_marker,
};
use crate::format::sql::{identifier, literal};
use crate::rules::commands;
use crate::rules::text::first_of;

/// The size limit for a Database's cause. It leaves room for [`no_consent_when_unprepared`] around it.
const CAUSE_BYTES: usize = 640;

/// The message for a reason that needs no details.
pub(super) const fn default_message(reason: GrantReason) -> &'static str {
    match reason {
        GrantReason::NoConsent => {
            "The Tenant named in the grant does not exist, or its spec.delivery.database does not name this database. \
             Check the name and namespace in tenantRef, then ask that team to set the field."
        }
        GrantReason::GuestNotReady => {
            "The Tenant named in the grant has no role of its own on the server yet. Its Ready condition says why."
        }
        GrantReason::OwnerNotReady => {
            "Covenant cannot update access to the shared database now. The Ready condition of the granting Tenant or of \
             its Database says why."
        }
        GrantReason::OtherInstance => {
            "The Tenant named in the grant is on another Instance, and its role can log in only to its own server. \
             Remove the grant, or name a Tenant on the same Instance."
        }
        GrantReason::ImportNotSupported => {
            "The database of the granting or the receiving Tenant is imported, so Covenant would be unable to revoke this \
             access later. Remove the grant, and give the access with SQL."
        }
        GrantReason::RevocationRequired => {
            "The receiving Tenant's Database was used before, and its former team may still know the password. To \
             activate the grant, ask that Tenant's team to revoke its password."
        }
        GrantReason::AwaitingHandBack => {
            "The Tenant named in the grant was restored from a backup. It keeps its access, but is not bound to its own \
             Database yet. Ask a resource administrator to check that the data is that team's, and only then to bind \
             it again (covenant hand-back)."
        }
        GrantReason::Preparing => {
            "Covenant is granting the privileges on the existing tables. No action is needed."
        }
        _ => "The server has not confirmed this change yet.",
    }
}

/// What a guest reads for OwnerNotReady. The owner's message may quote its Database, which is not the guest's business.
pub(crate) const ASK_THE_OWNER: &str = "Covenant cannot update access to the shared database now. Ask the team of the granting Tenant to check why.";

/// The obstacle for an owner whose Database has a problem that the owner's Ready condition may not show. A team cannot read
/// its Database, so this repeats the `cause` with its next step.
pub(crate) fn database_fails(cause: &str) -> Obstacle {
    let message = format!(
        "Covenant cannot update access until this Tenant's PostgreSQLDatabase is repaired: {}",
        commands::cut(cause.to_owned(), CAUSE_BYTES)
    );
    Obstacle::new(GrantReason::OwnerNotReady, message)
}

/// The message for a guest that has not named this database yet, once the group roles have their privileges.
pub(super) fn no_consent_when_prepared(ownership: &Ownership) -> Obstacle {
    let message = format!(
        "{} The roles {} and {} are prepared; to withhold a table first, see covenant explain NoConsent.",
        default_message(GrantReason::NoConsent),
        identifier(&ownership.readers.name),
        identifier(&ownership.writers.name)
    );
    Obstacle::new(GrantReason::NoConsent, message)
}

/// The message for a guest that has not named this database yet, while `cause` delays the group roles' privileges.
pub(super) fn no_consent_when_unprepared(cause: &Obstacle) -> Obstacle {
    let message = format!(
        "{} Also, sharing is not set up yet, so it is too early to exclude a table with REVOKE: {}",
        default_message(GrantReason::NoConsent),
        cause.message
    );
    Obstacle::new(GrantReason::NoConsent, message)
}

/// The message for group roles whose comments do not name the Database `uid`, with the SQL that sets those comments.
pub(super) fn group_conflict(groups: &[&Role], uid: &str) -> Obstacle {
    let statement = |group: &&Role| {
        let comment = group.found.as_ref().and_then(|found| found.comment.as_deref());
        // A lost comment may have said that the group has its table privileges ("prepared"). Assume so, because granting
        // them again would share the tables that the owner has withheld.
        let is_lost = comment.and_then(marked_uid).is_none();
        let marker = if is_lost { prepared_marker(uid) } else { replaced_marker(comment, uid) };
        format!("COMMENT ON ROLE {} IS {};", identifier(&group.name), literal(&marker))
    };
    let message = format!(
        "A group role for grants lacks this Database's ownership comment: {}. If others own it, rename it. If Covenant \
         created it, ask an administrator of the PostgreSQL server to check its members and run: {}",
        first_of(groups.iter().map(|group| identifier(&group.name)), 2),
        groups.iter().map(statement).collect::<Vec<_>>().join(" ")
    );
    Obstacle::new(GrantReason::GroupConflict, message)
}

pub(super) fn other_owner(database: &str, owner: &str, found: &CatalogDatabase) -> Obstacle {
    let message = format!("Covenant cannot end the access, because {}", reassigned(database, owner, found));
    Obstacle::new(GrantReason::OwnerNotReady, message)
}

pub(crate) fn open_schema(schema: &str, database: &str) -> Obstacle {
    let name = identifier(schema);
    let database = identifier(database);
    let remedy = if schema == "public" {
        format!(
            "Ask a superuser to run this in the database {database}, and in template1 for future databases: ALTER SCHEMA \
             public OWNER TO pg_database_owner; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
        )
    } else {
        format!(
            "Ask the schema's owner to run this in the database {database}: REVOKE CREATE ON SCHEMA {name} FROM PUBLIC;"
        )
    };

    let message = format!(
        "Every role may create objects in the schema {name}, so another role could run code as the database's owner. \
         {remedy}"
    );
    Obstacle::new(GrantReason::PublicCanCreate, message)
}

/// Builds up to two REVOKE statements that take `role` out of the groups with at least the access `narrowest`. Each names
/// the grantor: since PostgreSQL 16, a REVOKE removes only one grantor's grant, and `pg_upgrade` attributes older grants to
/// the first superuser.
fn revoke_advice(role: &GuestRole, narrowest: Access, ownership: &Ownership) -> String {
    let mut sentences = Vec::new();
    for (access, grantor) in role.grantors.iter().filter(|(access, _)| *access >= narrowest).take(2) {
        let grantor = identifier(grantor);
        sentences.push(format!(
            "As {grantor} or a superuser, run: REVOKE {} FROM {} GRANTED BY {grantor};",
            identifier(&ownership.group(*access).name),
            identifier(&role.name)
        ));
    }
    sentences.join(" ")
}

pub(super) fn membership_remains(role: &GuestRole, ownership: &Ownership) -> Obstacle {
    let message = format!(
        "The grantee would keep write access, because Covenant's admin role cannot revoke what another role has granted. {}",
        revoke_advice(role, Access::ReadWrite, ownership)
    );
    Obstacle::new(GrantReason::MembershipRemains, message)
}

/// Explains why a former guest's `role` can still use the database, and how to stop that.
pub(super) fn access_remains(role: &GuestRole, database: &str, is_public: bool) -> Obstacle {
    let name = identifier(&role.name);
    let database = identifier(database);
    let message = if is_public {
        format!(
            "The role {name} can still connect, because every role can. As the database's owner, run: REVOKE CONNECT ON \
             DATABASE {database} FROM PUBLIC;"
        )
    } else if let Some(group) = &role.connects_through {
        format!(
            "The role {name} can still connect, as a member of {}. Ask an administrator of the PostgreSQL server to revoke \
             that membership. Alternatively, unless that group is the Instance's connectRole, revoke the group's privilege \
             on the database {database}.",
            identifier(group)
        )
    } else if role.can_connect {
        format!(
            "The role {name} can still connect, by a privilege that was given by hand. To end its access, revoke its \
             CONNECT privilege on the database {database}."
        )
    } else {
        format!(
            "The role {name} can no longer connect, but still has sessions that were not opened through a grant. Stop its \
             clients, or ask an administrator of the PostgreSQL server to end the sessions."
        )
    };
    Obstacle::new(GrantReason::AccessRemains, message)
}

/// The warnings for an active grant: the guest has extra privileges, a schema lets every role create objects, or the
/// guest's group lacks privileges on existing or future objects.
pub(super) fn notes(
    role: &GuestRole,
    access: Access,
    ownership: &Ownership,
    privileges: Option<&DatabasePrivileges>,
    schema_warning: Option<Obstacle>,
) -> String {
    let mut notes: Vec<String> = Vec::new();
    if role.has_own_privileges {
        notes.push(format!(
            "The role {} has privileges or objects in the database outside this grant.",
            identifier(&role.name)
        ));
    }
    notes.extend(schema_warning.map(|warning| warning.message));

    if let Some(privileges) = privileges {
        let missing = match access {
            Access::ReadOnly => &privileges.readers,
            Access::ReadWrite => &privileges.writers,
        };
        let group = identifier(&ownership.group(access).name);

        // The REVOKE helps only if it leaves the groups nothing, and no open schema keeps Covenant from sharing again.
        let can_start_over = privileges.has_only_public_schema && privileges.open_schemas.is_empty();
        if can_start_over && missing.relation.is_some() {
            notes.push(share_again(ownership));
        } else {
            notes.extend(
                missing.relation.as_ref().map(|relation| unshared_relation(relation, access, &group)),
            );
            notes.extend(unshared_kinds(&missing.future_kinds, access, &ownership.owner.name, &group));
        }
    }

    // Drop whole notes to fit the limit, because truncating the text could cut an SQL statement that the user will copy.
    while notes.len() > 1 && notes.join(" ").len() > MAX_MESSAGE_BYTES {
        notes.pop();
    }
    notes.join(" ")
}

/// The note for groups that have lost all but their use of the schema `public`. Without that too, the database looks as if it
/// had never been shared, so Covenant grants all privileges again.
fn share_again(ownership: &Ownership) -> String {
    format!(
        "The grantee lacks privileges on all existing and future tables, as after DROP OWNED. If all guests may also get \
         the tables that were withheld, make Covenant share the whole database again by running as its owner: REVOKE ALL \
         ON SCHEMA public FROM {}, {};",
        identifier(&ownership.readers.name),
        identifier(&ownership.writers.name)
    )
}

/// What `access` allows on a kind of object.
fn privileges_for(access: Access, kind: &str) -> &'static str {
    match (kind, access) {
        ("SCHEMAS", _) => "USAGE",
        (_, Access::ReadOnly) => "SELECT",
        ("SEQUENCES", Access::ReadWrite) => "SELECT, USAGE",
        (_, Access::ReadWrite) => "SELECT, INSERT, UPDATE, DELETE",
    }
}

fn unshared_relation(relation: &Relation, access: Access, group: &str) -> String {
    let schema = identifier(&relation.schema);
    let name = format!("{schema}.{}", identifier(&relation.name));
    let privileges = privileges_for(access, if relation.is_sequence { "SEQUENCES" } else { "TABLES" });
    let mut statements = vec![format!("GRANT {privileges} ON {name} TO {group};")];
    if !relation.is_schema_shared {
        statements.push(format!("GRANT USAGE ON SCHEMA {schema} TO {group};"));
    }
    format!(
        "The grantee lacks privileges on some objects, such as {name}. They were revoked, or another role created the \
         object. To share it, run as its owner: {}",
        statements.join(" ")
    )
}

/// The note for `kinds` of object, such as TABLES, for which `group` has no default privileges.
fn unshared_kinds(kinds: &[String], access: Access, owner: &str, group: &str) -> Option<String> {
    if kinds.is_empty() {
        return None;
    }
    let owner = identifier(owner);
    let statement = |kind: &String| {
        let privileges = privileges_for(access, kind);
        format!("ALTER DEFAULT PRIVILEGES FOR ROLE {owner} GRANT {privileges} ON {kind} TO {group};")
    };
    Some(format!(
        "The grantee cannot use future {}. To share them, run as owner: {}",
        kinds.join(" or ").to_lowercase(),
        kinds.iter().map(statement).collect::<Vec<_>>().join(" ")
    ))
}

/// The note about `roles`, which are members of the guest groups although no grant names them.
pub(super) fn other_members(roles: &[&GuestRole], ownership: &Ownership) -> Option<String> {
    if roles.is_empty() {
        return None;
    }
    let names = first_of(roles.iter().map(|role| identifier(&role.name)), 3);
    let note = format!(
        "Sharing roles have members with no grant ({names}); only an administrator of the PostgreSQL server can remove them."
    );
    // Suggest a REVOKE only for a Tenant's role. Any other member may be a former admin role, and the memberships that
    // it granted to guests depend on its own.
    Some(match roles.iter().find(|role| database_of_guest(role).is_some()) {
        Some(guest) => format!("{note} {}", revoke_advice(guest, Access::ReadOnly, ownership)),
        None => note,
    })
}
