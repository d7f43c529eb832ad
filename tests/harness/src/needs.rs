//! Checks for the programs that the tests need.

use std::sync::Once;

use covenant::controlplane::Version;
use covenant::controlplane::prerequisites::{Need, require};

/// The Kubernetes release that `COVENANT_TEST_KUBERNETES` asks for.
pub fn kubernetes() -> Option<Version> {
    let asked = std::env::var("COVENANT_TEST_KUBERNETES").unwrap_or_default();
    (!asked.is_empty()).then(|| Version::parse(&asked).expect("COVENANT_TEST_KUBERNETES"))
}

/// Exits with one message if any program of `cargo test` is missing, whichever test is the first to start a server.
pub fn require_all(postgresql_majors: &[u32]) {
    static CHECK: Once = Once::new();
    CHECK.call_once(|| {
        let mut needs = vec![
            Need::Kubernetes(kubernetes()),
            Need::CondaForge("vault", "2.0"),
            Need::Helm(3),
            Need::Helm(4),
        ];
        needs.extend(postgresql_majors.iter().copied().map(Need::PostgreSql));
        needs.extend(["bash", "git", "openssl", "script"].map(Need::Program));
        require(&needs);
    });
}
