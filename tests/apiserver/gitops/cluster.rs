//! The environment for the GitOps tests: a control plane and a PostgreSQL server, on which a test installs Covenant's
//! manifests. There is no node, so the webhook and the controller run as local processes under their service accounts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::controlplane::postgresql::PostgreSql;
use covenant::controlplane::{Output, Signal, binaries};
use harness::environment::Command;
use harness::health::free_port;
use harness::installation::{shipped, wait_for_webhook};
use harness::world::{instance_spec, majors, server};
use harness::{ClusterGuard, Finished as _, eventually};
use serde_json::{Value, json};

use super::{DATABASE_API, SYSTEM};

pub struct GitOpsCluster {
    pub cluster: ClusterGuard,
    server: PostgreSql,
    webhook_port: u16,
}

impl GitOpsCluster {
    pub fn start() -> Self {
        let (cluster, server) = (ClusterGuard::empty(), server(*majors().last().unwrap()));
        Self { cluster, server, webhook_port: free_port() }
    }

    /// Renders Covenant's Helm chart with the one value that it requires.
    pub fn chart(&self) -> Vec<Value> {
        let chart = shipped("chart");
        let image = "--set=image.repository=covenant";
        self.localized(
            &self.helm(&["template", "covenant", &chart, "-n", SYSTEM, "--skip-tests", image]).success(),
        )
    }

    /// Builds a kustomization from these folders of `manifests/`, and returns its objects.
    pub fn kustomize(&self, resources: &[&str], components: &[&str]) -> Vec<Value> {
        let folder = self.cluster.folder().canonicalize().unwrap().join("overlay");
        // kustomize refuses absolute paths, so make them relative with enough `../` to reach the root directory.
        let root = "../".repeat(folder.components().count() - 1);
        let paths =
            |names: &[&str]| names.iter().map(|name| root.clone() + &shipped(name)).collect::<Vec<_>>();
        let kustomization = json!({"resources": paths(resources), "components": paths(components)});
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("kustomization.yaml"), kustomization.to_string()).unwrap();
        self.localized(&self.kubectl(&format!("kustomize {}", folder.display())).success())
    }

    /// Parses the YAML manifests, and changes the webhook's Service to point to the webhook process on this host.
    fn localized(&self, yaml: &str) -> Vec<Value> {
        let mut objects: Vec<Value> = serde_saphyr::from_multiple(yaml).unwrap();
        for object in &mut objects {
            if object["kind"] == "Service" {
                object["spec"] = json!({"type": "ExternalName", "externalName": "localhost"});
            }
            for webhook in object.get_mut("webhooks").and_then(Value::as_array_mut).into_iter().flatten() {
                webhook["clientConfig"]["service"]["port"] = json!(self.webhook_port);
            }
        }
        objects
    }

    /// Returns the manifests of the Instance `main` and of the Secret with its administrator's credential.
    pub fn instance(&self) -> [Value; 2] {
        let PostgreSql { administrator, administrator_password, authority, port, .. } = &self.server;
        [
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": SYSTEM, "name": "main"},
                "stringData": {"username": administrator, "password": administrator_password, "ca.crt": authority}}),
            json!({"apiVersion": DATABASE_API, "kind": "PostgreSQLInstance", "metadata": {"name": "main"},
                "spec": instance_spec("main", *port)}),
        ]
    }

    pub fn start_webhook(&self) {
        let listen = format!("--listen=127.0.0.1:{}", self.webhook_port);
        let secret = format!("--tls-secret={SYSTEM}/covenant-webhook-tls");
        self.start_program("webhook", env!("CARGO_BIN_EXE_covenant-webhook"), &[listen, secret]);
    }

    /// Starts the controller. Leader election is off by default, so that a restarted controller need not wait for the old
    /// Lease to expire.
    pub fn start_controller(&self, flags: &[String]) {
        let mut all = vec!["--certificates=self-managed".to_owned()];
        if !flags.iter().any(|flag| flag.starts_with("--leader-elect")) {
            all.push("--leader-elect=false".to_owned());
        }
        self.start_program("controller", env!("CARGO_BIN_EXE_covenant-controller"), &[&all, flags].concat());
    }

    fn start_program(&self, name: &str, program: &str, flags: &[String]) {
        let kubeconfig = self.cluster.kubeconfig_of(SYSTEM, &format!("covenant-{name}"));
        let mut command = Command::new(program);
        command.arg("--kubeconfig").arg(kubeconfig).arg("--metrics-listen=127.0.0.1:0").args(flags);
        self.cluster.processes().start(name, command).unwrap();
    }

    pub fn stop_controller(&self) {
        self.cluster.processes().stop("controller", Signal::KILL, harness::PATIENCE).unwrap();
    }

    pub fn wait_for_webhook(&self) {
        wait_for_webhook(&self.cluster);
    }

    /// Runs `kubectl` with `line` split at spaces as its arguments.
    #[must_use]
    pub fn kubectl(&self, line: &str) -> Output {
        self.cluster.kubectl(&line.split(' ').collect::<Vec<_>>())
    }

    /// Like `kubectl`, but also passes `objects` on stdin with `-f=-`.
    #[must_use]
    pub fn kubectl_with(&self, line: &str, objects: &[Value]) -> Output {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        self.cluster
            .kubectl_with_input(&line.split(' ').chain(["-f=-"]).collect::<Vec<_>>(), &list.to_string())
    }

    /// Runs Helm 4. The version matters, because its `--wait` uses kstatus to decide when custom resources are ready.
    pub fn helm(&self, arguments: &[&str]) -> Output {
        let mut helm = Command::new(binaries::helm(4).unwrap());
        helm.args(arguments);
        self.run(helm, "")
    }

    /// Runs a command such as `helm` with the cluster administrator's kubeconfig.
    pub fn run(&self, mut client: std::process::Command, input: &str) -> Output {
        client.env("KUBECONFIG", self.cluster.kubeconfig());
        client.env("KUBECACHEDIR", self.cluster.folder().join("kubectl-cache"));
        self.cluster.processes().output(client, input).unwrap()
    }

    /// Whether PostgreSQL accepts the login in a delivered Secret.
    #[track_caller]
    pub fn logs_in(&self, secret: &Value) -> bool {
        let [user, password, database] = ["username", "password", "database"].map(|key| {
            let encoded = secret["data"][key].as_str().expect("a delivered Secret");
            String::from_utf8(STANDARD.decode(encoded).unwrap()).unwrap()
        });
        self.server.psql_as(&user, &password, &database, "SELECT 1").is_success()
    }

    /// Waits for a Pod in the namespace and patches its status to "running since 2020", as a kubelet would.
    pub fn fake_kubelet(&self, namespace: &str) {
        let pod = eventually("a Pod", || self.cluster.list("pods", namespace).into_iter().next());
        let name = pod["metadata"]["name"].as_str().unwrap();
        let status = json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"name": "web", "state": {"running": {"startedAt": "2020-01-01T00:00:00Z"}}}]}});
        self.kubectl(&format!("patch pod/{name} -n {namespace} --subresource=status -p {status}")).success();
    }
}
