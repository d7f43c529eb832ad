//! The text of every statement. Names and texts that come from outside are quoted here, and nowhere else.
//!
//! Several statements in one text run as one transaction, and leave nothing behind when one of them fails.

use postgres_protocol::escape::{escape_identifier as name, escape_literal as text};

use crate::controller::database::provision::drop_name;

/// What each session is started with. It holds against the settings that the owner of a role or database has made for it. The
/// time limit is for a statement that can no longer be cancelled.
pub const SESSION_OPTIONS: &str = "-c search_path=pg_catalog -c statement_timeout=130s";

/// The server's system identifier. Some managed services do not allow reading it.
pub const SYSTEM_IDENTIFIER: &str = "SELECT system_identifier::text FROM pg_control_system()";

/// The server and the connected role.
pub const SERVER: &str = "
SELECT current_setting('server_version'), current_setting('server_version_num')::int4,
       pg_is_in_recovery(), current_setting('transaction_read_only')::bool,
       rolname::text, rolsuper, rolcreatedb, rolcreaterole, rolinherit
  FROM pg_roles WHERE rolname = current_user";

/// The extensions that the server has on offer, as many as the status of an Instance holds.
pub const AVAILABLE_EXTENSIONS: &str = "
SELECT e.name::text, e.default_version, coalesce(v.trusted, false)
  FROM pg_available_extensions e
  LEFT JOIN pg_available_extension_versions v ON v.name = e.name AND v.version = e.default_version
 ORDER BY e.name COLLATE \"C\" LIMIT 512";

/// The names of the extensions of the connected database.
pub const INSTALLED_EXTENSIONS: &str = "SELECT extname::text FROM pg_extension";

/// Every database.
pub const DATABASES: &str = "SELECT datname::text, oid::int8 FROM pg_database";

/// The roles whose comment starts with `$1`, and whether the connected role may manage them. From PostgreSQL 16 on, that
/// takes the ADMIN OPTION.
pub const MARKED_ROLES: &str = "
SELECT rolname::text, comment,
       pg_has_role(oid, 'USAGE') AND (current_setting('server_version_num')::int4 < 160000
                                      OR pg_has_role(oid, 'USAGE WITH ADMIN OPTION'))
  FROM (SELECT oid, rolname, shobj_description(oid, 'pg_authid') AS comment FROM pg_roles) AS roles
 WHERE starts_with(comment, $1)";

/// The database `$1` and the role `$2`, then both under the drop name `$3`. A database whose drop was interrupted has the
/// connection limit -2.
pub const FIND: &str = "
SELECT r.oid::int8, shobj_description(r.oid, 'pg_authid'), r.rolcanlogin, coalesce(r.rolvaliduntil < now(), false),
       r.rolsuper OR r.rolreplication OR r.rolbypassrls,
       d.oid::int8, pg_get_userbyid(d.datdba)::text, shobj_description(d.datdba, 'pg_authid'), d.datallowconn,
       coalesce(has_database_privilege('public', d.oid, 'CONNECT'), false), d.datistemplate, d.datconnlimit = -2
  FROM (VALUES (1, $1, $2), (2, $3, $3)) AS wanted (place, database, role)
  LEFT JOIN pg_roles r ON r.rolname = wanted.role
  LEFT JOIN pg_database d ON d.datname = wanted.database
 ORDER BY place";

/// Ends the sessions in the database with the OID `$1`, as far as the connected role may.
pub const END_SESSIONS: &str = "
SELECT count(pg_terminate_backend(pid))
  FROM pg_stat_activity JOIN pg_roles AS others ON others.oid = usesysid
 WHERE datid = $1::oid AND pid <> pg_backend_pid()
   AND (NOT others.rolsuper OR (SELECT rolsuper FROM pg_roles WHERE rolname = current_user))
   AND (pg_has_role(usesysid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'))";

/// The roles that are connected to the database `$1`.
pub const CONNECTED_ROLES: &str = "
SELECT DISTINCT quote_ident(usename) FROM pg_stat_activity
 WHERE datname = $1 AND usename IS NOT NULL AND pid <> pg_backend_pid() ORDER BY 1";

/// Makes a role that may log in, with its marker, and lets the connected role act for it: it could not give it a database
/// otherwise.
pub fn create_role(role: &str, verifier: &str, marker: &str) -> String {
    let role = name(role);
    format!(
        "CREATE ROLE {role} LOGIN PASSWORD {}; COMMENT ON ROLE {role} IS {}; GRANT {role} TO CURRENT_USER",
        text(verifier),
        text(marker)
    )
}

/// Makes a database that takes no connections yet. It runs alone, and uses the template that the server's administrator has
/// prepared.
pub fn create_database(database: &str, role: &str) -> String {
    format!("CREATE DATABASE {} OWNER {} ALLOW_CONNECTIONS false", name(database), name(role))
}

/// Opens a database to its owner alone. The owner does it itself: for others REVOKE can fail without an error.
pub fn open_database(database: &str, role: &str) -> String {
    let database = name(database);
    format!(
        "SET LOCAL ROLE {}; REVOKE CONNECT, TEMPORARY ON DATABASE {database} FROM PUBLIC; \
         ALTER DATABASE {database} ALLOW_CONNECTIONS true",
        name(role)
    )
}

/// Closes a database to new sessions.
pub fn close_database(database: &str) -> String {
    format!("ALTER DATABASE {} ALLOW_CONNECTIONS false", name(database))
}

/// Replaces the password of a role.
pub fn set_password(role: &str, verifier: &str) -> String {
    format!("ALTER ROLE {} PASSWORD {}", name(role), text(verifier))
}

/// Replaces the comment on a role.
pub fn set_marker(role: &str, marker: &str) -> String {
    format!("COMMENT ON ROLE {} IS {}", name(role), text(marker))
}

/// Gives a database its drop name.
pub fn rename_database(database: &str, uid: &str) -> String {
    format!("ALTER DATABASE {} RENAME TO {}", name(database), name(&drop_name(uid)))
}

/// Gives a role its drop name.
pub fn rename_role(role: &str, uid: &str) -> String {
    format!("ALTER ROLE {} RENAME TO {}", name(role), name(&drop_name(uid)))
}

/// Drops a database and ends the sessions in it. It runs alone.
pub fn drop_database(database: &str) -> String {
    format!("DROP DATABASE IF EXISTS {} WITH (FORCE)", name(database))
}

/// Drops a role.
pub fn drop_role(role: &str) -> String {
    format!("DROP ROLE IF EXISTS {}", name(role))
}

/// Adds an extension with those that it needs. Who makes it may update and drop it.
pub fn create_extension(extension: &str) -> String {
    format!("SET LOCAL search_path = public; CREATE EXTENSION IF NOT EXISTS {} CASCADE", name(extension))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_texts_cannot_leave_their_quotes() {
        assert_eq!(set_marker("a\"b; --", "it's"), "COMMENT ON ROLE \"a\"\"b; --\" IS 'it''s'");
    }
}
