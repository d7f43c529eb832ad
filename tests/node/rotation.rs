//! Measures failed logins during password rotations, with Pods that continuously log in to a real PostgreSQL server.

use std::time::Duration;
use std::{env, fs, thread};

use covenant::controlplane::postgresql::PostgreSql;
use harness::manual::{blocks, save};
use harness::postgresql::fatal_errors;
use serde_json::{Value, json};

use crate::helm;
use crate::picture::{self, Attempt, Axis};
use crate::steps::{address, apply, eventually, on_node, register, sh, start_postgresql};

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
    /// The Tenant whose database it uses.
    tenant: &'static str,
    /// Selects the readiness probe. With `started`, a Pod stays ready after its first successful login. With `database`, it
    /// is ready only if its latest login succeeded.
    probe: &'static str,
    /// Changes the workload and the contract before they are applied.
    customize: fn(&mut Value, &mut Value),
}

const DEPLOYMENT: Application =
    Application { name: "web", kind: "Deployment", tenant: "orders", probe: "started", customize: |_, _| () };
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
        let Self { name, kind, tenant, probe, customize } = self;
        let secret = format!("main-{tenant}-postgresql");
        let container = json!({
            "name": "app", "image": "busybox:test", "command": ["sh", "-c", PROGRAM],
            "env": [
                {"name": "NAME", "value": name},
                {"name": "PGHOSTADDR", "value": address()},
                {"name": "PGSSLROOTCERT", "value": "/ca/ca.crt"},
                {"name": "DATABASE_URL", "valueFrom": {"secretKeyRef": {"name": secret, "key": "uri"}}},
            ],
            "readinessProbe": {"httpGet": {"path": format!("/{probe}"), "port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5},
            "volumeMounts": (["ca", "logins", "probes", "psql"].map(|name| json!({"name": name, "mountPath": format!("/{name}")}))),
        });
        let volumes = json!([
            {"name": "ca", "secret": {"secretName": secret, "items": [{"key": "ca.crt", "path": "ca.crt"}]}},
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
                "secretRef": {"name": secret},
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

    /// Counts the Pod templates. The generation also rises when Covenant removes its `minReadySeconds`.
    fn restarts(&self) -> usize {
        let revisions = sh(&format!("kubectl rollout history {}/{} | grep '^[0-9]'", self.kind, self.name));
        revisions.lines().count() - 1
    }
}

/// The seconds since boot, which is the clock of [`PROGRAM`].
fn uptime() -> f64 {
    fs::read_to_string("/proc/uptime").unwrap().split(' ').next().unwrap().parse().unwrap()
}

/// Returns the longest interval without a successful login, in seconds.
fn longest_gap(attempts: &[Attempt]) -> f64 {
    let logins = attempts.iter().filter(|attempt| attempt.error.is_none());
    let mut times: Vec<f64> = logins.map(|login| login.uptime).collect();
    times.sort_by(f64::total_cmp);
    times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max)
}

/// Installs the chart with restarts enabled, creates the Tenants, each with its `spec.rotation`, and deploys the
/// applications.
fn start(helm_options: &str, tenants: &[(&str, Value)], applications: &[Application]) -> PostgreSql {
    helm::install(&format!("--set restarts.enabled=true {helm_options}"));
    let server = start_postgresql();
    register(&server, "platform");
    for (name, rotation) in tenants {
        let mut tenant = json!({"apiVersion": "database.ayatori.ddupan.top/v1alpha1", "kind": "PostgreSQLTenant",
        "metadata": {"name": name}, "spec": {"provision": {"instanceRef": {"name": "main"}}}});
        if !rotation.is_null() {
            tenant["spec"]["rotation"] = rotation.clone();
        }
        apply(&tenant.to_string());
    }
    // The node has no image with a PostgreSQL client. Copy `psql`, its libraries and the dynamic loader to a folder that the
    // Pods mount.
    sh(&format!(
        "cd $TMPDIR; mkdir --mode 777 logins psql; psql={}
         cp $psql $(ldd $psql | grep -o '/[^ ]*') psql
         covenant status pgt --wait 3m",
        server.programs().join("psql").display()
    ));
    applications.iter().for_each(Application::deploy);
    wait_for_pods();
    server
}

fn wait_for_pods() {
    sh("covenant status sctr --wait 3m; kubectl rollout status deployments,statefulsets");
}

/// Waits until the rotation that `orders` has requested as `round` is complete.
fn wait_for_rotation(round: usize) {
    eventually(&format!(
        r#"kubectl get pgt/orders -o jsonpath='{{.status.login.request}} {{.status.conditions[?(@.type=="RotationComplete")].status}}' |
           grep -x '{round} True'"#
    ));
}

/// Returns the user name and password from the Tenant's Secret.
fn delivered_login() -> [String; 2] {
    ["username", "password"].map(|key| {
        sh(&format!("kubectl get secret main-orders-postgresql -o jsonpath={{.data.{key}}} | base64 -d"))
    })
}

fn assert_refused(server: &PostgreSql, [user, password]: &[String; 2]) {
    let refusals = fatal_errors(server, "28P01");
    let login = server.psql_as(user, password, "orders", "SELECT 1");
    assert!(!login.is_success(), "{user}: {}", login.stderr);
    assert!(fatal_errors(server, "28P01") > refusals, "{user}: {}", login.stderr);
}

#[test]
fn with_one_login_the_restart_follows_each_rotation_without_a_wait() {
    on_node(|| {
        let server = start("", &[("orders", Value::Null)], &[DEPLOYMENT]);
        sh("kubectl get sctr --watch -o json &>$TMPDIR/contracts.json &");

        for round in 1..=2 {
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
        }

        let statuses = sh("cat $TMPDIR/contracts.json");
        assert!(statuses.contains("RestartRunning"));
        assert!(!statuses.contains("the restart waits until"));
    });
}

#[test]
fn with_two_logins_no_login_fails_in_three_rotations() {
    on_node(|| {
        let applications = [DEPLOYMENT, STATEFUL_SET, INJECTED];
        let server = start(
            "--set injection.enabled=true,controller.flags.restart-delay=2s,controller.flags.restart-interval=0s",
            &[("orders", json!({"minOverlap": "1s"}))],
            &applications,
        );

        let mut retired = Vec::new();
        for round in 1..=3 {
            retired.push(delivered_login());
            sh(&format!("kubectl annotate --overwrite pgt/orders {ROTATE}={round}"));
            wait_for_rotation(round);
            for login in &retired {
                assert_refused(&server, login);
            }
            wait_for_pods();
        }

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

/// Returns the code blocks of the manual's recipe as shell scripts. A YAML block is saved to the file that its first line names.
fn steps_of_the_recipe() -> Vec<String> {
    let page = include_str!("../../docs/databases/rotate.md");
    let (_, rest) = page.split_once("## Rotate without failed logins").unwrap();
    let section = rest.split_once("\n##").unwrap().0;
    // The recipe adds to the Tenant's manifest.
    let (_, tenant) = &blocks(include_str!("../../docs/databases/request.md"))[0];

    let mut steps = vec![save(tenant).unwrap().1];
    for (language, text) in blocks(section) {
        match language {
            "yaml" => steps.push(save(&text).unwrap().1),
            "console" => {
                steps.extend(text.lines().filter_map(|line| line.strip_prefix("$ ")).map(str::to_owned));
            }
            _ => steps.push(text),
        }
    }
    steps
}

#[test]
#[ignore = "slow"]
fn no_login_fails_in_the_recipe_of_the_manual() {
    on_node(|| {
        let server = start("", &[("orders", Value::Null)], &[DEPLOYMENT]);
        // The recipe begins with a running application that has no contract.
        sh("kubectl delete sctr/web");
        let old = delivered_login();
        for step in steps_of_the_recipe() {
            eprintln!("{}", sh(&format!("cd $TMPDIR\n{step}")));
        }
        assert_eq!(DEPLOYMENT.restarts(), 1);
        // Under the recipe's names, the sample has the same Tenant and contract.
        sh(
            "sed '/kind: Deployment, name/s/bookings/web/; s/bookings/orders/g; /^apiVersion: apps/,/^---/d' \
                manifests/samples/accepted/tenant-rotation.yaml | kubectl diff -f -",
        );

        // Skip the hour for which the old login stays open.
        sh(r#"kubectl patch pgt/orders --type=merge -p '{"spec": {"rotation": {"minOverlap": "1s"}}}'
              kubectl wait pgt/orders --for=condition=RotationComplete --timeout=3m"#);
        assert_refused(&server, &old);
        let attempts = DEPLOYMENT.attempts();
        let errors: Vec<_> = attempts.iter().filter_map(|attempt| attempt.error.as_ref()).collect();
        eprintln!("{} of {} logins failed", errors.len(), attempts.len());
        assert!(errors.is_empty(), "{errors:#?}");
        assert_eq!(attempts.last().unwrap().role, "_orders");
    });
}

/// Records the README's picture. Both rotations run at the same moment, so that they have the same time axis and the same load.
#[test]
#[ignore = "slow"]
fn side_by_side_only_the_tenant_with_one_login_has_failed_logins() {
    on_node(|| {
        let margin = Duration::from_secs(3);
        let applications = [Application { name: "till", tenant: "billing", ..DEPLOYMENT }, DEPLOYMENT];
        let _server = start(
            "--set controller.flags.restart-delay=1s",
            &[("billing", Value::Null), ("orders", json!({"minOverlap": "1s"}))],
            &applications,
        );
        let database = sh("kubectl get pgt/billing -o jsonpath={.status.databaseRef.name}");

        let first = uptime();
        thread::sleep(margin);
        let requested = uptime();
        sh(&format!("kubectl annotate pgdb/{database} pgt/orders {ROTATE}=1"));
        wait_for_rotation(1);
        eventually("kubectl rollout history deployment/till | grep '^2 '");
        wait_for_pods();
        thread::sleep(margin);
        let window = first..uptime();

        let [one_login, two_logins] = applications.map(|application| {
            let mut attempts = application.attempts();
            attempts.retain(|attempt| window.contains(&attempt.uptime));
            attempts
        });
        assert!(one_login.iter().any(|attempt| attempt.error.is_some()), "the old Pods were locked out");
        assert!(two_logins.iter().all(|attempt| attempt.error.is_none()));
        assert!(two_logins.iter().any(|attempt| attempt.role == "_orders"));
        picture::update(&one_login, &two_logins, &Axis { window, requested });
    });
}
