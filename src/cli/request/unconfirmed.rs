//! Shows the controller's warning that no standby has confirmed a new password. Only an Event has that warning, so a user who
//! may not list Events does not see it.

use serde_json::Value;

use crate::api::events::ReplicationEvent;
use crate::cli::exit::tell;
use crate::cli::json::text_at;
use crate::cli::server::Server;
use crate::cli::view::Target;
use crate::cluster::objects;

/// The warnings about `target`. Finds none if the Events cannot be read.
pub(super) fn warnings(server: &Server, target: &Target) -> Vec<Value> {
    let namespace = target.namespace.as_deref().unwrap_or("default");
    if !objects::is_segment(namespace) {
        return Vec::new();
    }
    let path = format!("/api/v1/namespaces/{namespace}/events");
    let fields = [
        ("involvedObject.kind", target.kind.as_str()),
        ("involvedObject.name", target.name.as_str()),
        ("reason", ReplicationEvent::ChangeUnconfirmed.as_str()),
    ];
    server.wait(objects::list(server.client(), &path, &fields)).unwrap_or_default()
}

/// Prints the warnings that are new or were repeated since `earlier`. Their times would not tell, because they come from the
/// controller's clock.
pub(super) fn print_since(server: &Server, target: &Target, earlier: &[Value]) {
    for event in warnings(server, target).iter().filter(|event| !earlier.contains(event)) {
        tell(format_args!("warning: {}", text_at(event, "/message")));
    }
}
