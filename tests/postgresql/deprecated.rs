//! Deprecated methods of `Session`, used only by code written for earlier versions of this crate.
#![expect(deprecated, reason = "that is what is tested")]

use covenant::controller::database::postgres::PgErrorKind;
use covenant::controller::database::provision::marker;

use crate::server::{Names, kind, servers};

#[tokio::test]
async fn the_second_login_role_is_compared_and_removed() {
    for server in servers() {
        let administrator = server.administrator().await;
        let names @ Names { database, role, uid, .. } = &Names::of("deprecated");
        server.provision(&administrator, names).await;
        administrator.create_twin(role, &marker(uid)).await.unwrap();
        server.sql("postgres", &format!("ALTER ROLE \"{}\" SET jit = off", role.replace('"', "\"\"")));
        assert_eq!(administrator.twin_differences(role, database).await.unwrap(), ["jit"]);

        // The role goes only if the caller has the UID in its marker and asks for the drop.
        for (caller, drops, remains) in [("uid-other", true, true), (uid, false, true), (uid, true, false)] {
            administrator.remove_twin(role, caller, drops).await.unwrap();
            assert_eq!(administrator.inspect(database, role, uid).await.unwrap().twin.is_some(), remains);
        }
    }
}

#[tokio::test]
async fn the_marker_of_a_role_can_be_replaced() {
    for server in servers() {
        let administrator = server.administrator().await;
        let names @ Names { database, role, uid, .. } = &Names::of("remarked");
        server.provision(&administrator, names).await;

        administrator.set_marker(role, &marker("uid-after-restore")).await.unwrap();
        let found = administrator.inspect(database, role, uid).await.unwrap();
        assert_eq!(found.role.unwrap().comment, Some(marker("uid-after-restore")));
        assert_eq!(kind(administrator.set_marker("remarked x", "any").await), PgErrorKind::Missing);
    }
}
