//! Lists a collection of any size, with one page in memory at a time.

use std::collections::HashSet;

use http::Method;
use kube::Client;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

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

/// How many times a list may start again because it expired between two pages.
const RESTARTS: u32 = 3;

/// What identifies an item within its list.
#[derive(Deserialize, PartialEq, Eq, Hash)]
struct Identity {
    metadata: Name,
}

#[derive(Deserialize, PartialEq, Eq, Hash)]
struct Name {
    namespace: Option<Box<str>>,
    name: Option<Box<str>>,
}

/// Gets and parses the JSON at the URL path `target`. `accept` is the `Accept` header.
pub(super) async fn get<T: DeserializeOwned>(
    client: &Client,
    target: &str,
    accept: &'static str,
) -> Result<T, ReadFailure> {
    match exchange(client, Method::GET, target, [OBJECT, accept], None).await {
        Ok((200, body)) => serde_json::from_slice(&body).map_err(|_| ReadFailure::Malformed),
        Ok((code, _)) => Err(ReadFailure::Status(code)),
        Err(error) => Err(error.failure),
    }
}

/// Lists the collection at `path` page by page, and calls `each` once for every object. If the list expires (410), a new
/// one supplies the objects that `each` has not seen yet.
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
    let mut seen = HashSet::<Identity>::new();
    let mut restarts = 0;
    loop {
        let target = format!("{path}?limit={limit}&continue={}", escape(&token).as_str());
        let page: Page<Box<RawValue>> = match get(client, &target, accept).await {
            Err(ReadFailure::Status(410)) if restarts < RESTARTS => {
                restarts += 1;
                token.clear();
                continue;
            }
            page => page?,
        };

        for item in page.items {
            if seen.insert(parse(&item)?) {
                each(parse(&item)?);
            }
        }
        token = page.metadata.continue_.unwrap_or_default();
        if token.is_empty() {
            return Ok(());
        }
    }
}

fn parse<T: DeserializeOwned>(item: &RawValue) -> Result<T, ReadFailure> {
    serde_json::from_str(item.get()).map_err(|_| ReadFailure::Malformed)
}
