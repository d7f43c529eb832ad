//! Runs the shipped alerts and the dashboard's queries in a real Prometheus, which scrapes the webhook and the controller.

use std::fmt::Write as _;
use std::process::Command;

use regex::Regex;
use serde_json::{Value, json};

use super::{Controller, condition};
use crate::dataplane::world::{instance_spec, majors};
use crate::installation::{Installation, shipped};
use crate::support::health::{ask, free_port};
use crate::support::{eventually, eventually_or, postgresql};

const DATABASES: &str = "database.ayatori.ddupan.top/v1alpha1";

fn read(file: &str) -> String {
    std::fs::read_to_string(shipped(&format!("monitoring/{file}"))).unwrap()
}

struct Prometheus(u16);

impl Prometheus {
    /// Scrapes as the Operator would for the PodMonitor. The alerts fire after two seconds.
    fn start(covenant: &Installation, controller: &Controller) -> Self {
        let port = free_port();
        let folder = covenant.plane.folder().join(format!("prometheus-{port}"));
        std::fs::create_dir(&folder).unwrap();
        let rules =
            Regex::new(r"for: \w+").unwrap().replace_all(&read("alerts.rules.yml"), "for: 2s").into_owned();
        std::fs::write(folder.join("rules.yml"), rules).unwrap();
        let monitor: Value = serde_saphyr::from_str(&read("pod-monitor.yaml")).unwrap();
        let targets = [covenant.health_port, controller.port].map(|port| format!("127.0.0.1:{port}"));
        let job = json!({"job_name": "covenant", "honor_labels": monitor["spec"]["podMetricsEndpoints"][0]["honorLabels"],
            "static_configs": [{"targets": targets, "labels": {"namespace": "covenant-system"}}]});
        let config = json!({"global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": ["rules.yml"], "scrape_configs": [job]});
        std::fs::write(folder.join("config.yml"), config.to_string()).unwrap();
        let mut command = Command::new("prometheus");
        command.arg("--config.file").arg(folder.join("config.yml")).arg("--storage.tsdb.path").arg(&folder);
        command.arg(format!("--web.listen-address=127.0.0.1:{port}"));
        covenant.plane.processes().start("prometheus", command).expect("the package prometheus is installed");
        Self(port)
    }

    /// The series of a query. The answer must be short, or it comes in chunks.
    fn query(&self, query: &str) -> Option<Vec<Value>> {
        let mut path = "/api/v1/query?query=".to_owned();
        query.bytes().for_each(|byte| write!(path, "%{byte:02X}").unwrap());
        let (code, body) = ask(self.0, &path)?;
        assert!(matches!(code, 200 | 503), "{query}: {body}");
        serde_json::from_str::<Value>(&body).ok()?["data"]["result"].as_array().cloned()
    }

    #[track_caller]
    fn until_data(&self, query: &str) {
        eventually(query, || self.query(&format!("count({query})"))?.pop());
    }

    #[track_caller]
    fn until_firing(&self, expected: &[&str]) {
        let firing = || {
            let mut alerts = Vec::new();
            for alert in self.query(r#"ALERTS{alertstate="firing",reason!=""}"#)? {
                let labels = ["alertname", "namespace", "name"]
                    .map(|label| alert["metric"][label].as_str().unwrap_or("-"));
                alerts.push(labels.join(" "));
            }
            alerts.sort();
            Some(alerts)
        };
        eventually_or("the alerts", || (firing()? == expected).then_some(()), || format!("{:?}", firing()));
    }
}

#[test]
#[ignore = "slow"]
fn alerts_name_their_objects_and_the_dashboard_has_data() {
    let covenant = Installation::new();
    let cluster = covenant.plane.as_static();
    let flags = ["--leader-elect=false", "--certificates=external"];
    let controller = Controller::start_as(cluster, "covenant-controller", "monitored", &flags);
    let prometheus = Prometheus::start(&covenant, &controller);
    prometheus.until_data("sum(up) == 2");
    let set_secret = |namespace: &str, name: &str, data: Value| {
        cluster.apply(&json!({"apiVersion": "v1", "kind": "Secret", "stringData": data,
            "metadata": {"namespace": namespace, "name": name}}));
    };
    let server = postgresql::start(*majors().last().unwrap(), "");
    for name in ["main", "spare"] {
        let admin = json!({"username": server.administrator, "password": server.administrator_password, "ca.crt": server.authority});
        set_secret("covenant-system", name, admin);
    }
    let set_instance = |secret: &str| {
        cluster.apply(
            &json!({"apiVersion": DATABASES, "kind": "PostgreSQLInstance", "metadata": {"name": "main"},
            "spec": instance_spec(secret, server.port)}),
        );
    };
    set_instance("main");
    for (team, name) in [("blue", "shop"), ("green", "mail")] {
        cluster.create_namespace(team);
        set_secret(team, name, json!({"token": "long enough"}));
        let metadata = json!({"namespace": team, "name": name});
        cluster.create(&json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract", "metadata": metadata,
            "spec": {"secretRef": {"name": name}, "requiredKeys": [{"name": "token", "minLength": 8}]}}));
        cluster.create(&json!({"apiVersion": DATABASES, "kind": "PostgreSQLTenant", "metadata": metadata,
            "spec": {"provision": {"instanceRef": {"name": "main"}}, "rotation": {}}}));
        cluster.wait_for("postgresqltenant", team, name, |tenant| tenant["status"]["phase"] == "Ready");
        let rotate = json!({"metadata": {"annotations": {"database.ayatori.ddupan.top/rotate": "1"}}});
        cluster.patch("postgresqltenant", team, name, &rotate);
        set_secret(team, name, json!({"token": "short"}));
    }
    prometheus.until_firing(&["CovenantContractNotReady blue shop", "CovenantContractNotReady green mail"]);
    set_secret("blue", "shop", json!({"token": "long enough"}));
    server.stop().unwrap();
    set_instance("spare");
    cluster.wait_for("postgresqltenant", "blue", "shop", |tenant| {
        condition(tenant, "RotationComplete").is_some_and(|(_, reason)| reason == "RotationBlocked")
    });
    prometheus.until_firing(&["CovenantContractNotReady green mail", "CovenantInstanceDown - main"]);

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

    set_secret("green", "mail", json!({"token": "long enough"}));
    server.restart().unwrap();
    prometheus.until_firing(&[]);
}
