//! A pool of control planes for the tests that bind Tenants to Databases. Each control plane is used by one test at a time.

use covenant::controlplane::ControlPlane;

use crate::support::pool::{Pool, Taken};
use crate::support::{Finished as _, eventually, start_control_plane, wait_for_definitions};

pub const MANIFESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/manifests");

/// A control plane for one test's exclusive use.
pub type Plane = Taken<ControlPlane>;

/// Takes a free control plane, waiting if necessary.
pub fn take() -> Plane {
    static POOL: Pool<ControlPlane> = Pool::new(2);
    POOL.take(start)
}

fn start() -> ControlPlane {
    let plane = start_control_plane().expect("a control plane");
    for folder in ["crds", "namespace", "rbac", "policies"] {
        let path = format!("{MANIFESTS}/{folder}");
        plane.kubectl(&["apply", "-k", &path], None).expect("kubectl runs").success();
    }
    wait_for_definitions(&plane);
    // The API server loads new admission policies only once a second, so wait until `covenant-secrets` denies a request.
    let controller = "--as=system:serviceaccount:covenant-system:covenant-controller";
    eventually("the policies are in force", || {
        let output = plane.kubectl(&["create", "namespace", "probe", "--dry-run=server", controller], None);
        output.expect("kubectl runs").stderr.contains("covenant-secrets").then_some(())
    });
    plane
}
