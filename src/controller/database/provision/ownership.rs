//! Notes about tables that the database's owner does not own. The login works, but the application gets "permission denied".

use crate::controller::database::rotation::twin_name;
use crate::format::sql::{identifier, literal};
use crate::rules::text::first_of;

/// The `FROM` and `WHERE` of a query for the tables, views and sequences on which `role` lacks the rights of an owner. It leaves
/// out those of the system (lower OIDs), of extensions, and temporary ones. The check and its fix share it, so they agree.
pub(crate) fn foreign_relations(role: &str) -> String {
    format!(
        "FROM pg_class WHERE oid > 16383 AND relkind IN ('r','p','v','m','f','S') AND relpersistence <> 't' AND NOT \
         pg_has_role({}, relowner, 'USAGE') AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e')",
        literal(role)
    )
}

/// The note for an import whose tables belong to `owners`.
///
/// It does not advise `REASSIGN OWNED`, which also moves the other role's databases and fails for the role `postgres`.
pub(crate) fn foreign_tables_note(role: &str, owners: &[(String, usize)]) -> Option<String> {
    let count: usize = owners.iter().map(|(_, count)| count).sum();
    let names = first_of(owners.iter().map(|(owner, _)| identifier(owner)), 1);
    // The team's functions must not be in the superuser's search_path. A table takes its sequences along, so it goes first.
    (count > 0).then(|| {
        format!(
            "{} To hand them over, a superuser runs in the database: DO $$DECLARE t regclass; BEGIN SET LOCAL search_path = \
             ''; FOR t IN SELECT oid {} ORDER BY relkind = 'S' LOOP EXECUTE format('ALTER TABLE %s OWNER TO %I', t, {}); END \
             LOOP; END$$;",
            summary(count, &names),
            foreign_relations(role),
            literal(role)
        )
    })
}

/// The note for tables that the twin of `role` created after `SET ROLE`. Neither login can use them, as both act as the owner.
pub(crate) fn twin_tables_note(role: &str, owners: &[(String, usize)]) -> Option<String> {
    let twin = twin_name(role);
    let (_, count) = owners.iter().find(|(owner, _)| *owner == twin)?;
    let (twin, role) = (identifier(&twin), identifier(role));
    Some(format!(
        "{} To hand them over, an administrator of the server runs in the database: REASSIGN OWNED BY {twin} TO {role};",
        summary(*count, &twin)
    ))
}

fn summary(count: usize, owners: &str) -> String {
    format!(
        "The application may be denied access to tables, views or sequences of {owners} ({count} in all)."
    )
}
