//! The files and flags that each control plane component starts with.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;

use jiff::SignedDuration;

use super::{Binaries, Error};
use crate::pki::{Authority, LeafRequest, Pair};
use crate::process::clock;

/// The name under which [`Processes`](super::Processes) tracks etcd.
pub const ETCD: &str = "etcd";
/// The name under which [`Processes`](super::Processes) tracks kube-apiserver.
pub const KUBE_APISERVER: &str = "kube-apiserver";
/// The name under which [`Processes`](super::Processes) tracks kube-controller-manager.
pub const KUBE_CONTROLLER_MANAGER: &str = "kube-controller-manager";

/// Certificates are valid for a year, which is longer than any demo or test runs.
const VALIDITY: SignedDuration = SignedDuration::from_hours(365 * 24);
/// Certificates are backdated by this much, so that they stay valid if the clock is set back a little.
const BACKDATE: SignedDuration = SignedDuration::from_hours(1);

/// The API server's authentication configuration. It allows anonymous requests only to the health endpoints.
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

    /// Issues a server certificate for `localhost` and 127.0.0.1.
    pub(super) fn server(&self, name: &str) -> Result<Pair, Error> {
        let request = LeafRequest::serving(name, clock::now() - BACKDATE, clock::now() + VALIDITY);
        Ok(self.0.issue(request.dns_name("localhost").ip_address(Ipv4Addr::LOCALHOST))?)
    }

    /// Issues a client certificate for the Kubernetes user `name` in `group`. An empty `group` means no group.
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

/// Writes the certificates, keys and configuration files that the command lines of the components refer to.
pub(super) fn write_files(folder: &Path, authority: &LocalCa) -> Result<(), Error> {
    let write = |name: &str, content: &str| write_private(&folder.join(name), content);
    for (name, pair) in [
        ("etcd", authority.server(ETCD)?),
        ("etcd-client", authority.client(KUBE_APISERVER, "")?),
        ("kube-apiserver", authority.server(KUBE_APISERVER)?),
        // The API server signs service account tokens with this key.
        ("service-account", authority.server("service-account")?),
    ] {
        write(&format!("{name}.crt"), &pair.cert_pem)?;
        write(&format!("{name}.key"), pair.key_pem.pem())?;
    }
    write("ca.crt", &authority.cert_pem())?;
    write("authentication.yaml", AUTHENTICATION)
}

/// Builds a command for a Go program, which then collects garbage half as often as by default. That saves CPU time.
pub(super) fn go_command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env("GOGC", "200");
    command
}

/// Builds the command that starts etcd. fsync is off, because the data is disposable.
pub(super) fn etcd(binaries: &Binaries, port: u16) -> Command {
    let url = format!("https://127.0.0.1:{port}");
    let mut command = go_command(&binaries.etcd);
    command.args(["--data-dir=etcd", "--unsafe-no-fsync", "--logger=zap", "--log-level=warn"]);
    command.args([
        "--cert-file=etcd.crt",
        "--key-file=etcd.key",
        "--trusted-ca-file=ca.crt",
        "--client-cert-auth",
    ]);
    command.arg(format!("--listen-client-urls={url}")).arg(format!("--advertise-client-urls={url}"));
    // This etcd has no peers, but the flag cannot be empty, so let it listen on any free port.
    command.arg("--listen-peer-urls=http://127.0.0.1:0");
    command
}

/// Builds the command that starts kube-apiserver. As in production, RBAC and service account tokens are enabled.
pub(super) fn kube_apiserver(binaries: &Binaries, etcd: u16, port: u16, flags: &[&str]) -> Command {
    let mut command = go_command(&binaries.kube_apiserver);
    command.arg(format!("--secure-port={port}")).arg(format!("--etcd-servers=https://127.0.0.1:{etcd}"));

    command.args([
        "--bind-address=127.0.0.1",
        // Turn off the reconciler for the Endpoints of the `kubernetes` Service. Endpoints cannot contain a loopback
        // address, and nothing here uses them.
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

/// Builds the command that starts kube-controller-manager. It listens on no port.
pub(super) fn kube_controller_manager(binaries: &Binaries) -> Command {
    let mut command = go_command(&binaries.kube_controller_manager);
    command.args([
        "--secure-port=0",
        "--kubeconfig=kube-controller-manager.kubeconfig",
        "--use-service-account-credentials=true",
        "--service-account-private-key-file=service-account.key",
        "--root-ca-file=ca.crt",
        "--leader-elect=false",
        // Raise the rate limit. At the default of 20 QPS, creating the controllers' service accounts delays startup by five
        // seconds.
        "--kube-api-qps=1000",
        "--kube-api-burst=2000",
        "--profiling=false",
    ]);
    command
}
