//! Makes the controller late with some writes, so that a race in a test fails on an idle machine too.

use std::sync::LazyLock;
use std::time::Duration;

use serde_json::Value;

use super::Request;

/// Twice the silence that a test takes for the end of the controller's work.
pub(super) const LAG: Duration = Duration::from_millis(1500);

/// Whether `COVENANT_TEST_LAG` lists the resource at `target`. It is a list such as `postgresqldatabases/status,events`.
pub(super) fn applies_to(target: &str) -> bool {
    static LATE: LazyLock<String> = LazyLock::new(|| std::env::var("COVENANT_TEST_LAG").unwrap_or_default());
    let request = Request { method: String::new(), target: target.to_owned(), body: Value::Null };
    // The object's name stands between the resource and the subresource.
    let resource: Vec<&str> = request.resource().into_iter().step_by(2).collect();
    !resource.is_empty() && LATE.split(',').any(|late| late == resource.join("/"))
}
