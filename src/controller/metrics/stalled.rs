//! The gauge that says whether the leader is cut off from the objects that it reconciles.

use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use prometheus_client::encoding::{EncodeMetric, MetricEncoder};
use prometheus_client::metrics::MetricType;

use crate::process::health::Check;

/// The checks of the watches without which a controller does no work. Clones share them.
///
/// The watches of Secrets and workloads are not among them: an administrator may withhold those permissions, and each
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
        let now = Instant::now();
        let is_stalled = self.0.lock().iter().any(|check| check.has_trouble(now));
        encoder.encode_gauge(&i64::from(is_stalled))
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Gauge
    }
}
