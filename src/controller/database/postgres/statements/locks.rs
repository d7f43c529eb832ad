//! The queries about locks that keep a login or a change of a role waiting.

/// Whether a login waits for the lock on the database `$1`. It has no user in `pg_stat_activity` yet, or no row at all, so it is
/// recognised by the lock's mode. Other waiters, such as `COMMENT ON DATABASE`, need not be in the way of a login.
pub(crate) const HAS_LOCK_WAITERS: &str = "
SELECT EXISTS (SELECT FROM pg_locks JOIN pg_database d ON classid = d.tableoid AND objid = d.oid
                WHERE locktype = 'object' AND mode = 'RowExclusiveLock' AND NOT granted AND datname = $1)";

/// Finds the database and the name of the prepared transaction that has most likely changed one of the roles `$2`, whose
/// database is `$1`.
///
/// The locks show only that a transaction has changed some role. Another team can change only its own, so its transactions are
/// left out.
pub(crate) const PREPARED_ROLE_CHANGE: &str = "
SELECT x.database::text, x.gid
  FROM pg_prepared_xacts x
  JOIN pg_roles r ON r.rolname = x.owner
  JOIN pg_locks own ON own.transactionid = x.transaction AND own.pid IS NULL
  JOIN pg_locks held ON held.virtualtransaction = own.virtualtransaction AND held.pid IS NULL
 WHERE held.relation = 'pg_authid'::regclass AND held.mode = 'RowExclusiveLock'
   AND (x.owner = ANY ($2) OR r.rolsuper OR r.rolcreaterole OR x.owner = 'pg_database_owner' AND x.database = $1)
 ORDER BY r.rolsuper OR r.rolcreaterole, x.prepared LIMIT 1";

/// Finds the session whose open transaction has most likely changed one of the roles `$1`.
///
/// The locks show only that a transaction has changed some role, so sessions that cannot change these roles are left out, and
/// so are Covenant's own. A session that waits for a lock is probably blocked too, and comes last.
///
/// Only the roles `$1` and the server's first superuser are named. Any other role may be another team's, even a superuser,
/// and the admin role's name is a value of the admin Secret.
pub(crate) const OPEN_ROLE_CHANGE: &str = concat!("
WITH locks AS MATERIALIZED (
    SELECT pid, granted FROM pg_locks WHERE NOT granted OR relation = 'pg_authid'::regclass AND mode = 'RowExclusiveLock')
SELECT a.pid, CASE WHEN is_own OR r.oid = 10 AND NOT is_admin THEN ", bytes!("r.rolname"), " END AS visible_user, is_admin
  FROM pg_stat_activity a JOIN pg_roles r ON r.oid = a.usesysid,
       LATERAL (SELECT r.rolname = ANY ($1) AS is_own, r.rolname = current_user AS is_admin,
                       EXISTS (SELECT FROM pg_roles own
                                WHERE own.rolname = ANY ($1) AND pg_has_role(r.oid, own.oid, 'MEMBER')) AS is_member) AS facts
 WHERE a.pid IN (SELECT pid FROM locks WHERE granted) AND a.backend_xid IS NOT NULL
   AND (is_member OR r.rolcreaterole) AND NOT (is_admin AND a.application_name = 'covenant')
 ORDER BY EXISTS (SELECT FROM locks WHERE pid = a.pid AND NOT granted), NOT is_own, NOT is_member, age(a.backend_xid) DESC
 LIMIT 1");
