-- Hands an existing database and its login role to a PostgreSQLDatabase. docs/databases/take-over.md has the steps before and
-- after. Run it with psql, connected to the database that has the data, and with these variables:
--
--   pgdb    the PostgreSQLDatabase as JSON, with its status. It has the names of the database, the role and the Tenant
--   admin   the username in the Instance's admin Secret
--   group   optional: a role whose objects the login role gets
--
-- It is one transaction, so a refusal or an error changes nothing. It is safe to run again.

\set ON_ERROR_STOP on
\set QUIET on
\set SHOW_CONTEXT never
\if :{?pgdb} \else
  \set pgdb ''
\endif
\if :{?admin} \else
  \set admin ''
\endif
\if :{?group} \else
  \set group ''
\endif

BEGIN;
-- The database's owner can set both of these for every session.
SET LOCAL ROLE NONE;
SET LOCAL search_path = pg_catalog;
-- Reassigning locks each table. While it waits for one, the application waits too.
SET LOCAL lock_timeout = '10s';
SET LOCAL client_min_messages = warning;
-- psql does not put variables into a DO block.
SET LOCAL takeover.pgdb = :'pgdb';
SET LOCAL takeover.admin_name = :'admin';
SET LOCAL takeover.group_name = :'group';

DO $$
DECLARE
  pgdb jsonb := nullif(current_setting('takeover.pgdb'), '');
  login_name text := pgdb #>> '{spec,loginRole}';
  admin_name text := current_setting('takeover.admin_name');
  group_name text := current_setting('takeover.group_name');
  marker text := 'covenant:' || (pgdb #>> '{metadata,uid}');
  recipient text := coalesce((pgdb #>> '{spec,tenantRef,namespace}') || '/' || (pgdb #>> '{spec,tenantRef,name}'),
                             pgdb #>> '{metadata,annotations,database.ayatori.ddupan.top/reserved-for}');
  reason text := jsonb_path_query_first(pgdb, '$.status.conditions[*] ? (@.type == "Ready").reason') #>> '{}';
  -- Since PostgreSQL 16, a membership has options, and CREATEROLE reaches only roles on which it has the ADMIN option.
  has_options boolean := current_setting('server_version_num')::int >= 160000;
  start_again text := 'See "Start again" in docs/databases/take-over.md.';
  -- The fields of a missing role are null, which skips the checks that need it.
  login pg_roles;
  admin pg_roles;
  former pg_roles;
  runner pg_roles;
  here pg_database;
  names text;
  options text;
  faults text[] := '{}';
BEGIN
  SELECT * INTO login FROM pg_roles WHERE rolname = login_name;
  SELECT * INTO admin FROM pg_roles WHERE rolname = admin_name;
  SELECT * INTO former FROM pg_roles WHERE rolname = group_name;
  SELECT * INTO runner FROM pg_roles WHERE rolname = current_user;
  SELECT * INTO here FROM pg_database WHERE datname = current_database();

  -- Check the variables.
  IF pgdb ->> 'kind' IS DISTINCT FROM 'PostgreSQLDatabase' OR marker IS NULL OR login_name IS NULL THEN
    faults := faults || text 'The variable pgdb must be one PostgreSQLDatabase of the cluster, as JSON.';
  ELSE
    IF pgdb #>> '{spec,database}' IS DISTINCT FROM here.datname THEN
      faults := faults || format('The PostgreSQLDatabase has spec.database %L, but psql is connected to %I. If the data is here, '
        'the Tenant needs that name in spec.provision.database. %s', pgdb #>> '{spec,database}', here.datname, start_again);
    END IF;
    IF pgdb #>> '{spec,source}' IS DISTINCT FROM 'Provision' THEN
      faults := faults || format('The PostgreSQLDatabase is an import, which must be deleted first, with Retain. %s', start_again);
    END IF;
    IF pgdb #>> '{spec,reclaimPolicy}' <> 'Retain' THEN
      faults := faults || text 'Deleting the Tenant would drop the data. Set spec.reclaimPolicy of the PostgreSQLDatabase to Retain.';
    END IF;
    IF recipient IS NULL THEN
      faults := faults || text 'The PostgreSQLDatabase has no Tenant, so one of any namespace could take the data. Set its annotation '
        'database.ayatori.ddupan.top/reserved-for to the NAMESPACE/NAME of the Tenant that is to get it.';
    END IF;
    -- Only a Conflict shows that Covenant has found these names on the Instance's server. The marker shows an earlier run.
    IF reason IS DISTINCT FROM 'Conflict' AND shobj_description(login.oid, 'pg_authid') IS DISTINCT FROM marker THEN
      faults := faults || format('The PostgreSQLDatabase reports %s instead of Conflict, so Covenant has not found this database on '
        'the Instance %L. If that is this server, follow the PostgreSQLDatabase''s message. Otherwise the Tenant needs another '
        'Instance. %s', coalesce(reason, 'nothing'), pgdb #>> '{spec,instanceRef,name}', start_again);
    END IF;
    -- Covenant would carry out such a request as soon as the role is marked, before anyone has read who gets the data.
    IF pgdb #> '{status,pendingRequests}' ?| ARRAY['rotate', 'revoke']
       AND shobj_description(login.oid, 'pg_authid') IS DISTINCT FROM marker THEN
      faults := faults || format('A new password has been requested too early, so marking the role would end the old one and deliver '
        'the data at once. The request ends only with the PostgreSQLDatabase. %s', start_again);
    END IF;
    IF login.oid IS NULL THEN
      faults := faults || format('The role %I in spec.loginRole does not exist. Rename the application''s login to that, or give the '
        'Tenant the right name. %s', login_name, start_again);
    END IF;
  END IF;
  IF admin.oid IS NULL THEN
    faults := faults || format('The variable admin is %L, which is no role. Set it to the username in the Instance''s admin Secret.',
      admin_name);
  END IF;
  IF former.oid IS NULL AND group_name <> '' THEN
    faults := faults || format('The variable group is %L, which is no role. Set it to the owner of the tables.', group_name);
  END IF;

  -- Check the login role. The team gets all that it can reach.
  IF login.oid = admin.oid THEN
    faults := faults || format('%I is the admin role. The application needs a login of its own.', login_name);
  END IF;
  IF shobj_description(login.oid, 'pg_authid') LIKE 'covenant:%' AND shobj_description(login.oid, 'pg_authid') <> marker THEN
    faults := faults || format('%I belongs to another PostgreSQLDatabase. Follow the message of this one.', login_name);
  END IF;
  -- The application logs in as a member of such a role, so Covenant could never end its password.
  IF NOT login.rolcanlogin THEN
    faults := faults || format('%1$I has no LOGIN. Give the Tenant the application''s login as spec.provision.loginRole, and set the '
      'variable group to %1$L. %2$s', login_name, start_again);
  END IF;
  -- A superuser counts as a member of every role, so its groups are not listed.
  SELECT string_agg(quote_ident(rolname), ', ' ORDER BY rolname) INTO names FROM pg_roles
   WHERE (oid = login.oid OR NOT login.rolsuper AND pg_has_role(login.oid, oid, 'MEMBER'))
     AND (rolsuper OR rolreplication OR rolbypassrls OR rolcreaterole OR rolname ~ '^pg_' AND rolname <> 'pg_database_owner');
  IF names IS NOT NULL THEN
    faults := faults || format('%I reaches beyond its database, as %s. Take away SUPERUSER, REPLICATION, BYPASSRLS, CREATEROLE and '
      'pg_* roles, or the membership that leads to them.', login_name, names);
  END IF;
  -- These groups of Amazon RDS have no attribute that shows what they allow.
  SELECT string_agg(quote_ident(rolname), ', ' ORDER BY rolname) INTO names FROM pg_roles
   WHERE rolname ~ '^rds_' AND oid <> login.oid AND NOT login.rolsuper AND pg_has_role(login.oid, oid, 'MEMBER');
  IF names IS NOT NULL THEN
    faults := faults || format('%I is a member of %s. The admin role would become one too, and a member of rds_iam cannot log in with '
      'a password. Take away all rds_* roles, or the membership that leads to them.', login_name, names);
  END IF;

  -- Check what it will own. REASSIGN OWNED also moves the group's other databases.
  IF login.oid <> here.datdba AND former.oid IS DISTINCT FROM here.datdba THEN
    faults := faults || format('The database %I belongs to %I. If that is the application''s group, set the variable group to it. '
      'Otherwise make %I the owner.', here.datname, pg_get_userbyid(here.datdba), login_name);
  END IF;
  SELECT string_agg(quote_ident(datname), ', ' ORDER BY datname) INTO names FROM pg_database
   WHERE datdba IN (login.oid, former.oid) AND oid <> here.oid;
  IF names IS NOT NULL THEN
    faults := faults || format('The login role would own other databases too: %s. Give them another owner.', names);
  END IF;

  -- Check the setting "role". Both logins of a rotation must act as the login role, or one cannot use the other's new tables.
  SELECT string_agg(DISTINCT quote_ident(rolname), ', ') INTO names
    FROM pg_db_role_setting JOIN pg_roles ON 'role=' || rolname = ANY (setconfig)
   WHERE setrole = login.oid AND setdatabase IN (0, here.oid)
     AND oid IS DISTINCT FROM former.oid AND NOT pg_has_role(login.oid, oid, 'USAGE');
  IF names IS NOT NULL THEN
    faults := faults || format('%I acts as %s by its setting "role", which must end, and does not inherit from that role. Set the '
      'variable group to it.', login_name, names);
  END IF;
  IF EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) AS setting
              WHERE setrole = 0 AND setdatabase IN (0, here.oid) AND setting LIKE 'role=%') THEN
    faults := faults || format('All sessions in %I get the setting "role". Move it to the logins that need it.', here.datname);
  END IF;

  -- Check the role that runs this script.
  IF NOT runner.rolsuper AND NOT (runner.rolcreaterole AND runner.rolcreatedb) THEN
    faults := faults || format('%I lacks CREATEROLE or CREATEDB. Run this as a role that has both.', runner.rolname);
  END IF;
  IF has_options AND NOT pg_has_role(login.oid, 'MEMBER WITH ADMIN OPTION') THEN
    faults := faults || format('%I may not manage %I. Run this as the role that created it, or as a superuser.',
      runner.rolname, login_name);
  END IF;
  IF has_options AND NOT (pg_has_role(former.oid, 'MEMBER WITH ADMIN OPTION, USAGE') OR pg_has_role(login.oid, former.oid, 'USAGE')) THEN
    faults := faults || format('%I may not manage %I. Run this as the role that created it, or as a superuser.',
      runner.rolname, group_name);
  END IF;

  IF faults <> '{}' THEN
    -- With the wrong PostgreSQLDatabase, the advice below would be about another team's role.
    RAISE E'Nothing was changed.%\n- %',
      coalesce(' The variable pgdb holds the PostgreSQLDatabase of the Tenant ' || recipient
               || '. If you meant another one, correct that first and ignore the rest.', ''),
      array_to_string(faults, E'\n- ');
  END IF;

  -- The admin role needs the ADMIN option. A role's creator has it already, and may not grant it to itself.
  options := CASE
    WHEN NOT has_options THEN 'ADMIN OPTION'
    WHEN EXISTS (SELECT FROM pg_auth_members WHERE roleid = login.oid AND member = admin.oid AND admin_option)
      THEN 'INHERIT TRUE, SET TRUE'
    ELSE 'INHERIT TRUE, SET TRUE, ADMIN TRUE'
  END;
  EXECUTE format('GRANT %I TO %I WITH %s', login_name, admin_name, options);

  IF former.oid IS NOT NULL THEN
    -- Without a superuser, reassigning needs the privileges of both roles.
    options := CASE WHEN has_options THEN 'WITH INHERIT TRUE, SET TRUE' ELSE '' END;
    IF NOT runner.rolsuper THEN
      EXECUTE format('GRANT %I TO %I %s', login_name, runner.rolname, options);
    END IF;
    IF NOT pg_has_role(former.oid, 'USAGE') THEN
      EXECUTE format('GRANT %I TO %I %s', group_name, runner.rolname, options);
    END IF;
    EXECUTE format('REASSIGN OWNED BY %I TO %I', group_name, login_name);
  END IF;

  EXECUTE format('ALTER ROLE %I RESET role', login_name);
  EXECUTE format('ALTER ROLE %I IN DATABASE %I RESET role', login_name, here.datname);
  EXECUTE format('ALTER ROLE %I NOCREATEDB', login_name);
  EXECUTE format('COMMENT ON ROLE %I IS %L', login_name, marker);
  PERFORM set_config('takeover.recipient', recipient, true);
END $$;

SELECT format('The role is marked. The Tenant %s gets the data of the database %I, on the Instance %s.',
              current_setting('takeover.recipient'), current_database(), spec #>> '{instanceRef,name}') AS outcome
  FROM jsonb_extract_path(current_setting('takeover.pgdb')::jsonb, 'spec') AS spec \gset
COMMIT;

\echo :outcome
\echo 'If that is right, replace the password next. If not, see "Start again" in docs/databases/take-over.md.'
