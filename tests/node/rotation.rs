//! Measures failed logins during password rotations, with Pods that continuously log in to a real PostgreSQL server.

use std::time::Duration;
use std::{env, fs, thread};

use covenant::controlplane::postgresql::PostgreSql;
use serde_json::{Value, json};

use crate::helm;
use crate::picture::{self, Attempt, Panel};
use crate::steps::{address, apply, eventually, on_node, register, sh, start_postgresql};

const SECRET: &str = "main-orders-postgresql";
const ROTATE: &str = "database.ayatori.ddupan.top/rotate";

/// The containers' shell script. It logs in to PostgreSQL in a loop, and appends the time, Pod, role and result of each
/// attempt to `/logins/$NAME`.
const PROGRAM: &str = r#"
    trap exit TERM
    httpd -p 8080 -h /probes
    user_info=${DATABASE_URL#*://}
    while true; do
        if error=$(/psql/ld-* --library-path /psql /psql/psql -Xw "$DATABASE_URL" -c 'SELECT 1' 2>&1 >/dev/null); then
            result=ok
            touch /probes/started /probes/database
        else
            result="failed: $error"
            rm -f /probes/database
        fi
        read -r uptime _ </proc/uptime
        echo $uptime $HOSTNAME ${user_info%%:*} $result >>/logins/$NAME
        sleep 0.2
    done"#;

/// A workload with three replicas that run [`PROGRAM`], and its SecretContract.
struct Application {
    name: &'static str,
    kind: &'static str,
    /// Selects the readiness probe. With `started`, a Pod stays ready after its first successful login. With `database`, it
    /// is ready only if its latest login succeeded.
    probe: &'static str,
    /// Changes the workload and the contract before they are applied.
    customize: fn(&mut Value, &mut Value),
}

const DEPLOYMENT: Application =
    Application { name: "web", kind: "Deployment", probe: "started", customize: |_, _| () };
const STATEFUL_SET: Application =
    Application { name: "ledger", kind: "StatefulSet", probe: "database", ..DEPLOYMENT };
const INJECTED: Application = Application { name: "api", customize: use_injection, ..DEPLOYMENT };

/// Removes `DATABASE_URL` from the workload, and configures the contract to inject it instead.
fn use_injection(workload: &mut Value, contract: &mut Value) {
    let template = &mut workload["spec"]["template"];
    let env = template["spec"]["containers"][0]["env"].as_array_mut().unwrap();
    env.retain(|variable| variable["name"] != "DATABASE_URL");
    template["metadata"]["labels"]["secrets.codepop.tech/inject"] = json!("true");
    template["metadata"]["annotations"] =
        json!({"secrets.codepop.tech/contracts": contract["metadata"]["name"]});
    contract["spec"]["injection"] = json!({"mode": "EnvVars"});
    contract["spec"]["workloadRefs"][0]["containers"] = json!(["app"]);
}

impl Application {
    fn deploy(&self) {
        let Self { name, kind, probe, customize } = self;
        let container = json!({
            "name": "app", "image": "busybox:test", "command": ["sh", "-c", PROGRAM],
            "env": [
                {"name": "NAME", "value": name},
                {"name": "PGHOSTADDR", "value": address()},
                {"name": "PGSSLROOTCERT", "value": "/ca/ca.crt"},
                {"name": "DATABASE_URL", "valueFrom": {"secretKeyRef": {"name": SECRET, "key": "uri"}}},
            ],
            "readinessProbe": {"httpGet": {"path": format!("/{probe}"), "port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5},
            "volumeMounts": (["ca", "logins", "probes", "psql"].map(|name| json!({"name": name, "mountPath": format!("/{name}")}))),
        });
        let volumes = json!([
            {"name": "ca", "secret": {"secretName": SECRET, "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
            {"name": "logins", "hostPath": {"path": env::temp_dir().join("logins")}},
            {"name": "probes", "emptyDir": {}},
            {"name": "psql", "hostPath": {"path": env::temp_dir().join("psql")}},
        ]);
        let mut workload = json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": {
            "replicas": 3,
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container], "volumes": volumes}}}});
        let mut contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
            "metadata": {"name": name}, "spec": {
                "secretRef": {"name": SECRET},
                "requiredKeys": [{"name": "uri", "envName": "DATABASE_URL"}],
                "workloadRefs": [{"apiVersion": "apps/v1", "kind": kind, "name": name, "consumption": "EnvVars"}],
                "rotation": {"restartOnChange": true}}});
        customize(&mut workload, &mut contract);
        apply(&contract.to_string());
        apply(&workload.to_string());
    }

    /// Returns the login attempts that all replicas have logged so far.
    fn attempts(&self) -> Vec<Attempt> {
        let log = fs::read_to_string(env::temp_dir().join("logins").join(self.name)).unwrap();
        let parse = |line: &str| {
            let fields: Vec<_> = line.splitn(4, ' ').collect();
            let [uptime, pod, role, result] = fields[..] else { panic!("incomplete line: {line}") };
            let error = if result == "ok" { None } else { Some(result.to_owned()) };
            Attempt { uptime: uptime.parse().unwrap(), pod: pod.to_owned(), role: role.to_owned(), error }
        };
        log.lines().map(parse).collect()
    }

    fn restarts(&self) -> usize {
        let generation =
            sh(&format!("kubectl get {}/{} -o jsonpath={{.metadata.generation}}", self.kind, self.name));
        generation.parse::<usize>().unwrap() - 1
    }
}

/// The seconds since boot, which is the clock of [`PROGRAM`].
fn uptime() -> f64 {
    fs::read_to_string("/proc/uptime").unwrap().split(' ').next().unwrap().parse().unwrap()
}

/// Runs `rotate`, and draws the logins of [`DEPLOYMENT`] from shortly before it until shortly after it.
fn draw(panel: Panel, rotate: impl FnOnce()) {
    let margin = Duration::from_secs(3);
    let start = uptime();
    thread::sleep(margin);
    let requested = uptime();
    rotate();
    thread::sleep(margin);
    let mut attempts = DEPLOYMENT.attempts();
    attempts.retain(|attempt| attempt.uptime >= start);
    picture::update(panel, &attempts, requested);
}

/// Returns the longest interval without a successful login, in seconds.
fn longest_gap(attempts: &[Attempt]) -> f64 {
    let logins = attempts.iter().filter(|attempt| attempt.error.is_none());
    let mut times: Vec<f64> = logins.map(|login| login.uptime).collect();
    times.sort_by(f64::total_cmp);
    times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max)
}

/// Installs the chart with restarts enabled, creates the Tenant `orders`, and deploys the applications that use its
/// database.
fn start(helm_options: &str, rotation: &Value, applications: &[Application]) -> PostgreSql {
    helm::install(&format!("--set restarts.enabled=true {helm_options}"));
    let server = start_postgresql();
    register(&server, "platform");
    let mut tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": "orders"}, "spec": {"provision": {"instanceRef": {"name": "main"}}}});
    if !rotation.is_null() {
        tenant["spec"]["rotation"] = rotation.clone();
    }
    apply(&tenant.to_string());
    // The node has no image with a PostgreSQL client. Copy `psql`, its libraries and the dynamic loader to a folder that the
    // Pods mount.
    sh(&format!(
        "cd $TMPDIR; mkdir --mode 777 logins psql; psql={}
         cp $psql $(ldd $psql | grep -o '/[^ ]*') psql
         covenant status pgt/orders --wait 3m",
        server.programs().join("psql").display()
    ));
    applications.iter().for_each(Application::deploy);
    wait_for_pods();
    server
}

fn wait_for_pods() {
    sh("covenant status sctr --wait 3m; kubectl rollout status deployments,statefulsets");
}

/// Returns the user name and password from the Tenant's Secret.
fn delivered_login() -> [String; 2] {
    ["username", "password"]
        .map(|key| sh(&format!("kubectl get secret {SECRET} -o jsonpath={{.data.{key}}} | base64 -d")))
}

fn assert_refused(server: &PostgreSql, [user, password]: &[String; 2]) {
    let answer = server.psql_as(user, password, "orders", "SELECT 1").stderr;
    assert!(answer.contains("password authentication failed"), "{user}: {answer}");
}

#[test]
fn with_one_login_the_restart_follows_each_rotation_without_a_wait() {
    on_node(|| {
        let server = start("", &Value::Null, &[DEPLOYMENT]);
        sh("kubectl get sctr --watch -o json &>$TMPDIR/contracts.json &");
        let rotate = |round: usize| {
            // Start measuring three login attempts before the rotation. The outage is the gap between two successful logins,
            // so the measurement needs a success from before the outage.
            let (old, before) = (delivered_login(), DEPLOYMENT.attempts().len().saturating_sub(3));
            sh(&format!("kubectl annotate --overwrite pgdb --all {ROTATE}={round}"));
            wait_for_pods();
            assert_refused(&server, &old);
            assert_eq!(DEPLOYMENT.restarts(), round);
            let attempts = DEPLOYMENT.attempts().split_off(before);
            assert!(attempts.iter().any(|attempt| attempt.error.is_some()), "the old Pods were locked out");
            eprintln!("rotation {round}: no replica could log in for {:.1} s", longest_gap(&attempts));
        };
        draw(Panel::OneLogin, || rotate(1));
        rotate(2);
        let statuses = sh("cat $TMPDIR/contracts.json");
        assert!(statuses.contains("RestartRunning") && !statuses.contains("the restart waits until"));
    });
}

#[test]
fn with_two_logins_no_login_fails_in_three_rotations() {
    on_node(|| {
        let applications = [DEPLOYMENT, STATEFUL_SET, INJECTED];
        let server = start(
            "--set injection.enabled=true,controller.flags.restart-delay=2s,controller.flags.restart-interval=0s",
            &json!({"minOverlap": "1s"}),
            &applications,
        );
        let mut retired = Vec::new();
        let mut rotate = |round: usize| {
            retired.push(delivered_login());
            sh(&format!("kubectl annotate --overwrite pgt/orders {ROTATE}={round}"));
            eventually(&format!(
                r#"kubectl get pgt/orders -o jsonpath='{{.status.login.request}} {{.status.conditions[?(@.type=="RotationComplete")].status}}' |
                   grep -x '{round} True'"#
            ));
            for login in &retired {
                assert_refused(&server, login);
            }
            wait_for_pods();
        };
        draw(Panel::TwoLogins, || rotate(1));
        rotate(2);
        rotate(3);
        let users: Vec<_> = retired.iter().map(|[user, _]| user).collect();
        assert_eq!(users, ["orders", "_orders", "orders"]);
        for application in &applications {
            let attempts = application.attempts();
            let errors: Vec<_> = attempts.iter().filter_map(|attempt| attempt.error.as_ref()).collect();
            eprintln!(
                "{} {}: {} of {} logins failed",
                application.kind,
                application.name,
                errors.len(),
                attempts.len()
            );
            assert!(errors.is_empty(), "{errors:#?}");
            assert_eq!(application.restarts(), 3);
        }
    });
}
