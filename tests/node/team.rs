//! Steps that simulate an application team using an installed Covenant.

use covenant::controlplane::postgresql::PostgreSql;

use crate::steps::{register, sh};

/// Registers `server`, creates the contract `web` and the Tenant `orders`, and checks that the Tenant can log in.
/// `namespace` is the controller's namespace.
pub fn move_in(server: &PostgreSql, namespace: &str) {
    register(server, namespace);
    sh("kubectl apply -f tests/node/objects/team.yaml");
    logs_in(server);
}

/// Waits until the Tenant `orders` is Ready, and asserts that the password in its Secret works.
pub fn logs_in(server: &PostgreSql) {
    sh("kubectl wait --for condition=Ready pgt/orders --timeout 3m");
    let password = sh("kubectl get secret main-orders-postgresql -o jsonpath={.data.password} | base64 -d");
    assert_eq!(server.psql_as("orders", &password, "orders", "SELECT current_user").stdout, "orders\n");
}

/// Checks that the controller is running: makes the Secret invalid and then valid, and waits for the contract's status to
/// follow.
pub fn break_and_fix_secret() {
    sh(r#"kubectl patch secret web -p '{"stringData": {"password": "short"}}'
          kubectl wait --for condition=Ready=False sctr/web --timeout 3m
          kubectl patch secret web -p '{"stringData": {"password": "long-enough-once-more"}}'
          kubectl wait --for condition=Ready sctr/web --timeout 3m"#);
}
