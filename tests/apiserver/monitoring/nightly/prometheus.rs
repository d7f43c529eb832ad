//! A real Prometheus with the shipped rules, whose times are shortened.

use std::fmt::Write as _;

use harness::controller::Controller;
use harness::environment::Command;
use harness::health::{Response, ask, free_port};
use harness::installation::Installation;
use harness::{eventually, wait_until_or};
use regex::Regex;
use serde_json::{Value, json};

use super::read;

pub struct Prometheus(u16);

impl Prometheus {
    /// Scrapes as the Operator would for the PodMonitor. Each `for` is 15 seconds, and each `keep_firing_for` is 30.
    pub fn start(covenant: &Installation, controllers: &[&Controller]) -> Self {
        let port = free_port();
        let folder = covenant.cluster.folder().join(format!("prometheus-{port}"));
        std::fs::create_dir(&folder).unwrap();
        let mut rules = read("alerts.rules.yml");
        // The certificates of the tests are valid for hours, so a day counts as a minute.
        for (time, short) in [(r" for: \w+", " for: 15s"), (r"_for: \w+", "_for: 30s"), ("86400", "60")] {
            rules = Regex::new(time).unwrap().replace_all(&rules, short).into_owned();
        }
        std::fs::write(folder.join("rules.yml"), rules).unwrap();
        let monitor: Value = serde_saphyr::from_str(&read("pod-monitor.yaml")).unwrap();
        let ports = controllers.iter().map(|controller| controller.port).chain([covenant.health_port]);
        let targets: Vec<_> = ports.map(|port| format!("127.0.0.1:{port}")).collect();
        let job = json!({"job_name": "covenant", "honor_labels": monitor["spec"]["podMetricsEndpoints"][0]["honorLabels"],
            "static_configs": [{"targets": targets, "labels": {"namespace": "covenant-system"}}]});
        let config = json!({"global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": ["rules.yml"], "scrape_configs": [job]});
        std::fs::write(folder.join("config.yml"), config.to_string()).unwrap();
        let mut command = Command::new("prometheus");
        command.arg("--config.file").arg(folder.join("config.yml")).arg("--storage.tsdb.path").arg(&folder);
        command.arg(format!("--web.listen-address=127.0.0.1:{port}"));
        covenant
            .cluster
            .processes()
            .start("prometheus", command)
            .expect("the package prometheus is installed");
        let prometheus = Self(port);
        prometheus.until_data(&format!("sum(up) == {}", targets.len()));
        prometheus
    }

    fn query(&self, query: &str) -> Option<Vec<Value>> {
        let mut path = "/api/v1/query?query=".to_owned();
        query.bytes().for_each(|byte| write!(path, "%{byte:02X}").unwrap());
        let Response { code, body } = ask(self.0, &path)?;
        assert!(matches!(code, 200 | 503), "{query}: {body}");
        serde_json::from_str::<Value>(&body).ok()?["data"]["result"].as_array().cloned()
    }

    #[track_caller]
    pub fn until_data(&self, query: &str) {
        eventually(query, || self.query(&format!("count({query})"))?.pop());
    }

    /// One line for each series of `query`, sorted: the values of those `labels` that it has.
    pub fn lines(&self, query: &str, labels: &[&str]) -> Vec<String> {
        let line = |series: &Value| {
            labels.iter().filter_map(|label| series["metric"][label].as_str()).collect::<Vec<_>>().join(" ")
        };
        let mut lines: Vec<_> = eventually(query, || self.query(query)).iter().map(line).collect();
        lines.sort();
        lines
    }

    /// Waits until exactly the `expected` alerts fire, among those that the matchers in `filter` select.
    #[track_caller]
    pub fn until_firing(&self, filter: &str, labels: &[&str], expected: &[&str]) {
        let firing = || self.lines(&format!("ALERTS{{alertstate='firing',{filter}}}"), labels);
        wait_until_or("the alerts", || firing() == expected, || format!("{:?}", firing()));
    }
}
