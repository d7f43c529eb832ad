//! The files and flags that each control plane component starts with.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;

use jiff::SignedDuration;

use super::{Binaries, Error};
use crate::pki::{Authority, LeafRequest, Pair};
use crate::process::clock;

/// The name of etcd as a process of the control plane.
pub const ETCD: &str = "etcd";
/// The name of kube-apiserver as a process of the control plane.
pub const KUBE_APISERVER: &str = "kube-apiserver";
/// The name of kube-controller-manager as a process of the control plane.
pub const KUBE_CONTROLLER_MANAGER: &str = "kube-controller-manager";

/// How long certificates last: longer than anything here runs.
const VALIDITY: SignedDuration = SignedDuration::from_hours(365 * 24);
/// Leaves room for a clock that is set back a little.
const BACKDATE: SignedDuration = SignedDuration::from_hours(1);

/// Anonymous requests reach only the health endpoints.
const AUTHENTICATION: &str = "apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
anonymous:
  enabled: true
  conditions: [{path: /livez}, {path: /readyz}, {path: /healthz}]
";

/// A CA for local servers and clients.
pub(super) struct LocalCa(Authority);

impl LocalCa {
    pub(super) fn new(name: &str) -> Result<Self, Error> {
        Ok(Self(Authority::new(name, clock::now() - BACKDATE, clock::now() + VALIDITY)?))
    }

    pub(super) fn cert_pem(&self) -> String {
        self.0.cert_pem()
    }

    /// The certificate of a server that listens on loopback.
    pub(super) fn server(&self, name: &str) -> Result<Pair, Error> {
        let request = LeafRequest::serving(name, clock::now() - BACKDATE, clock::now() + VALIDITY);
        Ok(self.0.issue(request.dns_name("localhost").ip_address(Ipv4Addr::LOCALHOST))?)
    }

    /// The certificate of a client in a group, which may be empty.
    pub(super) fn client(&self, name: &str, group: &str) -> Result<Pair, Error> {
        let request = LeafRequest::client(name, clock::now() - BACKDATE, clock::now() + VALIDITY);
        Ok(self.0.issue(if group.is_empty() { request } else { request.organization(group) })?)
    }
}

/// Writes a file that only its owner can read.
pub(super) fn write_private(path: &Path, content: &str) -> Result<(), Error> {
    use std::io::Write as _;
    use std::os::unix::fs::OpenOptionsExt as _;

    let file = std::fs::File::options().create(true).truncate(true).write(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(content.as_bytes())).map_err(Error::file(path))
}

/// Writes certificates, keys and configuration files, which the flags below name.
pub(super) fn write_files(folder: &Path, authority: &LocalCa) -> Result<(), Error> {
    let write = |name: &str, content: &str| write_private(&folder.join(name), content);
    for (name, pair) in [
        ("etcd", authority.server(ETCD)?),
        ("etcd-client", authority.client(KUBE_APISERVER, "")?),
        ("kube-apiserver", authority.server(KUBE_APISERVER)?),
        // Signs the tokens of service accounts.
        ("service-account", authority.server("service-account")?),
    ] {
        write(&format!("{name}.crt"), &pair.cert_pem)?;
        write(&format!("{name}.key"), pair.key_pem.pem())?;
    }
    write("ca.crt", &authority.cert_pem())?;
    write("authentication.yaml", AUTHENTICATION)
}

/// etcd, without fsync because its data is disposable.
pub(super) fn etcd(binaries: &Binaries, port: u16) -> Command {
    let url = format!("https://127.0.0.1:{port}");
    let mut command = Command::new(&binaries.etcd);
    command.args(["--data-dir=etcd", "--unsafe-no-fsync", "--logger=zap", "--log-level=warn"]);
    command.args([
        "--cert-file=etcd.crt",
        "--key-file=etcd.key",
        "--trusted-ca-file=ca.crt",
        "--client-cert-auth",
    ]);
    command.arg(format!("--listen-client-urls={url}")).arg(format!("--advertise-client-urls={url}"));
    // There are no peers, but the flag cannot be empty.
    command.arg("--listen-peer-urls=http://127.0.0.1:0");
    command
}

/// kube-apiserver, with what a production cluster has: RBAC and tokens of service accounts.
pub(super) fn kube_apiserver(binaries: &Binaries, etcd: u16, port: u16, flags: &[&str]) -> Command {
    let mut command = Command::new(&binaries.kube_apiserver);
    command.arg(format!("--secure-port={port}")).arg(format!("--etcd-servers=https://127.0.0.1:{etcd}"));
    command.args([
        "--bind-address=127.0.0.1",
        // Endpoints may not hold a loopback address, and nothing here needs those of the Service
        // `kubernetes`.
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=10.0.0.0/24",
        "--etcd-cafile=ca.crt",
        "--etcd-certfile=etcd-client.crt",
        "--etcd-keyfile=etcd-client.key",
        "--tls-cert-file=kube-apiserver.crt",
        "--tls-private-key-file=kube-apiserver.key",
        "--client-ca-file=ca.crt",
        "--authentication-config=authentication.yaml",
        "--authorization-mode=RBAC",
        "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
        "--service-account-key-file=service-account.crt",
        "--service-account-signing-key-file=service-account.key",
        "--profiling=false",
    ]);
    command.args(flags);
    command
}

/// kube-controller-manager, without a listening port.
pub(super) fn kube_controller_manager(binaries: &Binaries) -> Command {
    let mut command = Command::new(&binaries.kube_controller_manager);
    command.args([
        "--secure-port=0",
        "--kubeconfig=kube-controller-manager.kubeconfig",
        "--use-service-account-credentials=true",
        "--service-account-private-key-file=service-account.key",
        "--root-ca-file=ca.crt",
        "--leader-elect=false",
        // At the default 20 QPS it spends five seconds on its own service accounts at startup.
        "--kube-api-qps=1000",
        "--kube-api-burst=2000",
        "--profiling=false",
    ]);
    command
}
