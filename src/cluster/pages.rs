//! Lists a collection of any size, with one page in memory at a time.

use std::time::Duration;

use http::Method;
use kube::Client;
use serde::de::DeserializeOwned;

use super::objects::Page;
use super::request::{OBJECT, exchange};
use crate::format::uri::escape;
use crate::rules::facts::ReadFailure;

/// Whether a list request fetches whole objects or only their metadata. This also sets the page size.
#[derive(Clone, Copy, Debug)]
pub enum Items {
    /// Whole objects, for kinds that are usually small.
    Whole,
    /// Whole objects, for kinds that can be large. The pages are small, so that even a page of maximum-size objects fits in
    /// the response size limit.
    Large,
    /// Only the `metadata` of each object.
    Metadata,
}

/// The maximum number of retries after a request is throttled or times out.
const RETRIES: u32 = 5;

/// Whether the failure is worth retrying after a short delay.
const fn is_transient(failure: ReadFailure) -> bool {
    matches!(failure, ReadFailure::Status(429) | ReadFailure::Timeout)
}

/// Calls `request`, and retries a few times if it is throttled or times out. `failure` extracts the error, if any, from a
/// result.
pub async fn retrying<T>(request: impl AsyncFn() -> T, failure: impl Fn(&T) -> Option<ReadFailure>) -> T {
    for _ in 0..RETRIES {
        let answer = request().await;
        if !failure(&answer).is_some_and(is_transient) {
            return answer;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    request().await
}

/// Gets and parses the JSON at the URL path `target`, with retries. `accept` is the `Accept` header.
pub(super) async fn get<T: DeserializeOwned>(
    client: &Client,
    target: &str,
    accept: &'static str,
) -> Result<T, ReadFailure> {
    let read = async || match exchange(client, Method::GET, target, [OBJECT, accept], None).await {
        Ok((200, body)) => serde_json::from_slice(&body).map_err(|_| ReadFailure::Malformed),
        Ok((code, _)) => Err(ReadFailure::Status(code)),
        Err(error) => Err(error.failure),
    };
    retrying(read, |answer| answer.as_ref().err().copied()).await
}

/// Lists the collection at `path` page by page, and calls `each` for every object.
pub async fn for_each<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    items: Items,
    mut each: impl FnMut(T),
) -> Result<(), ReadFailure> {
    let (accept, limit) = match items {
        Items::Whole => (OBJECT, 200),
        Items::Large => (OBJECT, 40),
        Items::Metadata => ("application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1", 500),
    };
    let mut token = String::new();
    loop {
        let target = format!("{path}?limit={limit}&continue={}", escape(&token).as_str());
        let page: Page<T> = get(client, &target, accept).await?;
        page.items.into_iter().for_each(&mut each);
        token = page.metadata.continue_.unwrap_or_default();
        if token.is_empty() {
            return Ok(());
        }
    }
}
