//! What a team does with an installation.

use covenant::controlplane::postgresql::PostgreSql;

use crate::harness::{register, sh};

/// Creates the contract `web` and the Tenant `orders`, for a controller in `namespace`.
pub fn move_in(server: &PostgreSql, namespace: &str) {
    register(server, namespace);
    sh("kubectl apply -f tests/node/objects/team.yaml");
    logs_in(server);
}

/// Logs in with the delivered Secret.
pub fn logs_in(server: &PostgreSql) {
    sh("kubectl wait --for condition=Ready pgt/orders --timeout 3m");
    let password = sh("kubectl get secret main-orders-postgresql -o jsonpath={.data.password} | base64 -d");
    assert_eq!(server.psql_as("orders", &password, "orders", "SELECT current_user").stdout, "orders\n");
}

/// Shows that a controller is running: the contract's status follows its Secret.
pub fn break_and_fix_secret() {
    sh(r#"kubectl patch secret web -p '{"stringData": {"password": "short"}}'
          kubectl wait --for condition=Ready=False sctr/web --timeout 3m
          kubectl patch secret web -p '{"stringData": {"password": "long-enough-once-more"}}'
          kubectl wait --for condition=Ready sctr/web --timeout 3m"#);
}
