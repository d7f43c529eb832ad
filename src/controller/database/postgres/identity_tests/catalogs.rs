//! The statements that read or change roles and databases.

use super::*;
use crate::api::postgresql_database::ServerIdentity;
use crate::controller::database::server::{CatalogRole, ConnectRole};

#[tokio::test]
#[ignore = "slow"]
async fn a_role_is_taken_over_or_renamed_only_as_it_was_inspected() {
    let server = Server::start(*MAJORS.end()).await;
    let admin = &server.superuser;
    let inspect = async || admin.inspect("shop", "shop", "shop").await.unwrap();
    let found = inspect().await;
    let identity = found.identity();
    let role = found.role.clone().unwrap();
    let first = admin.inspect("", "guest", "").await.unwrap().role.unwrap();
    for (role, identity) in [
        (CatalogRole { oid: role.oid + 1, ..role.clone() }, identity.clone()),
        (CatalogRole { comment: Some(marker("other")), ..role.clone() }, identity.clone()),
        (role.clone(), ServerIdentity { system_identifier: "1".into(), ..identity.clone() }),
    ] {
        let result = admin.take_over(&[("guest", &first), ("shop", &role)], "new", &identity).await;
        assert_eq!(result.unwrap_err().kind, PgErrorKind::Exists, "{role:?}, {identity:?}");
    }
    let renamed = admin.rename_for_drop(None, "shop", "other", &identity).await;
    assert_eq!(renamed.unwrap_err().kind, PgErrorKind::Exists, "only the role's marker differs");
    assert_eq!(inspect().await, found);

    server.sql("ALTER DATABASE shop OWNER TO shop2").await;
    let renamed = admin.rename_for_drop(Some("shop"), "shop", "shop", &identity).await;
    assert_eq!(renamed.unwrap_err().kind, PgErrorKind::Exists, "only the database's owner differs");
    assert!(inspect().await.database.unwrap().allows_connections);

    for comment in ["NULL", "'guest'", "'covenant:guest2'"] {
        server.sql(&format!("COMMENT ON ROLE guest IS {comment}")).await;
        for result in [
            admin.close_for_drop(&["guest"], "guest").await,
            admin.drop_group("guest", "guest", "kept").await.map(drop),
            admin.disconnect_guest(&reader("guest"), &host("shop")).await,
            admin.revoke_connect(&reader("guest"), &host("shop"), &[]).await.map(drop),
            admin.revoke_membership(&reader("guest")).await.map(drop),
        ] {
            assert_eq!(result.unwrap_err().kind, PgErrorKind::Exists, "{comment}");
        }
    }
    admin.take_over(&[("shop", &role)], "new", &identity).await.unwrap();
}

#[tokio::test]
#[ignore = "slow"]
async fn a_lookup_takes_nothing_from_a_neighbour() {
    let server = Server::start(*MAJORS.end()).await;
    let admin = &server.superuser;
    let inspect = async |database: &str, role: &str| admin.inspect(database, role, "uid").await.unwrap();
    for name in ["sho", "SHOP", "sh_p"] {
        let found = inspect(name, name).await;
        assert!(found.role.is_none(), "{name}");
        assert!(found.database.is_none(), "{name}");
    }
    let neighbour = inspect("shop2", "shop").await.database.unwrap();
    assert_eq!(neighbour.owner, "shop2");
    assert_eq!(neighbour.owner_comment, Some(marker("shop2")));
    assert!(inspect("gone", "shop").await.other_databases.values().eq(["shop"]));
    admin.record_tenant("shop2", &neighbour, "team/two").await.unwrap();
    assert_eq!(inspect("shop2", "shop").await.database.unwrap().tenant.as_deref(), Some("team/two"));
    assert_eq!(inspect("shop", "shop").await.database.unwrap().tenant, None);

    for (grant, is_member) in
        [("shop TO _guest", false), ("guest TO guest2", false), ("guest TO _guest", true)]
    {
        server.sql(&format!("GRANT {grant}")).await;
        assert_eq!(inspect("", "guest").await.twin.unwrap().is_member_of_owner, is_member, "{grant}");
    }

    server.sql("REVOKE ALL ON DATABASE shop, shop2 FROM PUBLIC; ALTER ROLE shop IN DATABASE shop SET work_mem = 64").await;
    for (role, database, is_own) in
        [("shop", "shop", true), ("shop", "shop2", false), ("shop2", "shop", false)]
    {
        assert_eq!(admin.may_connect(role, database).await.unwrap(), is_own, "{role}, {database}");
        let settings = admin.role_settings(role, database).await.unwrap();
        assert_eq!(settings.parameters.len(), usize::from(is_own), "{role}, {database}");
    }

    server.sql("CREATE ROLE monitor; COMMENT ON ROLE monitor IS 'ours'; GRANT CONNECT ON DATABASE shop TO monitor").await;
    for (role, expected) in [
        ("monitor", ConnectRole::Usable { databases: ["shop".to_owned()].into() }),
        ("administrator", ConnectRole::Own),
        ("guest", ConnectRole::Own),
        ("monito", ConnectRole::Missing),
    ] {
        assert_eq!(admin.connect_role(role, "administrator", None).await.unwrap(), expected, "{role}");
    }

    for (attributes, expected) in [
        ("SUPERUSER", (true, Some("SUPERUSER"))),
        ("NOSUPERUSER REPLICATION", (false, Some("REPLICATION or BYPASSRLS"))),
        ("NOREPLICATION BYPASSRLS", (false, Some("REPLICATION or BYPASSRLS"))),
        ("NOBYPASSRLS", (false, None)),
    ] {
        server.sql(&format!("ALTER ROLE monitor {attributes}")).await;
        let admitted = admin.related_roles("shop", &[], false).await.unwrap().admitted;
        let monitor = admitted.iter().find(|role| role.name == "monitor").unwrap();
        assert_eq!((monitor.is_superuser, monitor.power.as_deref()), expected, "{attributes}");
    }
}

#[tokio::test]
#[ignore = "slow"]
async fn a_grant_is_read_only_from_its_own_groups_database_and_logins() {
    let server = Server::start(*MAJORS.end()).await;
    let read = async |owner: &str| server.superuser.grant_catalog(owner, owner, &[]).await.unwrap();
    server
        .sql(
            r#"CREATE ROLE "shop-readers" ROLE guest; CREATE ROLE "shop2-readers" ROLE guest2;
            CREATE ROLE "foreign-readers" ROLE guest; COMMENT ON ROLE "foreign-readers" IS 'theirs';
            CREATE ROLE marked ROLE guest; GRANT guest TO guest2;
            GRANT CONNECT ON DATABASE shop2 TO guest; GRANT CONNECT ON DATABASE shop TO guest2"#,
        )
        .await;
    server.mark("shop-readers", "shop prepared").await;
    server.mark("shop2-readers", "shop2").await;
    server.mark("marked", "shop").await;
    assert_eq!(read("guest").await.elsewhere, [reader("guest")]);

    let _elsewhere = server.log_in("guest", "shop2").await;
    let _member = server.log_in("guest2", "shop").await;
    let _namesake = server.log_in("_guest", "shop").await;
    let roles = read("shop").await.roles;
    assert!(
        matches!(&roles[..], [role] if role.name == "guest" && !role.has_sessions && !role.has_connect),
        "{roles:?}"
    );
    server.sql("GRANT guest TO _guest").await;
    assert!(read("shop").await.roles[0].has_sessions, "a twin has the name, and is a member");

    for (database, group, expected) in
        [("shop2", "shop", false), ("shop", "shop2", false), ("shop", "shop", true)]
    {
        let owner = server.log_in(database, database).await;
        assert!(runs(&owner, &format!(r#"GRANT USAGE ON SCHEMA public TO "{group}-readers""#)).await);
        assert_eq!(read("shop").await.has_privileges, expected, "{database}, {group}");
    }
}

/// Only before PostgreSQL 16 can the administrator take a membership.
#[tokio::test]
#[ignore = "slow"]
async fn a_membership_is_regained_only_for_the_named_role_with_a_marker() {
    let server = Server::start(*MAJORS.start()).await;
    let admin =
        open(&server.process, "administrator", &server.process.administrator_password, "postgres").await;
    server.sql("COMMENT ON ROLE guest IS 'theirs'; GRANT guest TO guest2").await;
    for role in ["shop", "guest", "guest2"] {
        admin.regain_membership(role).await.unwrap();
    }
    for role in ["shop", "shop2", "guest", "guest2"] {
        assert_eq!(runs(&admin, &format!("SET ROLE {role}; RESET ROLE")).await, role == "shop", "{role}");
    }
    let _foreign = server.log_in("guest", "shop").await;
    assert_eq!(admin.end_sessions(&["guest"]).await.unwrap_err().kind, PgErrorKind::NotPermitted);
}
