//! Generates `docs/reference/metrics.md` from the metrics that the webhook and the controller register.

use covenant::api::events::ChangeKind;
use harness::registered_metrics;

use super::{Page, code};

#[test]
fn metrics() {
    let mut page = Page::new(
        "Metrics",
        "Both processes serve them at `/metrics` on port 8080. No label holds a user, a key or a message.",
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

    page.block("## Changes");
    page.block("The values of `change`, in `covenant_database_changes_total` and in the log.");
    let row = |change: &ChangeKind| {
        let event = match change {
            ChangeKind::SecretDelivered | ChangeKind::SecretEditUndone => "Tenant",
            _ if change.concerns_team() => "Database and Tenant",
            _ if change.has_event() => "Database",
            _ => "–",
        };
        let meaning = change.explain().split_whitespace().collect::<Vec<_>>().join(" ");
        [code(change.as_str()), event.to_owned(), meaning]
    };
    page.table(["Change", "Event on", "Meaning"], ChangeKind::ALL.iter().map(row));

    page.assert_current("metrics.md");
}
