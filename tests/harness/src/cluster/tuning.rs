//! Settings that save CPU time, but could hide a fault. The bar and the night do without them.

use std::sync::atomic::{AtomicBool, Ordering};

use covenant::controlplane::Tuning;

const FRUGAL: Tuning = Tuning {
    // With one processor, Go does not wake a second thread to look for work after each request.
    environment: &[("GOMAXPROCS", "1")],
    // Each kind would otherwise count its objects every minute.
    api_server: &["--enable-priority-and-fairness=false", "--etcd-count-metric-poll-period=0"],
    controller_manager: &[
        "--controllers=garbagecollector,namespace,serviceaccount,serviceaccount-token,clusterrole-aggregation,\
         root-ca-cert-publisher,deployment,replicaset,statefulset,daemonset,job,cronjob,resourcequota,\
         validatingadmissionpolicy-status-controller",
    ],
};

static IS_TURNED_OFF: AtomicBool = AtomicBool::new(false);

/// Makes all later servers of this process keep their own settings, like the variable `COVENANT_TEST_UNTUNED`.
pub fn keep_default_settings() {
    IS_TURNED_OFF.store(true, Ordering::Relaxed);
}

pub(crate) fn is_tuned() -> bool {
    !IS_TURNED_OFF.load(Ordering::Relaxed) && std::env::var_os("COVENANT_TEST_UNTUNED").is_none()
}

pub(super) fn tuning() -> Tuning {
    if is_tuned() { FRUGAL } else { Tuning::default() }
}
