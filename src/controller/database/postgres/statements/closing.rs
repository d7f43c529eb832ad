//! The statements that lock a closed role out, although it resists or is still logging in.

use postgres_protocol::escape::escape_identifier as name;

/// Lists the logins under way that may be those of the roles `$1`: the process ID, the virtual transaction, and whether the
/// login has reached a database. A login is one transaction, and shows its user in `pg_stat_activity` only at its end.
///
/// Other types of lock are left out, because those of a serializable transaction outlive its process.
pub(crate) const UNFINISHED_LOGINS: &str = "
SELECT pid, virtualtransaction, database IS NOT NULL AS has_database
  FROM (SELECT pid, virtualtransaction, max(objid) FILTER (WHERE classid = 'pg_database'::regclass) AS database
          FROM pg_locks l
         WHERE pid IS NOT NULL AND locktype IN ('virtualxid', 'object')
           AND NOT EXISTS (SELECT FROM pg_stat_activity a
                            WHERE a.pid = l.pid AND (usesysid IS NOT NULL OR datid IS NOT NULL))
         GROUP BY 1, 2) AS logins
 WHERE database IS NULL
    OR EXISTS (SELECT FROM pg_database d, pg_roles r
                WHERE d.oid = database AND rolname = ANY ($1)
                  AND (pg_has_role(r.oid, datdba, 'MEMBER') OR has_database_privilege(r.oid, d.oid, 'CONNECT')))
 ORDER BY pid";

/// Terminates the process `$1` if it is still in the virtual transaction `$2`. The server refuses that for another role's
/// login. Sends no signal and returns no row if the current role has LOGIN, or could end the login of an open role.
pub(crate) const END_OWN_LOGIN: &str = "
SELECT (SELECT count(pg_terminate_backend(pid)) FROM pg_locks WHERE pid = $1 AND virtualxid = $2 AND granted)
 WHERE NOT EXISTS (SELECT FROM pg_roles WHERE (rolcanlogin OR rolname = 'pg_signal_backend') AND pg_has_role(oid, 'USAGE'))";

/// How long the server lets a password exchange take, in seconds.
pub(crate) const AUTHENTICATION_TIMEOUT: &str =
    "SELECT extract(epoch FROM current_setting('authentication_timeout')::interval)::int8";

/// Whether none of the roles `$1` has LOGIN.
pub(crate) const ARE_CLOSED: &str =
    "SELECT NOT EXISTS (SELECT FROM pg_roles WHERE rolname = ANY ($1) AND rolcanlogin)";

/// Lists those of the roles `$1` whose comment starts with `$2`, and whose membership the current user has lost and may take
/// back. `has_foreign_group` says whether the role is a member of one without such a comment.
pub(crate) const LOST_MEMBERSHIPS: &str = "
SELECT rolname::text AS role, current_user::text AS grantee,
       EXISTS (SELECT FROM pg_roles g WHERE pg_has_role(r.oid, g.oid, 'MEMBER')
                  AND starts_with(shobj_description(g.oid, 'pg_authid'), $2) IS NOT TRUE) AS has_foreign_group
  FROM pg_roles r
 WHERE rolname = ANY ($1) AND starts_with(shobj_description(oid, 'pg_authid'), $2) AND NOT pg_has_role(oid, 'MEMBER')
   AND current_setting('server_version_num')::int4 < 160000";

/// Acts as `role` until the end of the transaction.
pub(crate) fn act_as(role: &str) -> String {
    format!("SET LOCAL ROLE {}", name(role))
}

/// Removes the passwords of `roles`. The commit waits for no standby, because it matters only to logins on this server.
pub(crate) fn remove_passwords(roles: &[&str]) -> String {
    let changes: Vec<String> =
        roles.iter().map(|role| format!("ALTER ROLE {} WITH PASSWORD NULL", name(role))).collect();
    format!("SET LOCAL synchronous_commit = local; {}", changes.join("; "))
}
