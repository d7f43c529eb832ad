//! Tests on real servers that have room for two sessions. Only here can a test move an address without touching the DNS.

use super::*;
use crate::api::postgresql_instance::effective::SslMode;
use crate::controller::database::credentials::Password;
use crate::controller::database::server::Endpoint;
use crate::controlplane::postgresql::{MAJORS, Options, PostgreSql};

fn server() -> (PostgreSql, Arc<Access>) {
    let settings = "max_connections = 4\nsuperuser_reserved_connections = 2".to_owned();
    let server = PostgreSql::start(*MAJORS.end(), Options { settings, tls: false }).unwrap();
    let endpoint = Endpoint {
        host: "localhost".to_owned(),
        address: Some([127, 0, 0, 1].into()),
        port: server.port,
        ssl_mode: SslMode::Disable,
        authorities: None,
    };
    let access = Access {
        endpoint: Arc::new(endpoint),
        user: server.administrator.clone(),
        password: Password::new(server.administrator_password.clone()),
        database: "postgres".to_owned(),
    };
    (server, Arc::new(access))
}

/// Takes two slots as the superuser, which leaves none for the administrator.
async fn fill(server: &PostgreSql, access: &Access) -> [Session; 2] {
    let login = Login { user: "postgres", password: &server.superuser_password, database: "postgres" };
    let open = async || Session::open(&access.endpoint, &login).await.unwrap();
    [open().await, open().await]
}

#[tokio::test]
#[ignore = "slow"]
async fn an_old_session_is_used_only_if_its_own_server_is_full() {
    let (former, former_access) = server();
    let (promoted, access) = server();
    let sessions = Sessions::default();
    let renew =
        async |own, access| sessions.admin_session(own, access, sessions.new_epoch(), IfRefused::Wait).await;
    let (old, _) = renew(None, &former_access).await.unwrap();
    let _clients = [fill(&former, &former_access).await, fill(&promoted, &access).await];

    let (mut old, refusal) = renew(Some(old), &former_access).await.unwrap();
    assert!(sessions.had_only_one(&refusal.unwrap()).await);

    // After a change of DNS, the session has the same settings as a login that reaches the other server.
    old.access = access.clone();
    assert!(renew(None, &access).await.is_err(), "another caller's session");
    assert!(renew(Some(old), &access).await.is_err(), "the caller's own session");
    assert!(sessions.admin_session(None, &access, 0, IfRefused::Wait).await.is_err(), "an idle session");
}

#[tokio::test]
#[ignore = "slow"]
async fn the_last_session_stays_open_and_goes_to_the_caller_that_waits() {
    let (server, access) = server();
    let sessions = Sessions::default();
    let take =
        async |if_refused| sessions.admin_session(None, &access, 0, if_refused).await.map(|taken| taken.0);
    for admin in [take(IfRefused::Wait).await, take(IfRefused::Wait).await] {
        sessions.return_to_pool(Some(admin.unwrap()));
    }
    let surplus = sessions.take_surplus(&mut sessions.state.lock()).unwrap();
    assert!(sessions.take_surplus(&mut sessions.state.lock()).is_none());
    surplus.close().await;
    let _clients = fill(&server, &access).await;

    let last = take(IfRefused::Wait).await.unwrap();
    assert!(take(IfRefused::Fail).await.is_err());
    let give_back = async {
        while sessions.refused.try_lock().is_ok() {
            tokio::task::yield_now().await;
        }
        sessions.return_to_pool(Some(last));
        assert!(sessions.take_idle(&mut sessions.state.lock()).is_none());
        std::future::pending::<()>().await;
    };
    tokio::select! {
        taken = take(IfRefused::Wait) => sessions.return_to_pool(Some(taken.unwrap())),
        () = give_back => {}
    }
    assert!(sessions.new_admin_session(&access).await.is_err());
    assert_eq!(sessions.slots.pooled(), 1);
}
