//! Runs the shipped alerts and the dashboard's queries in a real Prometheus, which scrapes the webhook and the controller.

mod databases;
mod own_failures;
mod prometheus;

use covenant::controlplane::postgresql::PostgreSql;
use harness::contracts::condition;
use harness::controller::Controller;
use harness::installation::{Installation, shipped};
use harness::postgresql;
use harness::world::{instance_spec, majors};
use serde_json::{Value, json};

use prometheus::Prometheus;

const DATABASES: &str = "database.ayatori.ddupan.top/v1alpha1";

fn read(file: &str) -> String {
    std::fs::read_to_string(shipped(&format!("monitoring/{file}"))).unwrap()
}

fn start_controller(covenant: &Installation) -> Controller {
    let flags = ["--leader-elect=false", "--certificates=external"];
    Controller::start_as(covenant.cluster.as_static(), "covenant-controller", "monitored", &flags)
}

fn set_secret(covenant: &Installation, namespace: &str, name: &str, data: &Value) {
    covenant.apply(&json!({"apiVersion": "v1", "kind": "Secret", "stringData": data,
        "metadata": {"namespace": namespace, "name": name}}));
}

/// A PostgreSQL server that is registered as the Instance `main`.
struct Server<'a> {
    covenant: &'a Installation,
    postgresql: PostgreSql,
}

impl<'a> Server<'a> {
    fn register(covenant: &'a Installation) -> Self {
        let postgresql = postgresql::start(*majors().last().unwrap(), "");
        let admin = json!({"username": postgresql.administrator, "password": postgresql.administrator_password,
            "ca.crt": postgresql.authority});
        for name in ["main", "spare"] {
            set_secret(covenant, "covenant-system", name, &admin);
        }
        let server = Self { covenant, postgresql };
        server.use_secret("main");
        server
    }

    /// Switches between the equal Secrets `main` and `spare`, because a changed Instance is inspected at once.
    fn use_secret(&self, secret: &str) {
        self.covenant.apply(&json!({"apiVersion": DATABASES, "kind": "PostgreSQLInstance",
            "metadata": {"name": "main"}, "spec": instance_spec(secret, self.postgresql.port)}));
    }

    /// Creates a Tenant, waits until it is Ready, and returns the name of its Database.
    fn tenant(&self, namespace: &str, name: &str) -> String {
        let cluster = &self.covenant.cluster;
        cluster.create(&json!({"apiVersion": DATABASES, "kind": "PostgreSQLTenant",
            "metadata": {"namespace": namespace, "name": name},
            "spec": {"provision": {"instanceRef": {"name": "main"}}, "rotation": {}}}));
        let tenant =
            cluster.wait_for("postgresqltenant", namespace, name, |it| it["status"]["phase"] == "Ready");
        tenant["status"]["databaseRef"]["name"].as_str().unwrap().to_owned()
    }

    fn ask(&self, kind: &str, namespace: &str, name: &str, request: &str) {
        let annotations = json!({format!("database.ayatori.ddupan.top/{request}"): "1"});
        let edit = json!({"metadata": {"annotations": annotations}});
        self.covenant.cluster.patch(kind, namespace, name, &edit);
    }
}

#[test]
#[ignore = "slow"]
fn alerts_name_their_objects_and_the_dashboard_has_data() {
    let covenant = Installation::new();
    let cluster = covenant.cluster.as_static();
    let controller = start_controller(&covenant);
    let prometheus = Prometheus::start(&covenant, &[&controller]);
    let until_firing = |expected: &[&str]| {
        prometheus.until_firing("reason!=''", &["alertname", "namespace", "name"], expected);
    };
    let set_token = |team, name, token| set_secret(&covenant, team, name, &json!({"token": token}));
    let server = Server::register(&covenant);
    for (team, name) in [("blue", "shop"), ("green", "mail")] {
        cluster.create_namespace(team);
        set_token(team, name, "long enough");
        cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"namespace": team, "name": name},
            "spec": {"secretRef": {"name": name}, "requiredKeys": [{"name": "token", "minLength": 8}]}}));
        server.tenant(team, name);
        server.ask("postgresqltenant", team, name, "rotate");
        set_token(team, name, "short");
    }
    until_firing(&["CovenantContractNotReady blue shop", "CovenantContractNotReady green mail"]);
    set_token("blue", "shop", "long enough");
    server.postgresql.stop().unwrap();
    server.use_secret("spare");
    cluster.wait_for("postgresqltenant", "blue", "shop", |tenant| {
        condition(tenant, "RotationComplete").is_some_and(|(_, reason)| reason == "RotationBlocked")
    });
    until_firing(&["CovenantContractNotReady green mail", "CovenantInstanceDown main"]);

    let dashboard: Value = serde_json::from_str(&read("dashboard.json")).unwrap();
    for panel in dashboard["panels"].as_array().unwrap() {
        for target in panel["targets"].as_array().into_iter().flatten() {
            let query = target["expr"].as_str().unwrap().replace("$namespace", ".*");
            let query = query.replace("$__rate_interval", "1m").replace("$__interval", "2s");
            let is_instant = target["instant"] == true;
            prometheus.until_data(&if is_instant {
                query
            } else {
                format!("count_over_time(({query})[10m:1s])")
            });
        }
    }
    let table = dashboard["panels"][0]["targets"][0]["expr"].as_str().unwrap();
    prometheus.until_data(&format!("count({}) == 1", table.replace("$namespace", "green")));

    set_token("green", "mail", "long enough");
    server.postgresql.restart().unwrap();
    until_firing(&[]);
}
