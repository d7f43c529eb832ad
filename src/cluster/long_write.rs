//! Sends the writes that may take as long as the cluster's admission webhooks do.
//!
//! A partitioned leader cannot cancel such a write, so it may land after a new leader has started. It must be harmless then:
//!
//! - An update or a deletion has a resourceVersion as its precondition. It fails if the new leader has changed the object.
//! - A creation uses the name that the new leader would choose, and fails if that name exists. If the object is no longer
//!   wanted, it gives nobody access: a Tenant's Secret is garbage collected, a stored password belongs to no role, a Lease
//!   counts as stale, and a Database becomes Released without being provisioned.
//! - A dry run stores nothing.
//!
//! All other writes go through [`request`](super::request), which gives up before a new leader can start.

use std::time::Duration;

use http::Method;
use kube::Client;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zeroize::Zeroizing;

use super::request::{OBJECT, RequestError, parse, send_once};
use super::retry::Policy;
use crate::api::texts::WRITE_TIMED_OUT;
use crate::rules::facts::ReadFailure;

/// The API server ends a write after 34 s, however many webhooks are left to call.
const TIME_LIMIT: Duration = Duration::from_secs(35);

/// Sends a JSON body, and parses the JSON response.
pub(super) async fn json<T: DeserializeOwned>(
    client: &Client,
    method: Method,
    target: &str,
    media_type: &'static str,
    body: &Value,
) -> Result<T, RequestError> {
    let body = Zeroizing::new(body.to_string().into_bytes());
    let (code, answer) = send(client, method, target, media_type, body).await?;
    parse(code, &answer)
}

/// Returns the HTTP status and the response body. The API server's own timeout is an error, like the client's.
pub(super) async fn send(
    client: &Client,
    method: Method,
    target: &str,
    media_type: &'static str,
    body: Zeroizing<Vec<u8>>,
) -> Result<(u16, Zeroizing<Vec<u8>>), RequestError> {
    let limit = Policy::current().map_or(TIME_LIMIT, |policy| policy.timeout);
    // The timer starts when this is first polled, and so after the wait for a permit.
    let reply = Box::pin(async {
        tokio::time::timeout(limit, send_once(client, method, target, [media_type, OBJECT], Some(body))).await
    });
    #[cfg(feature = "controller")]
    let reply = Box::pin(super::limit::write_when_permitted(target, reply));
    let reply = reply.await.map_err(|_| RequestError::new(ReadFailure::Timeout, WRITE_TIMED_OUT))??;
    if reply.code == 504 {
        return Err(RequestError::new(ReadFailure::Status(504), WRITE_TIMED_OUT));
    }
    Ok((reply.code, reply.body))
}
