//! Runs `manifests/takeover.sql` without a cluster. Each test has its own servers, because it compares whole catalogs.

use covenant::controlplane::postgresql::PostgreSql;
use harness::environment::Command;
use harness::postgresql::{majors, start};
use postgres_protocol::escape::escape_identifier as quoted;
use serde_json::{Value, json};

use crate::server::Server;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/manifests/takeover.sql");

fn own_servers() -> impl Iterator<Item = Server> {
    majors().into_iter().map(|major| Server { major, server: start(major, "") })
}

/// One call of the script.
#[derive(Clone)]
struct Call {
    user: &'static str,
    database: String,
    pgdb: Value,
    admin: &'static str,
    group: Option<String>,
}

impl Call {
    fn new(database: &str, role: &str) -> Self {
        let spec = json!({"database": database, "loginRole": role, "source": "Provision", "reclaimPolicy": "Retain",
            "instanceRef": {"name": "main"}, "tenantRef": {"namespace": "sales", "name": "web"}});
        let conditions =
            json!([{"type": "Other", "reason": "Conflict"}, {"type": "Ready", "reason": "Conflict"}]);
        let pgdb = json!({"kind": "PostgreSQLDatabase", "metadata": {"uid": "1"}, "spec": spec,
            "status": {"conditions": conditions}});
        Self { user: "postgres", database: database.to_owned(), pgdb, admin: "administrator", group: None }
    }

    fn with_spec(&self, field: &str, value: &str) -> Self {
        let mut call = self.clone();
        call.pgdb["spec"][field] = json!(value);
        call
    }

    fn with_reason(&self, reason: &str) -> Self {
        let mut call = self.clone();
        call.pgdb["status"]["conditions"][1]["reason"] = json!(reason);
        call
    }

    fn with_group(&self, group: &str) -> Self {
        Self { group: Some(group.to_owned()), ..self.clone() }
    }

    fn run(&self, server: &PostgreSql) -> Result<String, String> {
        let password = match self.user {
            "postgres" => &server.superuser_password,
            "administrator" => &server.administrator_password,
            _ => "secret",
        };
        let mut psql = Command::new(server.programs().join("psql"));
        psql.env_clear().env("PGHOST", "127.0.0.1").env("PGPORT", server.port.to_string());
        psql.env("PGUSER", self.user).env("PGPASSWORD", password).env("PGDATABASE", &self.database);
        psql.env("PGCLIENTENCODING", "UTF8").args(["--no-psqlrc", "-f", SCRIPT]);
        psql.arg(format!("--set=pgdb={:#}", self.pgdb)).arg(format!("--set=admin={}", self.admin));
        psql.args(self.group.iter().map(|group| format!("--set=group={group}")));
        let output = psql.output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    /// Asserts that the script changes nothing, and lists exactly one fault for each of `parts`.
    #[track_caller]
    fn assert_refused(&self, server: &Server, parts: &[&str]) {
        let before = catalogs(server);
        let error = self.run(server).unwrap_err();
        let faults: Vec<&str> = error.split("\n- ").skip(1).collect();
        assert_eq!(faults.len(), parts.len(), "{error}");
        assert!(faults.iter().zip(parts).all(|(fault, part)| fault.contains(part)), "{error}");
        assert_eq!(catalogs(server), before);
    }
}

/// The roles with their memberships, comments and settings, and the owners of all objects.
fn catalogs(server: &Server) -> Vec<String> {
    let rows = server.sql(
        "postgres",
        "TABLE pg_authid; TABLE pg_auth_members; TABLE pg_shdescription; TABLE pg_db_role_setting; TABLE pg_shdepend;
         SELECT datname, datdba, datacl FROM pg_database",
    );
    let mut rows: Vec<String> = rows.lines().map(str::to_owned).collect();
    rows.sort();
    rows
}

#[test]
#[ignore = "slow"]
fn a_refusal_lists_all_faults_and_changes_nothing() {
    for server in own_servers() {
        server.sql(
            "postgres",
            "CREATE ROLE shop LOGIN CREATEDB; CREATE DATABASE shop_production OWNER shop;
             CREATE ROLE owners; CREATE DATABASE other OWNER owners;
             CREATE ROLE loner LOGIN NOINHERIT; CREATE ROLE tables ROLE loner; CREATE DATABASE lonely OWNER loner;
             ALTER ROLE loner IN DATABASE lonely SET role = tables;
             CREATE ROLE visitor LOGIN PASSWORD 'secret' ADMIN administrator; GRANT shop TO visitor WITH ADMIN OPTION",
        );
        let call = Call::new("shop_production", "shop");
        let refused = |call: Call, parts: &[&str]| call.assert_refused(&server, parts);
        refused(
            call.with_spec("database", "shop"),
            &["spec.database 'shop', but psql is connected to shop_production"],
        );
        refused(Call { pgdb: json!({"kind": "PostgreSQLTenant"}), ..call.clone() }, &["variable pgdb"]);
        refused(Call { admin: "shop", ..call.clone() }, &["is the admin role"]);
        refused(Call { user: "visitor", ..call.clone() }, &["lacks CREATEROLE"]);
        for request in ["rotate", "revoke"] {
            let mut early = call.clone();
            early.pgdb["status"]["pendingRequests"] = json!({request: "1"});
            let error = early.run(&server).unwrap_err();
            assert!(error.contains("the Tenant sales/web. If you meant another one"), "{error}");
            refused(early, &["requested too early"]);
        }
        refused(call.with_group("owners"), &["other databases too: other."]);
        refused(Call::new("other", "owners"), &["set the variable group to 'owners'"]);
        refused(
            Call::new("other", "visitor").with_spec("reclaimPolicy", "Delete"),
            &["Retain", "belongs to owners"],
        );
        refused(Call::new("lonely", "loner"), &["does not inherit from that role. Set the variable group"]);
        let wrong = call.with_spec("source", "Import").with_spec("loginRole", "a'; b").with_group("c\"; d");
        refused(
            Call { admin: "", ..wrong },
            &["import", r#""a'; b" in spec.loginRole"#, "variable admin", r#"'c"; d'"#],
        );

        for (change, undo, part) in [
            ("ALTER ROLE shop SUPERUSER", "ALTER ROLE shop NOSUPERUSER", "as shop."),
            ("ALTER ROLE shop REPLICATION", "ALTER ROLE shop NOREPLICATION", "as shop."),
            ("ALTER ROLE shop BYPASSRLS", "ALTER ROLE shop NOBYPASSRLS", "as shop."),
            ("ALTER ROLE shop CREATEROLE", "ALTER ROLE shop NOCREATEROLE", "as shop."),
            ("GRANT postgres TO shop", "REVOKE postgres FROM shop", "as postgres."),
            ("GRANT pg_read_all_data TO shop", "REVOKE pg_read_all_data FROM shop", "as pg_read_all_data."),
            (
                "COMMENT ON ROLE shop IS 'covenant:2'",
                "COMMENT ON ROLE shop IS NULL",
                "another PostgreSQLDatabase",
            ),
            (
                "ALTER DATABASE other OWNER TO shop",
                "ALTER DATABASE other OWNER TO owners",
                "other databases too",
            ),
            (
                "ALTER DATABASE shop_production SET role = owners",
                "ALTER DATABASE shop_production RESET role",
                "All sessions",
            ),
        ] {
            server.sql("postgres", change);
            call.assert_refused(&server, &[part]);
            server.sql("postgres", undo);
        }
        if server.major >= 16 {
            let by_stranger =
                Call { user: "administrator", ..Call::new("lonely", "loner").with_group("tables") };
            refused(by_stranger, &["may not manage loner", "may not manage tables"]);
        }
        call.run(&server).unwrap();
    }
}

/// Plain roles stand in for the groups of Amazon RDS.
#[test]
#[ignore = "slow"]
fn it_needs_a_conflict_refuses_groups_of_rds_and_names_the_tenant() {
    for server in own_servers() {
        server.sql("postgres", "CREATE ROLE shop LOGIN; CREATE DATABASE shop OWNER shop");
        let call = Call::new("shop", "shop");
        call.with_reason("Bound").assert_refused(&server, &["reports Bound instead of Conflict"]);
        let mut unseen = call.clone();
        unseen.pgdb["status"].take();
        unseen.assert_refused(&server, &["reports nothing instead of Conflict"]);

        server.sql(
            "postgres",
            "CREATE ROLE rds_iam ROLE shop; CREATE ROLE apps ROLE shop; CREATE ROLE rds_replication ROLE apps",
        );
        call.assert_refused(&server, &["member of rds_iam, rds_replication."]);
        server.sql("postgres", "REVOKE rds_iam, apps FROM shop");

        let printed = call.run(&server).unwrap();
        let outcome = "The Tenant sales/web gets the data of the database shop, on the Instance main.";
        assert!(printed.contains(outcome), "{printed}");
        let mut unbound = call;
        unbound.pgdb["spec"]["tenantRef"].take();
        unbound.assert_refused(&server, &["one of any namespace could take the data"]);
        unbound.pgdb["metadata"]["annotations"] =
            json!({"database.ayatori.ddupan.top/reserved-for": "sales/web"});
        assert!(unbound.run(&server).unwrap().contains(outcome));
    }
}

#[test]
#[ignore = "slow"]
fn any_names_are_taken_over_without_a_superuser_and_a_second_run_changes_nothing() {
    for server in own_servers() {
        server.sql("postgres", "CREATE ROLE creator LOGIN CREATEDB CREATEROLE PASSWORD 'secret'");
        for (creator, user, inherits) in [
            ("administrator", "administrator", "INHERIT"),
            ("administrator", "postgres", "INHERIT"),
            ("creator", "creator", "NOINHERIT"),
        ] {
            let [database, login, group] =
                ["d", "l", "g"].map(|start| format!("{start} {user} \"é\"; '$$ \\ :admin %s --"));
            let call = Call { user, ..Call::new(&database, &login).with_group(&group) };
            let [database_sql, login_sql, group_sql] = [&database, &login, &group].map(|name| quoted(name));
            server.sql(
                "postgres",
                &format!(
                    "SET ROLE {creator};
                     CREATE ROLE {login_sql} LOGIN CREATEDB {inherits} PASSWORD 'old'; CREATE ROLE {group_sql} ROLE {login_sql};
                     RESET ROLE;
                     CREATE DATABASE {database_sql} OWNER {group_sql}; ALTER ROLE {login_sql} SET role = {group_sql}"
                ),
            );
            let as_login = |sql: &str| {
                let output = server.psql_as(&login, "old", &database, sql);
                assert!(output.is_success(), "{sql}: {}", output.stderr);
                output.stdout
            };
            as_login(
                "CREATE SCHEMA app; CREATE TABLE app.items AS SELECT 7; CREATE TYPE app.size AS ENUM ();
                 CREATE FUNCTION app.one() RETURNS int RETURN 1",
            );

            call.run(&server).unwrap();
            let facts = as_login(
                "ALTER TABLE app.items ADD note text; DROP FUNCTION app.one; DROP TYPE app.size; TABLE app.items;
                 SELECT current_user = session_user, rolcreatedb, shobj_description(r.oid, 'pg_authid'), datdba = r.oid,
                        pg_has_role('administrator', r.oid, 'USAGE'), pg_has_role('administrator', r.oid, 'MEMBER WITH ADMIN OPTION')
                   FROM pg_roles r, pg_database WHERE rolname = session_user AND datname = current_database()",
            );
            assert_eq!(facts, "7|\nt|f|covenant:1|t|t|t\n", "as {user}");
            let before = catalogs(&server);
            call.with_reason("CredentialLost").run(&server).unwrap();
            assert_eq!(catalogs(&server), before);
        }
    }
}
