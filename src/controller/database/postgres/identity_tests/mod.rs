//! Each statement finds or changes only the role and the database that it is meant for. The neighbours have similar names.

mod catalogs;
mod sessions;

use std::time::Duration;

use super::{Login, PgErrorKind, Session};
use crate::api::postgresql_instance::effective::SslMode;
use crate::controller::database::server::{Endpoint, Host, Membership, marker};
use crate::controlplane::postgresql::{MAJORS, Options, PostgreSql};

/// A server with the databases `shop` and `shop2`, their owners, and the roles `guest`, `_guest` and `guest2`.
struct Server {
    process: PostgreSql,
    superuser: Session,
}

impl Server {
    async fn start(major: u32) -> Self {
        let process = PostgreSql::start(major, Options { settings: String::new(), tls: false }).unwrap();
        let superuser = open(&process, "postgres", &process.superuser_password, "postgres").await;
        let server = Self { process, superuser };
        for role in ["shop", "shop2", "guest", "_guest", "guest2"] {
            server.sql(&format!("CREATE ROLE {role} LOGIN PASSWORD 'known'")).await;
            server.mark(role, role.trim_start_matches('_')).await;
        }
        for name in ["shop", "shop2"] {
            server.sql(&format!("CREATE DATABASE {name} OWNER {name}")).await;
        }
        server
    }

    async fn sql(&self, statements: &str) {
        assert!(runs(&self.superuser, statements).await, "{statements}");
    }

    async fn mark(&self, role: &str, uid: &str) {
        self.sql(&super::statements::set_marker(role, &marker(uid))).await;
    }

    async fn log_in(&self, role: &str, database: &str) -> Session {
        open(&self.process, role, "known", database).await
    }
}

async fn open(server: &PostgreSql, user: &str, password: &str, database: &str) -> Session {
    let endpoint = Endpoint {
        host: "localhost".to_owned(),
        address: Some([127, 0, 0, 1].into()),
        port: server.port,
        ssl_mode: SslMode::Disable,
        authorities: None,
    };
    Session::open(&endpoint, &Login { user, password, database }).await.unwrap()
}

async fn runs(session: &Session, statements: &str) -> bool {
    session.run(Duration::from_mins(1), "test", statements).await.is_ok()
}

fn host(name: &str) -> Host {
    Host { database: name.into(), owner: name.into() }
}

/// The membership of `role` among the readers of `shop`.
fn reader(role: &str) -> Membership {
    Membership {
        role: role.into(),
        marker: marker(role),
        groups: vec!["shop-readers".into()],
        host: Some(host("shop")),
    }
}
