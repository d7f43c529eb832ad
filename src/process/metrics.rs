//! The registry of a process's metrics and its text form.
//!
//! Each adapter registers its own families; labels come from closed enumerations and never hold a name of an object,
//! a namespace, a user or a key.

use prometheus_client::encoding::text::encode;
use prometheus_client::registry::{Metric, Registry};

/// The content type of [`text`].
pub const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The names and values of a series' labels.
pub type Labels<const N: usize, Value = &'static str> = [(&'static str, Value); N];

/// Creates and registers a metric.
pub fn add<M: Metric + Clone + Default>(registry: &mut Registry, name: &str, help: &str) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}

/// All metrics as `OpenMetrics` text; empty if one of them cannot be written.
pub fn text(registry: &Registry) -> String {
    let mut text = String::new();
    encode(&mut text, registry).map(|()| text).unwrap_or_default()
}
