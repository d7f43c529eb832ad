//! The queries that find out what blocks a drop.

/// Lists what prevents the connected role from disabling the roles `$2` or dropping the database `$1`. A session is
/// listed only if [`END_SESSIONS`](super::END_SESSIONS) cannot terminate it.
pub(crate) const DROP_BLOCKERS: &str = "
WITH me AS (SELECT rolsuper AS is_superuser, current_setting('server_version_num')::int4 < 160000 AS is_old
              FROM pg_roles WHERE rolname = current_user),
     ours AS (SELECT pg_roles.*, is_old FROM pg_roles, me WHERE rolname = ANY ($2) AND NOT is_superuser)
SELECT 'membership' AS kind, rolname::text AS name, NULL AS detail FROM ours
 WHERE NOT pg_has_role(oid, 'USAGE') OR NOT (is_old OR pg_has_role(oid, 'USAGE WITH ADMIN OPTION'))
UNION SELECT 'privileged', rolname, NULL FROM ours WHERE rolsuper OR (is_old AND rolreplication)
UNION SELECT 'prepared', database, gid FROM pg_prepared_xacts WHERE database = $1 OR owner = ANY ($2)
UNION SELECT 'subscription', subname, NULL FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = $1
UNION SELECT 'slot', slot_name, NULL FROM pg_replication_slots WHERE database = $1 AND active
UNION SELECT 'session', rolname, CASE WHEN rolsuper THEN 'superuser' END
  FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid, me
 WHERE datname = $1 AND NOT is_superuser
   AND (rolsuper OR NOT (pg_has_role(usesysid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE')))
ORDER BY 1, 2, 3";

/// Lists the databases that prevent dropping the roles `$2`. Each row has a kind, a database name and a detail. The kind is:
///
/// - `database` if one of the roles owns the database.
///
/// - `dependency` if the roles have privileges or objects in it. For objects, the detail suggests a new owner.
///
/// A SECURITY DEFINER function or a view runs with its owner's rights. So the new owner is that of the database only if it
/// reaches nothing beyond that database. Otherwise it is a role to create, whose name starts with `$1`.
///
/// A privilege on a tablespace or parameter belongs to no database. It is listed under the current database, because DROP
/// OWNED can revoke it from there.
pub(crate) const ROLE_DEPENDENCIES: &str = "
WITH ours AS (SELECT oid FROM pg_roles WHERE rolname = ANY ($2)),
     privileged AS (SELECT oid FROM pg_roles
                     WHERE rolsuper OR rolcreaterole OR rolreplication OR rolbypassrls OR starts_with(rolname, $1)
                        OR (rolname ~ '^pg_' AND rolname <> 'pg_database_owner'))
SELECT 'database' AS kind, datname::text AS name, NULL AS detail FROM pg_database WHERE datdba IN (TABLE ours)
UNION ALL
SELECT 'dependency', datname, CASE WHEN NOT bool_or(deptype = 'o') THEN NULL
                                   WHEN datdba IN (TABLE ours)
                                     OR EXISTS (SELECT FROM privileged p WHERE pg_has_role(d.datdba, p.oid, 'MEMBER'))
                                     OR EXISTS (SELECT FROM pg_database other
                                                 WHERE other.oid <> d.oid AND pg_has_role(d.datdba, other.datdba, 'MEMBER'))
                                   THEN concat($1, min(refobjid), '-', d.oid)
                                   ELSE pg_get_userbyid(datdba)::text END
  FROM pg_shdepend JOIN pg_database d ON CASE WHEN dbid <> 0 THEN d.oid = dbid
                                              WHEN classid = d.tableoid THEN d.oid = objid AND deptype <> 'o'
                                              ELSE datname = current_database() END
 WHERE refclassid = 'pg_authid'::regclass AND refobjid IN (TABLE ours)
 GROUP BY d.oid, datname, datdba
ORDER BY 1, 2";
