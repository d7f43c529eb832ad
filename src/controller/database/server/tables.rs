//! Warnings about tables that the database's owner does not own. The application can log in, but gets "permission denied" on
//! them.

use super::twin_name;
use crate::format::sql::{identifier, literal};
use crate::rules::text::first_of;

/// Builds the `FROM` and `WHERE` clauses that select the tables, views and sequences on which `role` lacks owner privileges.
/// Excludes system objects (OIDs below 16384), extension members and temporary objects. Both the check and the suggested fix
/// use these clauses, so they select the same objects.
pub(crate) fn foreign_relations(role: &str) -> String {
    format!(
        "FROM pg_class WHERE oid > 16383 AND relkind IN ('r','p','v','m','f','S') AND relpersistence <> 't' AND NOT \
         pg_has_role({}, relowner, 'USAGE') AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e')",
        literal(role)
    )
}

/// Builds the warning for an imported database in which other roles own tables. `owners` lists those roles, each with its
/// number of tables.
///
/// The suggested fix avoids `REASSIGN OWNED`. That statement also transfers a role's databases, and it fails for `postgres`.
pub(crate) fn foreign_tables_note(role: &str, owners: &[(String, usize)]) -> Option<String> {
    let count: usize = owners.iter().map(|(_, count)| count).sum();
    if count == 0 {
        return None;
    }

    let names = first_of(owners.iter().map(|(owner, _)| identifier(owner)), 1);
    // The statement clears search_path so that the superuser cannot run a team's function by accident. The variable's type
    // is resolved before that, so it names its schema. Tables come before sequences, because altering a table also transfers
    // the sequences that it owns.
    Some(format!(
        "{} To reassign them, ask a superuser to run in the database: DO $$DECLARE t pg_catalog.regclass; BEGIN SET LOCAL \
         search_path = ''; FOR t IN SELECT oid {} ORDER BY relkind = 'S' LOOP EXECUTE format('ALTER TABLE %s OWNER TO %I', \
         t, {}); END LOOP; END$$;",
        summary(count, &names),
        foreign_relations(role),
        literal(role)
    ))
}

/// Builds the warning for tables that belong to the twin (second login role) of `role`. A session can create such tables
/// after `SET ROLE`. Neither login can use them, because both normally act as `role`.
pub(crate) fn twin_tables_note(role: &str, owners: &[(String, usize)]) -> Option<String> {
    let twin = twin_name(role);
    let (_, count) = owners.iter().find(|(owner, _)| *owner == twin)?;
    let twin = identifier(&twin);
    let role = identifier(role);
    Some(format!(
        "{} To fix, ask an administrator of the PostgreSQL server to run in the database: REASSIGN OWNED BY {twin} TO \
         {role};",
        summary(*count, &twin)
    ))
}

fn summary(count: usize, owners: &str) -> String {
    format!("Clients may lack access to tables, views or sequences owned by {owners} ({count} in all).")
}
