//! Generates `docs/reference/metrics.md` from the metrics that the webhook and the controller register.

use super::{Page, code};
use crate::registered_metrics;

#[test]
fn metrics() {
    let mut page = Page::new(
        "Metrics",
        "Both processes serve them at `/metrics` on port 8080. No label holds the name of an object, a namespace, a user or a key.",
    );
    for (process, metrics) in
        [("Webhook", registered_metrics::webhook()), ("Controller", registered_metrics::controller())]
    {
        page.block(&format!("## {process}"));
        page.table(
            ["Metric", "Type", "Meaning"],
            metrics.into_iter().map(|it| [code(it.name), it.type_, it.help]),
        );
    }
    page.assert_current("metrics.md");
}
