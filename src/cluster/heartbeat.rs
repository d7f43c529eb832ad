//! Finds out the API server's time, and from the Lease of the leader election when a controller last ran. The user's clock
//! plays no part.

use http::header::DATE;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;
use k8s_openapi::List;
use k8s_openapi::api::coordination::v1::Lease;
use kube::Client;
use kube::client::Body;

use super::retry::{Policy, VERSION};
use crate::api::names;

/// The last renewal of the controller's Lease.
pub(crate) struct Heartbeat {
    /// The namespace in which Covenant is installed.
    pub(crate) namespace: String,
    pub(crate) renewed: Timestamp,
    /// The API server's time.
    pub(crate) now: Timestamp,
}

/// Returns `None` if there is no Lease, or if it cannot be read.
pub(crate) async fn read(client: &Client) -> Option<Heartbeat> {
    let (leases, now) = tokio::time::timeout(Policy::current()?.timeout, list(client)).await.ok()??;
    let heartbeats = leases.into_iter().filter_map(|lease| {
        Some(Heartbeat { renewed: renewal(&lease)?, namespace: lease.metadata.namespace?, now })
    });
    // A team can give the same name to a Lease of its own, so the usual namespace comes first.
    heartbeats.max_by_key(|heartbeat| (heartbeat.namespace == names::NAMESPACE, heartbeat.renewed))
}

/// The API server's time, or `None` if it does not answer.
pub(crate) async fn server_time(client: &Client) -> Option<Timestamp> {
    let (_, now) = tokio::time::timeout(Policy::current()?.timeout, get(client, VERSION)).await.ok()??;
    Some(now)
}

/// Returns the response, and the time at which the API server sent it.
async fn get(client: &Client, target: &str) -> Option<(Response<Body>, Timestamp)> {
    let response = client.send(Request::get(target).body(Body::empty()).ok()?).await.ok()?;
    let now = DateTimeParser::new().parse_timestamp(response.headers().get(DATE)?.as_bytes()).ok()?;
    Some((response, now))
}

/// Lists the Leases that have the controller's name, because Helm can install Covenant in any namespace.
async fn list(client: &Client) -> Option<(Vec<Lease>, Timestamp)> {
    let target = format!(
        "/apis/coordination.k8s.io/v1/leases?fieldSelector=metadata.name%3D{}",
        names::ELECTION_LEASE
    );
    let (response, now) = get(client, &target).await?;
    let body = response.into_body().collect().await.ok()?.to_bytes();
    let leases: List<Lease> = serde_json::from_slice(&body).ok()?;
    Some((leases.items, now))
}

/// `renewTime` is by the controller's clock, so this prefers the time at which the API server recorded the controller's write.
fn renewal(lease: &Lease) -> Option<Timestamp> {
    let stated = lease.spec.as_ref()?.renew_time.as_ref()?.0;
    let write = lease.metadata.managed_fields.iter().flatten().find(|entry| {
        entry.manager.as_deref() == Some(names::CONTROLLER)
            && entry
                .fields_v1
                .as_ref()
                .is_some_and(|fields| fields.0.pointer("/f:spec/f:renewTime").is_some())
    });
    Some(write.and_then(|write| write.time.as_ref()).map_or(stated, |time| time.0))
}
