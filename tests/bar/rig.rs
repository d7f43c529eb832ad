//! The fixture for one `cargo bar` check: a temporary folder, certificates, a Tokio runtime, and a kubeconfig for an
//! unreachable cluster.
//!
//! Many checks need no API server: without one, the webhook reports that it is not ready, but still answers reviews.

use std::path::PathBuf;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::pki::{Authority, LeafRequest, Pair};
use jiff::{SignedDuration, Timestamp};
use tempfile::TempDir;

/// The DNS name of the webhook's Service, which its certificate must match.
pub(crate) const NAME: &str = "covenant-webhook.covenant-system.svc";

/// The fixture for one check. Dropping it deletes its temporary folder.
pub(crate) struct Rig {
    folder: TempDir,
    pub(crate) authority: Authority,
    pub(crate) runtime: tokio::runtime::Runtime,
}

impl Rig {
    pub(crate) fn new(name: &str) -> Self {
        let folder = TempDir::with_prefix_in(format!("bar-{name}-"), env!("CARGO_TARGET_TMPDIR")).unwrap();
        let (from, until) = validity();
        let authority = Authority::new("bar", from, until).unwrap();
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        let rig = Self { folder, authority, runtime };
        rig.write("kubeconfig", &kubeconfig(&rig.authority));
        rig.serve(&rig.leaf(NAME));
        rig
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn write(&self, name: &str, content: &str) {
        std::fs::write(self.path(name), content).unwrap();
    }

    /// Issues a serving certificate for `name`.
    pub(crate) fn leaf(&self, name: &str) -> Pair {
        let (from, until) = validity();
        self.authority.issue(LeafRequest::serving(name, from, until).dns_name(name)).unwrap()
    }

    /// Writes a certificate and key to the files that the webhook reads.
    pub(crate) fn serve(&self, pair: &Pair) {
        self.write("tls.crt", &pair.cert_pem);
        self.write("tls.key", pair.key_pem.pem());
    }

    /// Returns a trust store that contains only this fixture's CA.
    pub(crate) fn roots(&self) -> Arc<rustls::RootCertStore> {
        let mut roots = rustls::RootCertStore::empty();
        let pem = self.authority.cert_pem();
        let der = pem::parse(pem).unwrap().into_contents();
        roots.add(der.into()).unwrap();
        Arc::new(roots)
    }
}

fn validity() -> (Timestamp, Timestamp) {
    let now = covenant::process::clock::now();
    (now - SignedDuration::from_hours(1), now + SignedDuration::from_hours(24))
}

/// Builds a kubeconfig that points at a local port where nothing listens. It includes a CA, as an in-cluster configuration
/// would.
fn kubeconfig(authority: &Authority) -> String {
    let authority = STANDARD.encode(authority.cert_pem());
    format!(
        "apiVersion: v1
kind: Config
current-context: none
contexts: [{{name: none, context: {{cluster: none, user: none}}}}]
clusters: [{{name: none, cluster: {{server: 'https://127.0.0.1:1', certificate-authority-data: {authority}}}}}]
users: [{{name: none, user: {{token: none}}}}]
"
    )
}
