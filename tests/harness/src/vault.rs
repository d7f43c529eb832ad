//! Runs a real Vault server, configured as described in `docs/operate/openbao.md`. Vault's licence (BUSL-1.1) permits use in tests,
//! and Covenant never distributes it.

use covenant::controlplane::{Processes, from_conda_forge};
use covenant::pki::{Authority, LeafRequest};
use serde_json::{Value, json};

use crate::environment::Command;
use crate::health::free_port;
use crate::installation::shipped;
use crate::world::evidence::Store;
use crate::{Cluster, Finished as _, eventually, eventually_or, wait_until};

pub const IN_MEMORY: &str = r#"storage "inmem" {}"#;

pub struct Vault {
    /// The server's HTTPS URL. Its certificate is signed by the CA in `authority`.
    pub address: String,
    pub authority: String,
    /// The port without TLS, for the tests' own requests and for the proxy.
    pub plain_port: u16,
    pub unseal_key: Value,
    root_token: String,
    processes: Processes,
}

impl Vault {
    /// Starts an uninitialised Vault. `storage` is the storage block of the HCL configuration. The placeholder `FOLDER` in
    /// `storage` is replaced with a temporary directory.
    pub fn launch(storage: &str) -> Self {
        let program = from_conda_forge("vault", "2.0").expect("Vault").join("vault");
        let processes = Processes::new().unwrap();
        let write = |name: &str, text: &str| std::fs::write(processes.folder().join(name), text).unwrap();
        let (now, day) = (covenant::process::clock::now(), jiff::SignedDuration::from_hours(24));
        let authority = Authority::new("vault-ca", now - day, now + day).unwrap();
        let pair = authority
            .issue(LeafRequest::serving("vault", now - day, now + day).ip_address([127, 0, 0, 1]))
            .unwrap();
        write("ca.crt", &authority.cert_pem());
        write("tls.crt", &pair.cert_pem);
        write("tls.key", pair.key_pem.pem());
        let start = || {
            let [port, plain_port, cluster_port] = [(); 3].map(|()| free_port());
            let config = format!(
                r#"{storage}
                disable_mlock = true
                api_addr = "http://127.0.0.1:{plain_port}"
                cluster_addr = "https://127.0.0.1:{cluster_port}"
                listener "tcp" {{
                    address = "127.0.0.1:{port}"
                    cluster_address = "127.0.0.1:{cluster_port}"
                    tls_cert_file = "FOLDER/tls.crt"
                    tls_key_file = "FOLDER/tls.key"
                }}
                listener "tcp" {{
                    address = "127.0.0.1:{plain_port}"
                    cluster_address = "127.0.0.1:0"
                    tls_disable = true
                }}"#
            );
            write("vault.hcl", &config.replace("FOLDER", processes.folder().to_str().unwrap()));
            let mut command = Command::new(&program);
            command.args(["server", "-config"]).arg(processes.folder().join("vault.hcl"));
            processes.start("vault", command).unwrap();
            eventually("Vault starts or ends", || {
                let log = std::fs::read_to_string(processes.log_file("vault")).unwrap();
                if log.contains("server started") {
                    Some(Some((port, plain_port)))
                } else {
                    processes.exited("vault").map(|_| None)
                }
            })
        };
        // Retry the start, because another process may take one of the free ports before Vault binds it.
        let (port, plain_port) = eventually_or("Vault starts", start, || processes.last_lines("vault"));
        Self {
            address: format!("https://127.0.0.1:{port}"),
            authority: authority.cert_pem(),
            plain_port,
            unseal_key: Value::Null,
            root_token: String::new(),
            processes,
        }
    }

    /// Starts and unseals a Vault with a KV engine at `secret`, the policies from `manifests/openbao`, and Kubernetes auth
    /// for `cluster`.
    pub fn start(cluster: &Cluster, storage: &str) -> Self {
        let mut vault = Self::launch(storage);
        let keys = vault.post("sys/init", &json!({"secret_shares": 1, "secret_threshold": 1}));
        vault.unseal_key = keys["keys"][0].clone();
        vault.root_token = keys["root_token"].as_str().unwrap().into();
        vault.unseal();
        vault.mount("secret");

        let kubectl = |line: &str| cluster.kubectl(&line.split(' ').collect::<Vec<_>>()).success();
        let reviewer = vault.processes.folder().file_name().unwrap().to_string_lossy().to_lowercase();
        kubectl(&format!("create serviceaccount {reviewer} -n default"));
        kubectl(&format!(
            "create clusterrolebinding {reviewer} --clusterrole=system:auth-delegator --serviceaccount=default:{reviewer}"
        ));
        let jwt = kubectl(&format!("create token {reviewer} -n default"));
        vault.post("sys/auth/kubernetes", &json!({"type": "kubernetes"}));
        let config = json!({"kubernetes_host": cluster.server(), "kubernetes_ca_cert": cluster.authority_pem(),
            "token_reviewer_jwt": jwt.trim(), "disable_local_ca_jwt": true});
        vault.post("auth/kubernetes/config", &config);
        for who in ["controller", "reader"] {
            let name = format!("covenant-{who}");
            vault.policy(&name, &std::fs::read_to_string(shipped(&format!("openbao/{who}.hcl"))).unwrap());
            let role = json!({"bound_service_account_names": name, "bound_service_account_namespaces": "covenant-system",
                "audience": "openbao", "token_policies": [name, "more"], "token_ttl": "1h"});
            vault.post(&format!("auth/kubernetes/role/{name}"), &role);
        }
        let jwt = kubectl("create token covenant-controller -n covenant-system --audience=openbao");
        std::fs::write(vault.file("token"), &jwt).unwrap();
        let login = json!({"role": "covenant-controller", "jwt": jwt.trim()});
        wait_until("logins work", || vault.call("POST", "auth/kubernetes/login", &login).0 == 200);
        vault
    }

    /// Makes the server use a new self-signed certificate, which is in the file `tls.crt`.
    pub fn self_sign(&self, extension: &str) {
        let mut openssl = Command::new("openssl");
        openssl.args(
            "req -x509 -newkey rsa:2048 -nodes -subj /CN=vault -addext subjectAltName=IP:127.0.0.1"
                .split(' '),
        );
        openssl.args(["-addext", extension, "-keyout", &self.file("tls.key"), "-out", &self.file("tls.crt")]);
        self.processes.output(openssl, "").unwrap().success();
        self.processes.signal("vault", rustix::process::Signal::HUP);
    }

    pub fn file(&self, name: &str) -> String {
        self.processes.folder().join(name).display().to_string()
    }

    /// Returns the flags that make the controller use this Vault. Flags in `others` are added, and override those of the
    /// same name.
    pub fn flags(&self, others: &[&str]) -> Vec<String> {
        let own = [
            ("--credential-store", "openbao".to_owned()),
            ("--openbao-address", self.address.clone()),
            ("--openbao-ca-file", self.file("ca.crt")),
            ("--openbao-token-file", self.file("token")),
        ];
        let own = own.iter().filter(|(flag, _)| !others.iter().any(|other| other.starts_with(flag)));
        own.map(|(flag, value)| format!("{flag}={value}"))
            .chain(others.iter().map(ToString::to_string))
            .collect()
    }

    /// Mounts a KV engine of version 2.
    pub fn mount(&self, path: &str) {
        self.post(&format!("sys/mounts/{path}"), &json!({"type": "kv-v2"}));
        self.until(&format!("{path}/config"), 200);
    }

    /// Writes a Vault ACL policy. A test can give Covenant extra access by passing the name `more`, because Covenant's Vault
    /// role already lists a policy with that name.
    pub fn policy(&self, name: &str, text: &str) {
        self.post(&format!("sys/policies/acl/{name}"), &json!({"policy": text}));
    }

    pub fn seal(&self) {
        self.post("sys/seal", &json!({}));
    }

    pub fn unseal(&self) {
        self.post("sys/unseal", &json!({"key": self.unseal_key}));
        self.until("sys/health", 200);
    }

    #[track_caller]
    pub fn until(&self, path: &str, status: u16) {
        wait_until(path, || self.call("GET", path, &json!({})).0 == status);
    }

    /// Reads a Vault path and returns the `data` field of the response, or JSON null if the path does not exist.
    pub fn get(&self, path: &str) -> Value {
        self.call("GET", path, &json!({})).1["data"].clone()
    }

    #[track_caller]
    pub fn post(&self, path: &str, body: &Value) -> Value {
        let (status, reply) = self.call("POST", path, body);
        assert!(status < 300, "{path}: {status} {reply}");
        reply
    }

    /// Sends a request with the root token, and returns the HTTP status and the JSON body.
    pub fn call(&self, method: &str, path: &str, body: &Value) -> (u16, Value) {
        let url = format!("http://127.0.0.1:{}/v1/{path}", self.plain_port);
        let request =
            http::Request::builder().method(method).uri(url).header("X-Vault-Token", &self.root_token);
        let reply =
            crate::health::send(request.body(body.to_string().as_str()).unwrap()).expect("Vault answers");
        (reply.code, serde_json::from_str(&reply.body).unwrap_or_default())
    }
}

impl Store for Vault {
    const ERROR: &str = "sealed";

    fn fail(&self, _: &str) {
        self.seal();
    }

    fn recover(&self, _: &str) {
        self.unseal();
    }
}
