//! Raw HTTP requests to the API server, for tests that need the status code, body and warnings of the response.

use covenant::controlplane::ControlPlane;
use http::{Method, Request};
use http_body_util::BodyExt as _;
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};

use crate::{PATIENCE, admin_client, cluster};

/// The content types of a JSON merge patch, a JSON patch and a server-side apply.
pub const MERGE: &str = "application/merge-patch+json";
pub const JSON: &str = "application/json-patch+json";
pub const APPLY: &str = "application/apply-patch+yaml";

/// A response from the API server.
#[derive(Debug)]
pub struct Answer {
    pub code: u16,
    pub body: Value,
    pub warnings: Vec<String>,
}

/// One entry in `details.causes` of an error response: the field path and the message.
pub type Cause = (String, String);

impl Answer {
    /// Asserts that the status code is 2xx, and returns the body.
    #[track_caller]
    pub fn success(self, what: &str) -> Value {
        assert!((200..300).contains(&self.code), "{what}: {self:#?}");
        self.body
    }

    /// Asserts that the response is 422 Invalid, and returns its causes.
    #[track_caller]
    pub fn causes(&self, what: &str) -> Vec<Cause> {
        assert_eq!(self.code, 422, "{what}: {self:#?}");
        assert_eq!(self.body["reason"], "Invalid", "{what}: {self:#?}");
        let causes = self.body["details"]["causes"].as_array().unwrap();
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        causes.iter().map(|cause| (text(&cause["field"]), text(&cause["message"]))).collect()
    }
}

/// An HTTP client for the API server, with administrator permissions.
#[derive(Clone)]
pub struct Rest {
    client: Client,
}

impl Rest {
    /// Connects to the current test's cluster.
    pub async fn new() -> Self {
        Self::to(cluster()).await
    }

    /// Connects to `plane`.
    pub async fn to(plane: &ControlPlane) -> Self {
        Self { client: admin_client(plane).await }
    }

    pub async fn get(&self, path: &str) -> Answer {
        self.send(Method::GET, path, "application/json", None).await
    }

    /// Lists only the metadata of the objects at `path`.
    pub async fn list_metadata(&self, path: &str) -> Answer {
        self.send(Method::GET, path, "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io", None)
            .await
    }

    /// Lists the API groups below `root`, which is `/api` or `/apis`, with their resources.
    pub async fn discovery(&self, root: &str) -> Answer {
        self.send(
            Method::GET,
            root,
            "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList",
            None,
        )
        .await
    }

    /// Lists `path` as a Table, like `kubectl get`, and returns the name and priority of each printer column.
    pub async fn columns(&self, path: &str) -> Vec<(String, i64)> {
        let table = self.send(Method::GET, path, "application/json;as=Table;v=v1;g=meta.k8s.io", None).await;
        let table = table.success(path);
        let columns = table["columnDefinitions"].as_array().unwrap();
        columns
            .iter()
            .map(|column| (column["name"].as_str().unwrap().to_owned(), column["priority"].as_i64().unwrap()))
            .collect()
    }

    pub async fn post(&self, path: &str, object: &Value) -> Answer {
        self.send(Method::POST, path, "application/json", Some(("application/json", object))).await
    }

    pub async fn put(&self, path: &str, object: &Value) -> Answer {
        self.send(Method::PUT, path, "application/json", Some(("application/json", object))).await
    }

    pub async fn patch(&self, path: &str, merge: &Value) -> Answer {
        self.patch_as(MERGE, path, merge).await
    }

    /// Sends a patch with this content type.
    pub async fn patch_as(&self, content_type: &str, path: &str, change: &Value) -> Answer {
        self.send(Method::PATCH, path, "application/json", Some((content_type, change))).await
    }

    pub async fn delete(&self, path: &str) -> Answer {
        self.send(Method::DELETE, path, "application/json", None).await
    }

    /// Deletes an object with this propagation policy: `Background`, `Foreground` or `Orphan`.
    pub async fn delete_with(&self, path: &str, propagation: &str) -> Answer {
        let options = json!({"kind": "DeleteOptions", "apiVersion": "v1", "propagationPolicy": propagation});
        self.send(Method::DELETE, path, "application/json", Some(("application/json", &options))).await
    }

    async fn send(&self, method: Method, path: &str, accept: &str, body: Option<(&str, &Value)>) -> Answer {
        let mut request = Request::builder().method(method).uri(path).header("accept", accept);
        let mut bytes = Vec::new();
        if let Some((content_type, value)) = body {
            request = request.header("content-type", content_type);
            bytes = serde_json::to_vec(value).unwrap();
        }
        let response = self.client.send(request.body(Body::from(bytes)).unwrap()).await.unwrap();
        let code = response.status().as_u16();
        let warnings = response.headers().get_all("warning").iter();
        let warnings = warnings.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned()).collect();
        let bytes = response.into_body().collect().await.unwrap().to_bytes();
        let body = serde_json::from_slice(&bytes).unwrap_or_else(|_| json!(String::from_utf8_lossy(&bytes)));
        Answer { code, body, warnings }
    }

    /// GETs `path` until `accept` returns `Some` for the response. Fails the test after [`PATIENCE`].
    pub async fn eventually<T>(
        &self,
        what: &str,
        path: &str,
        mut accept: impl FnMut(Answer) -> Option<T>,
    ) -> T {
        let end = tokio::time::Instant::now() + PATIENCE;
        loop {
            let answer = self.get(path).await;
            let last = format!("the last answer was {}, with status {}", answer.code, answer.body["status"]);
            if let Some(found) = accept(answer) {
                return found;
            }
            assert!(tokio::time::Instant::now() < end, "{what}: not within {} s; {last}", PATIENCE.as_secs());
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    }
}
