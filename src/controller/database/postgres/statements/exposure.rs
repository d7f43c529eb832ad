//! The statements that read access which Covenant has not given. They are no part of `FIND`, so no revocation depends on them.

/// Lists roles that concern the database `$1`. `is_reached` says which of two kinds a role is:
///
/// - False: it was given CONNECT, or the membership of one of the logins `$2`. A membership with neither INHERIT nor SET gives
///   no access. Since PostgreSQL 16, a role's creator keeps one. Older servers lack these columns, hence the JSON.
///
/// - True, and only if `$follows` is: it is the owner or a login, or has one as a member, directly or not. The search ends at
///   the admin role, which is a member of every Tenant's role. Its `other_database` meets the condition `$has_rights`.
///
/// A row with a `grantee` is of a third kind: the role has LOGIN and can connect, and is that owner or grantee of CONNECT, or a
/// member of it. This search ends at the admin role too.
///
/// `power` follows the rule of `takeover.sql`. But since PostgreSQL 16, a login's own CREATEROLE reaches no other role.
/// Ranges and `OFFSET 0` keep the planner to the indexes, as in `FIND`.
macro_rules! related_roles {
    ($follows:literal, $has_rights:literal, $filter:literal) => { concat!("
WITH RECURSIVE reached (id) AS (
    SELECT unnest(datdba || ARRAY(TABLE logins)) FROM pg_database WHERE datname = $1 AND ", $follows, "
    UNION SELECT unnest(ARRAY(SELECT roleid FROM pg_auth_members WHERE member BETWEEN id AND id))
            FROM reached WHERE pg_get_userbyid(id) <> current_user),
     members (id, grantee) AS (
    SELECT id, id FROM pg_database, unnest(datdba || ARRAY(SELECT grantee FROM aclexplode(datacl) WHERE privilege_type = 'CONNECT')) id
     WHERE datname = $1
    UNION SELECT unnest(ARRAY(SELECT member FROM pg_auth_members WHERE roleid BETWEEN members.id AND members.id)), grantee
            FROM members WHERE pg_get_userbyid(id) <> current_user),
     logins AS (SELECT oid FROM pg_roles WHERE rolname = ANY ($2::name[]))
SELECT ", bytes!("rolname"), " AS name, is_reached, rolname = current_user AS is_admin_role, rolsuper,
       ", bytes!("pg_get_userbyid(grantee)"), " AS grantee,
       CASE WHEN rolsuper THEN 'SUPERUSER' WHEN rolreplication OR rolbypassrls THEN 'REPLICATION or BYPASSRLS'
            WHEN rolcreaterole AND (is_group OR current_setting('server_version_num')::int4 < 160000) THEN 'CREATEROLE'
            WHEN is_group AND rolname ~ '^(pg|rds)_' AND rolname <> 'pg_use_reserved_connections' THEN 'predefined role' END AS power,
       (SELECT ", bytes!("min(datname::text)"), " FROM pg_database
         WHERE is_reached AND datname <> $1 AND ", $has_rights, ") AS other_database
  FROM (SELECT grantee, false, NULL::oid FROM pg_database, aclexplode(datacl) WHERE datname = $1 AND privilege_type = 'CONNECT'
        UNION SELECT unnest(ARRAY(SELECT member FROM pg_auth_members m WHERE roleid = logins.oid AND NOT to_jsonb(m) @>
                                      jsonb_build_object('inherit_option', false, 'set_option', false))), false, NULL FROM logins
        UNION SELECT unnest(ARRAY(TABLE reached)), true, NULL
        UNION SELECT id, false, grantee FROM members) AS found (id, is_reached, grantee),
       LATERAL (SELECT *, rolname <> ALL ($2::name[]) AS is_group FROM pg_roles WHERE oid = id OFFSET 0) AS attributes
 WHERE (grantee IS NULL OR rolcanlogin AND has_database_privilege(id, $1, 'CONNECT')) AND ", $filter, " ORDER BY 1") };
}

/// For every check. It lists the reached roles only if `$3` is true, and counts only owning another database.
pub(crate) const EXPOSURE: &str = related_roles!("$3", "datdba = id", "true");

/// For a new import and a hold. It counts any object or privilege in another database. The roles for monitoring are left out,
/// because they cannot read tables.
pub(crate) const REACH: &str = related_roles!(
    "true",
    "oid IN (SELECT CASE dbid WHEN 0 THEN objid ELSE dbid END FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass
                AND refobjid BETWEEN id AND id AND (dbid <> 0 OR classid = 'pg_database'::regclass))",
    "rolname NOT IN ('pg_monitor', 'pg_read_all_settings', 'pg_read_all_stats', 'pg_stat_scan_tables')"
);
