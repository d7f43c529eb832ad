//! Reads and changes objects as raw JSON: what is written is what was read, with nothing lost that this version does not
//! know. Every change of something that exists carries the UID and resourceVersion that were judged; whoever was overtaken
//! is refused and judges again.

use http::Method;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ListMeta;
use kube::Client;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};

use super::request::{self, MERGE, OBJECT, RequestError, request};
use crate::api::{Kind, names, raw};
use crate::format::uri::escape;
use crate::rules::facts::{Lookup, ReadFailure};

/// The address of all webhook configurations that validate.
pub const WEBHOOK_CONFIGURATIONS: &str =
    "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

/// The address of all webhook configurations that mutate.
pub const MUTATING_WEBHOOK_CONFIGURATIONS: &str =
    "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations";

/// The address of a collection: `/apis/GROUP/VERSION/namespaces/NAMESPACE/PLURAL`, without the namespace for a kind that has
/// none.
pub fn collection(kind: Kind, namespace: Option<&str>) -> String {
    let (group, version, plural) = (kind.group(), kind.version(), kind.plural());
    match namespace {
        Some(namespace) => format!("/apis/{group}/{version}/namespaces/{namespace}/{plural}"),
        None => format!("/apis/{group}/{version}/{plural}"),
    }
}

/// The address of a namespace's ExternalSecrets in one API version.
pub fn external_secrets(api_version: &str, namespace: &str) -> String {
    format!("/apis/{api_version}/namespaces/{namespace}/externalsecrets")
}

/// The address of a namespace's Leases.
pub fn leases(namespace: &str) -> String {
    format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases")
}

/// Reads the object `name` below `path`, the address of its collection (`/apis/apps/v1/namespaces/a/deployments`).
pub async fn get(client: &Client, path: &str, name: &str) -> Result<Value, RequestError> {
    request::get(client, &below(path, name)?).await
}

/// The same, for rules.
pub async fn read(client: &Client, path: &str, name: &str) -> Lookup<Value> {
    match get(client, path, name).await {
        Ok(object) if raw::object(Some(&object), "metadata").is_some() => Lookup::Found(object),
        Ok(_) => Lookup::Failed(ReadFailure::Malformed),
        Err(error) => error.lookup(),
    }
}

/// Lists the objects below `path` with these fields, which must be ones that can be selected by, as they are now.
pub async fn list(client: &Client, path: &str, fields: &[(&str, &str)]) -> Result<Vec<Value>, ReadFailure> {
    // A value may be whatever somebody has written into an object, and these letters would end it.
    let escaped = |value: &str| value.replace('\\', r"\\").replace(',', r"\,").replace('=', r"\=");
    let selector: Vec<String> =
        fields.iter().map(|(field, value)| format!("{field}={}", escaped(value))).collect();
    Ok(page(client, path, &[("fieldSelector", &selector.join(","))]).await?.items)
}

/// Lists the objects below `path` with these labels, as they are now.
pub async fn list_labelled(
    client: &Client,
    path: &str,
    labels: &[(&str, &str)],
) -> Result<Vec<Value>, ReadFailure> {
    let selector: Vec<String> = labels.iter().map(|(label, value)| format!("{label}={value}")).collect();
    Ok(page(client, path, &[("labelSelector", &selector.join(","))]).await?.items)
}

/// The answer to a list request.
#[derive(Deserialize)]
pub(super) struct Page<T> {
    #[serde(default)]
    pub(super) metadata: ListMeta,
    pub(super) items: Vec<T>,
}

/// Lists the objects below `path` with these query parameters.
pub(super) async fn page<T: DeserializeOwned>(
    client: &Client,
    path: &str,
    query: &[(&str, &str)],
) -> Result<Page<T>, ReadFailure> {
    let query: Vec<_> =
        query.iter().map(|(name, value)| format!("{name}={}", escape(value).as_str())).collect();
    let target = format!("{path}?{}", query.join("&"));
    request(client, Method::GET, &target, OBJECT, None).await.map_err(|error| error.failure)
}

/// Creates `object` below `path`; gives what was stored.
pub async fn create(
    client: &Client,
    path: &str,
    object: &Value,
    dry_run: bool,
) -> Result<Value, RequestError> {
    request(client, Method::POST, &with_query(path, dry_run), OBJECT, Some(object)).await
}

/// Replaces the object `name` below `path`, or its `subresource`, by `object`, which carries UID and resourceVersion; gives
/// what was stored.
pub async fn replace(
    client: &Client,
    path: &str,
    name: &str,
    subresource: Option<&str>,
    object: &Value,
    dry_run: bool,
) -> Result<Value, RequestError> {
    let target = match subresource {
        Some(subresource) => format!("{}/{subresource}", below(path, name)?),
        None => below(path, name)?,
    };
    request(client, Method::PUT, &with_query(&target, dry_run), OBJECT, Some(object)).await
}

/// Replaces the status of exactly the version that was `read`, and returns what was stored.
///
/// The whole object is sent. The API server stores only the status, but it would take any label, annotation or finalizer that
/// the body lacks away from its field manager, and server-side apply could never remove it again.
pub async fn replace_status(
    client: &Client,
    path: &str,
    read: &Value,
    status: Value,
    dry_run: bool,
) -> Result<Value, RequestError> {
    let mut body = read.as_object().cloned().unwrap_or_default();
    body.insert("status".to_owned(), status);
    if let Some(Value::Object(metadata)) = body.get_mut("metadata") {
        // The API server ignores them in a write to a subresource.
        metadata.remove("managedFields");
    }
    let name = raw::text(read.get("metadata"), "name").unwrap_or_default();
    replace(client, path, name, Some("status"), &body.into(), dry_run).await
}

/// Puts the fields in `fields` in place of those of the object `name` below `path`: lists whole, a null takes a field out.
/// UID and resourceVersion in `fields` are preconditions.
pub async fn merge(client: &Client, path: &str, name: &str, fields: &Value) -> Result<Value, RequestError> {
    request(client, Method::PATCH, &with_query(&below(path, name)?, false), MERGE, Some(fields)).await
}

/// Deletes exactly this version of the object `name` below `path`.
pub async fn delete(
    client: &Client,
    path: &str,
    name: &str,
    uid: &str,
    resource_version: &str,
) -> Result<(), RequestError> {
    let options = json!({
        "apiVersion": "v1",
        "kind": "DeleteOptions",
        "preconditions": {"uid": uid, "resourceVersion": resource_version},
    });
    // The answer may be a Secret, which must not be copied.
    request::<IgnoredAny>(client, Method::DELETE, &below(path, name)?, OBJECT, Some(&options)).await.map(drop)
}

/// Whether a name can stand between two slashes as it is.
pub fn is_segment(name: &str) -> bool {
    let letters = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    letters && !name.is_empty() && name != "." && name != ".."
}

fn below(path: &str, name: &str) -> Result<String, RequestError> {
    if is_segment(name) {
        return Ok(format!("{path}/{name}"));
    }
    // It was stored past all validation.
    let error = RequestError::new(ReadFailure::Status(404), "there can be no object of that name");
    Err(RequestError { object: Some(name.to_owned()), ..error })
}

/// The address of a write.
pub(super) fn with_query(target: &str, dry_run: bool) -> String {
    let dry_run = if dry_run { "&dryRun=All" } else { "" };
    format!("{target}?fieldManager={}{dry_run}", names::CONTROLLER)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use http::Response;
    use kube::client::Body;

    use super::*;

    fn client(code: u16, body: &'static str) -> Client {
        let service = tower::service_fn(move |request: http::Request<Body>| async move {
            assert_eq!(request.uri().path(), "/apis/apps/v1/namespaces/n/deployments/web");
            let answer = Response::builder().status(code).body(Body::from(body.as_bytes().to_vec())).unwrap();
            Ok::<_, Infallible>(answer)
        });
        Client::new(service, "n")
    }

    #[tokio::test]
    async fn every_answer_says_only_what_it_means() {
        let of = async |code, body| {
            read(&client(code, body), "/apis/apps/v1/namespaces/n/deployments", "web").await
        };
        assert!(matches!(of(200, r#"{"metadata":{"name":"web"}}"#).await, Lookup::Found(_)));
        assert!(matches!(of(200, "[]").await, Lookup::Failed(ReadFailure::Malformed)));
        assert!(matches!(of(404, r#"{"kind":"Status","details":{"name":"web"}}"#).await, Lookup::Absent));
        assert!(matches!(of(404, "404 page not found\n").await, Lookup::NotServed));
        assert!(matches!(of(403, "{}").await, Lookup::Forbidden));
        assert!(matches!(of(500, "").await, Lookup::Failed(ReadFailure::Status(500))));
    }

    #[test]
    fn no_name_leaves_its_folder() {
        assert!(is_segment("tenant-1.a_b") && !is_segment("a/b") && !is_segment("..") && !is_segment(""));
        assert_eq!(below("/api/v1/x", "../y").unwrap_err().code(), Some(404));
        assert_eq!(with_query("/a/b", true), "/a/b?fieldManager=covenant-controller&dryRun=All");
    }
}
