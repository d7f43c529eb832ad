//! Checks which alerts normal work and damaged databases give.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness::audit::{AuditEvent, audit};
use harness::contracts::condition;
use harness::controller::Controller;
use harness::environment::Command;
use harness::installation::Installation;
use harness::{Finished as _, eventually, wait_until};
use serde_json::{Value, json};

use super::prometheus::Prometheus;
use super::{Server, start_controller};

const TENANT: &str = "postgresqltenant";

fn set_log_level_to_info(port: u16) {
    let request = hyper::Request::put(format!("http://127.0.0.1:{port}/debug/flags/log-level"));
    let answer = harness::health::send(request.body("info").unwrap()).unwrap().body;
    assert!(answer.ends_with("ok"), "{answer}");
}

fn is_canary(request: &AuditEvent) -> bool {
    request.is_dry_run() && request.request_uri.contains("/postgresqlinstances")
}

#[test]
#[ignore = "slow"]
fn the_repeated_test_request_leaves_no_trace() {
    let covenant = Installation::new();
    let controller = start_controller(&covenant);
    let until_another_canary = || {
        let sent = || audit(&covenant.cluster).into_iter().filter(is_canary).count();
        let before = sent();
        wait_until("a test request", || sent() > before);
    };

    set_log_level_to_info(covenant.health_port);
    set_log_level_to_info(controller.port);
    wait_until("the first test request", || controller.log().contains("SendCanary done"));
    until_another_canary();

    let traces = || {
        let writes = audit(&covenant.cluster).into_iter().filter(AuditEvent::is_write_attempt);
        let writes = writes.filter(|write| write.user.username.contains(":covenant-system:"));
        (writes.count(), controller.log(), covenant.webhook_log())
    };
    let before = traces();
    until_another_canary();
    // The lines would follow the answer.
    std::thread::sleep(std::time::Duration::from_secs(2));

    assert_eq!(traces(), before);
    assert!(controller.metric("covenant_test_request{result=\"reached\"}") > 0.5);
}

#[test]
#[ignore = "slow"]
fn normal_work_fires_nothing() {
    let covenant = Installation::new();
    let cluster = covenant.cluster.as_static();
    let start =
        |name| Controller::start_as(cluster, "covenant-controller", name, &["--certificates=external"]);
    let leader = start("leader");
    wait_until("a leader", || leader.metric("covenant_leader") > 0.5);
    let standby = start("standby");
    let prometheus = Prometheus::start(&covenant, &[&leader, &standby]);

    let server = Server::register(&covenant);
    cluster.create_namespace("team");
    let database = server.tenant("team", "shop");
    for (request, field) in [("rotate", "request"), ("revoke", "revoked")] {
        server.ask(TENANT, "team", "shop", request);
        cluster.wait_for(TENANT, "team", "shop", |tenant| tenant["status"]["login"][field] == "1");
    }

    // An upgrade replaces both processes, and so changes the leader.
    covenant.kill_webhook();
    covenant.start_webhook();
    covenant.wait_until_asked();
    assert_eq!(leader.stop(), Some(0));
    server.drop_tenant("shop", &database);
    wait_until("the drop", || cluster.find("postgresqldatabase", "", &database).is_none());

    prometheus.until_data("sum_over_time(covenant_leader[1m]) > 15 and covenant_leader == 1");
    assert_eq!(prometheus.lines("max_over_time(ALERTS{alertstate='firing'}[1h])", &["alertname"]), [""; 0]);
}

/// Makes a rotation wait for a session, and returns the status of its Tenant as it would be a week later.
fn rotate_for_a_week(server: &Server<'_>, name: &str) -> Value {
    let cluster = &server.covenant.cluster;
    let secret = cluster.get("secret", "team", &format!("main-{name}-postgresql"));
    let password = STANDARD.decode(secret["data"]["password"].as_str().unwrap()).unwrap();
    server.hold_session(name, &String::from_utf8(password).unwrap(), name);
    cluster.patch(TENANT, "team", name, &json!({"spec": {"rotation": {"minOverlap": "0s"}}}));
    server.ask(TENANT, "team", name, "rotate");
    let is_waiting = |tenant: &Value| {
        condition(tenant, "RotationComplete").is_some_and(|(_, reason)| reason == "SessionsOpen")
    };
    let mut status = cluster.wait_for(TENANT, "team", name, is_waiting)["status"].take();
    for condition in status["conditions"].as_array_mut().unwrap() {
        condition["lastTransitionTime"] = "2020-01-01T00:00:00Z".into();
    }
    status
}

#[test]
#[ignore = "slow"]
fn each_fault_gives_one_alert_that_names_its_database_and_lasts() {
    let covenant = Installation::new();
    let cluster = covenant.cluster.as_static();
    let controller = start_controller(&covenant);
    let prometheus = Prometheus::start(&covenant, &[&controller]);
    let server = Server::register(&covenant);
    cluster.create_namespace("team");
    let [_, _, blocked, _, _, revoked] =
        ["changed", "lost", "blocked", "stuck", "leaked", "revoked"].map(|name| server.tenant("team", name));
    let until = |filter: &str, expected: &[&str]| {
        let labels = ["alertname", "kind", "instance_name", "database", "tenant_namespace", "tenant"];
        prometheus.until_firing(filter, &labels, expected);
    };

    server.sql("CREATE ROLE boss SUPERUSER LOGIN PASSWORD 'known'");
    server.hold_session("boss", "known", "blocked");
    server.drop_tenant("blocked", &blocked);
    eventually("the team is warned", || {
        cluster.list("event", "team").into_iter().find(|event| {
            event["type"] == "Warning"
                && event["reason"] == "DropBlockedBySessions"
                && event.to_string().contains("Left: the database")
        })
    });
    let aged = rotate_for_a_week(&server, "stuck");
    // A new controller tests each login at once.
    controller.crash();
    let path = "/apis/database.ayatori.ddupan.top/v1alpha1/namespaces/team/postgresqltenants/stuck/status";
    cluster.patch_path(path, &json!({"status": aged})).success("an older status");
    server.sql("ALTER ROLE changed PASSWORD 'another'");
    server.sql("DROP DATABASE lost");
    controller.start_again();
    // A Tenant with spec.rotation also reports a failed login in RotationComplete.
    let damage = "reason!='',reason!='RotationBlocked'";
    let stuck = "CovenantRotationStuck PostgreSQLTenant main stuck team stuck";
    let expected = [
        "CovenantCredentialUnusable PostgreSQLTenant main changed team changed",
        "CovenantDatabaseLost PostgreSQLDatabase main lost team lost",
        "CovenantDeletionBlocked PostgreSQLDatabase main blocked team blocked",
        stuck,
        "CovenantTenantLost PostgreSQLTenant main lost team lost",
    ];
    until(damage, &expected);

    controller.crash();
    prometheus.until_data("absent_over_time(covenant_problem[6s])");
    controller.start_again();
    prometheus.until_data("min_over_time(sum(up)[35s:1s]) == 2");
    until(damage, &expected);
    assert_eq!(
        prometheus.lines(&format!("changes(ALERTS_FOR_STATE{{{damage}}}[50s]) > 0"), &["alertname"]),
        [""; 0]
    );

    let superuser = server.sql("SELECT current_user");
    // Lets only `users` log in. Switching the admin Secret makes the controller inspect the Instance at once.
    let admit = |users: &str, secret: &str| {
        server
            .postgresql
            .write("pg_hba.conf", &format!("hostssl all {users} 127.0.0.1/32 scram-sha-256\n"))
            .unwrap();
        server.sql("SELECT pg_reload_conf()");
        server.use_secret(secret);
    };
    admit(&superuser, "spare");
    let of_server = "severity='critical',kind='PostgreSQLInstance'";
    until(of_server, &["CovenantAdminLoginRefused PostgreSQLInstance"]);
    until("reason='SessionsOpen'", &[]);
    admit("all", "main");
    until("reason='SessionsOpen'", &[stuck]);

    server.postgresql.stop().unwrap();
    server.use_secret("spare");
    server.ask(TENANT, "team", "leaked", "revoke");
    server.ask("postgresqldatabase", "", &revoked, "revoke");
    until(of_server, &["CovenantInstanceDown PostgreSQLInstance"]);
    until(
        "reason='RevocationPending',tenant!='leaked'",
        &["CovenantRevocationPending PostgreSQLDatabase main revoked team revoked"],
    );
    // The Tenant and its Database both report the team's revocation. The one alert has the kind that was scraped first.
    prometheus.until_data("count(covenant_problem{reason='RevocationPending',tenant='leaked'}) == 2");
    prometheus.until_firing(
        "reason='RevocationPending',tenant='leaked'",
        &["alertname", "instance_name", "database", "tenant_namespace"],
        &["CovenantRevocationPending main leaked team"],
    );
}

#[test]
#[ignore = "slow"]
fn databases_without_their_locale_give_one_warning_for_the_instance() {
    let covenant = Installation::new();
    let controller = start_controller(&covenant);
    let prometheus = Prometheus::start(&covenant, &[&controller]);
    let server = Server::register(&covenant);
    covenant.cluster.create_namespace("team");
    for name in ["shop", "mail", "blog"] {
        server.tenant("team", name);
    }
    let until = |expected: &[&str]| prometheus.until_firing("name!=''", &["alertname", "name"], expected);
    let locale = server.sql("SELECT datcollate FROM pg_database WHERE datname = 'shop'");
    let set_locale = |locale: &str| {
        server.sql(&format!(
            "UPDATE pg_database SET datcollate = '{locale}' WHERE datname IN ('shop', 'mail')"
        ));
    };

    // A new controller tests each login at once.
    controller.crash();
    set_locale("xx_XX.UTF-8");
    controller.start_again();
    prometheus.until_data("covenant_unreachable_databases{name='main'} == 2");
    until(&["CovenantDatabasesUnreachable main"]);
    let tenant = covenant.cluster.get(TENANT, "team", "shop");
    assert!(condition(&tenant, "Ready").is_some_and(|(_, reason)| reason == "Ready"), "{tenant}");

    set_locale(&locale);
    until(&[]);
}

impl Server<'_> {
    fn sql(&self, statements: &str) -> String {
        self.postgresql.psql("postgres", statements).success().trim().to_owned()
    }

    /// Opens a session that lasts as long as the test.
    fn hold_session(&self, user: &str, password: &str, database: &str) {
        let mut psql = Command::new(self.postgresql.programs().join("psql"));
        psql.args(["--host=127.0.0.1", "--command=SELECT pg_sleep(3600)", database]);
        psql.env("PGPORT", self.postgresql.port.to_string()).env("PGUSER", user).env("PGPASSWORD", password);
        self.covenant.cluster.processes().start(&format!("session-{user}"), psql).unwrap();
        let count = format!(
            "SELECT count(*) FROM pg_stat_activity WHERE usename = '{user}' AND wait_event = 'PgSleep'"
        );
        wait_until("the session is open", || self.sql(&count) == "1");
    }

    fn drop_tenant(&self, name: &str, database: &str) {
        let edit = json!({"spec": {"reclaimPolicy": "Delete"}});
        self.covenant.cluster.patch("postgresqldatabase", "", database, &edit);
        self.covenant.cluster.kubectl(&["delete", TENANT, name, "--namespace=team"]).success();
    }
}
