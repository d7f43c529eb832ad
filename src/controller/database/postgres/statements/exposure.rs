//! The statement that reads access which Covenant has not given. It is no part of `FIND`, so no revocation depends on it.

/// Lists roles that concern the database `$1`. `is_reached` says which of two kinds a role is:
///
/// - False: it was given CONNECT, or the membership of one of the logins `$2`.
///
/// - True, and only if `$3` is: it is the database's owner, or the owner is its member, directly or not. The search ends at
///   the admin role, which is a member of every Tenant's role.
///
/// Markers begin with `$4`. Ranges and `OFFSET 0` keep the planner to the indexes, as in `FIND`.
pub(crate) const EXPOSURE: &str = concat!("
WITH RECURSIVE reached (id) AS (
    SELECT datdba FROM pg_database WHERE datname = $1 AND $3
    UNION SELECT unnest(ARRAY(SELECT roleid FROM pg_auth_members WHERE member BETWEEN id AND id))
            FROM reached WHERE pg_get_userbyid(id) <> current_user)
SELECT ", bytes!("rolname"), " AS name, is_reached, rolname = current_user AS is_admin_role, rolsuper,
       rolreplication OR rolbypassrls AS has_replication_or_bypassrls,
       rolcreaterole AND current_setting('server_version_num')::int4 < 160000 AS can_join_any_role,
       is_reached AND id = ANY (ARRAY(SELECT datdba FROM pg_database WHERE datname <> $1)) AS owns_another_database,
       is_reached AND coalesce(starts_with(shobj_description(id, 'pg_authid'), $4), false)
           AND shobj_description(id, 'pg_authid') IS DISTINCT FROM
               (SELECT shobj_description(datdba, 'pg_authid') FROM pg_database WHERE datname = $1) AS is_another_teams
  FROM (SELECT grantee, false FROM pg_database, aclexplode(datacl) WHERE datname = $1 AND privilege_type = 'CONNECT'
        UNION SELECT unnest(ARRAY(SELECT member FROM pg_auth_members WHERE roleid = login.oid)), false
                FROM pg_roles login WHERE rolname = ANY ($2::name[])
        UNION SELECT unnest(ARRAY(TABLE reached)), true) AS found (id, is_reached),
       LATERAL (SELECT * FROM pg_roles WHERE oid = id OFFSET 0) AS attributes
 ORDER BY 1");
