//! Counts the controller's requests for a single Tenant. It has a cluster of its own, because the audit log would slow a burst.

use std::time::Duration;

use covenant::api::names;
use harness::audit::{self, AuditEvent};

use super::{create, register, start_server, until_ready};
use crate::cluster::on_own_cluster;
use crate::rows::security::{until_leading, with_controller_at};

/// The median leaves out the checks that only the first Tenant causes, and a write that is repeated after a conflict.
const TENANTS: usize = 5;
/// Long enough for the Events, and for any check that follows Ready.
const SETTLING: Duration = Duration::from_secs(2);

/// Returns the median numbers of reads and of writes.
pub(super) fn requests() -> [usize; 2] {
    let server = start_server();
    let mut reads = Vec::new();
    let mut writes = Vec::new();
    on_own_cluster(&audit::FLAGS, |cluster| {
        with_controller_at(cluster, "warn", |port| {
            until_leading(port);
            register(cluster, &server);
            for number in 1..=TENANTS {
                let namespace = cluster.namespace(&format!("single{number}"));
                let before = audit::audit(&cluster.covenant.cluster).len();
                create(cluster, &namespace, 1);
                until_ready(port, number);
                std::thread::sleep(SETTLING);
                let mut requests = audit::audit(&cluster.covenant.cluster).split_off(before);
                requests.retain(is_for_a_tenant);
                let written = requests.iter().filter(|request| request.is_write_attempt()).count();
                reads.push(requests.len() - written);
                writes.push(written);
            }
        })
    });
    [reads, writes].map(|mut counts| {
        counts.sort_unstable();
        assert!(counts[0] > 0, "requests are not counted");
        counts[TENANTS / 2]
    })
}

/// Leaves out what the controller also does at rest, such as looking for the External Secrets Operator. In the controller's own
/// namespace, a Tenant costs only the new Leases for its names.
fn is_for_a_tenant(request: &AuditEvent) -> bool {
    let Some(object) = &request.object_ref else { return false };
    let is_routine = object.resource == "externalsecrets"
        || request.verb == "watch"
        || (object.namespace == names::NAMESPACE && request.verb != "create");
    request.user.username.ends_with(":covenant-controller") && !is_routine
}
