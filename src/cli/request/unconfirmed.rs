//! Shows the controller's warning that no standby has confirmed a new password. Only an Event has that warning, so a user who
//! may not list Events does not see it.

use serde_json::Value;

use crate::api::events::ReplicationEvent;
use crate::cli::exit::tell;
use crate::cli::json::text_at;
use crate::cli::server::Server;
use crate::cli::view::Target;
use crate::cluster::objects;

/// The warnings about one object at one time.
pub(super) struct Warnings(Vec<Value>);

impl Warnings {
    /// Finds none if the Events cannot be read.
    pub(super) fn read(server: &Server, target: &Target) -> Self {
        let namespace = target.namespace.as_deref().unwrap_or("default");
        if !objects::is_segment(namespace) {
            return Self(Vec::new());
        }
        let path = format!("/api/v1/namespaces/{namespace}/events");
        let fields = [
            ("involvedObject.kind", target.kind.as_str()),
            ("involvedObject.name", target.name.as_str()),
            ("reason", ReplicationEvent::ChangeUnconfirmed.as_str()),
        ];
        Self(server.wait(objects::list(server.client(), &path, &fields)).unwrap_or_default())
    }

    /// Prints those that are new or were repeated since `earlier`. Their times would not tell, because they come from the
    /// controller's clock.
    pub(super) fn print_since(&self, earlier: &Self) {
        for event in self.0.iter().filter(|event| !earlier.0.contains(event)) {
            tell(format_args!("warning: {}", text_at(event, "/message")));
        }
    }
}
