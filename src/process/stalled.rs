//! The gauge that says whether a process is cut off from the objects that it works on.

use std::sync::Arc;

use parking_lot::Mutex;
use prometheus_client::encoding::{EncodeMetric, MetricEncoder};
use prometheus_client::metrics::MetricType;

use super::health::Check;

/// The checks of the watches without which a process works on outdated objects. Clones share them.
///
/// The controller's watches of Secrets and workloads are not among them: an administrator may withhold those permissions, and each
/// affected contract reports that.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stalled(Arc<Mutex<Vec<Check>>>);

impl Stalled {
    pub(crate) fn follow(&self, check: &Check) {
        self.0.lock().push(check.clone());
    }
}

impl EncodeMetric for Stalled {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> std::fmt::Result {
        let is_stalled = self.0.lock().iter().any(Check::has_trouble);
        encoder.encode_gauge(&i64::from(is_stalled))
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Gauge
    }
}
