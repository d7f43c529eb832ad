//! The one way to ask the API server for something other than a watch, with one time limit and one error.

use std::fmt;
use std::time::Duration;

use http::{Method, Request};
use http_body_util::BodyExt as _;
use hyper::body::Bytes;
use kube::Client;
use kube::client::Body;
use kube::core::Status;
use serde::de::DeserializeOwned;
use serde_json::Value;
use zeroize::{Zeroize as _, Zeroizing};

use crate::rules::facts::{Lookup, ReadFailure};
use crate::rules::text;

/// How long one request may take. A leader that loses its Lease must be done with it before another one may begin: the Lease
/// lasts 15 s, and a leader gives up after 10 s without renewal.
pub const TIME_LIMIT: Duration = Duration::from_secs(4);
/// More than the API server ever stores for one object, and enough for the lists that are asked for.
const ANSWER_BYTES: usize = 64 << 20;
/// Longest message of an answer that is kept, in bytes.
const MESSAGE_BYTES: usize = 1024;

/// What a body is, by its media type.
pub(super) const OBJECT: &str = "application/json";
/// Fields to be put in place of those that are there (RFC 7396).
pub(super) const MERGE: &str = "application/merge-patch+json";

/// A request that was not done, or of which nobody said so.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestError {
    /// Why, in short.
    pub failure: ReadFailure,
    /// What the API server or the connection said, on one line and bounded.
    pub message: String,
    /// `details.causes`: each with its reason and its field.
    pub causes: Vec<(String, String)>,
    /// `details.name`: the object that the answer is about. A kind that is not served has none.
    pub object: Option<String>,
}

impl RequestError {
    /// An error without an answer of the API server.
    pub fn new(failure: ReadFailure, message: impl Into<String>) -> Self {
        Self { failure, message: message.into(), causes: Vec::new(), object: None }
    }

    /// An answer that cannot be understood.
    pub(super) fn malformed() -> Self {
        Self::new(ReadFailure::Malformed, ReadFailure::Malformed.to_string())
    }

    /// The error in an answer: its HTTP status, and the Status object in it.
    pub(super) fn of_answer(code: u16, status: &Status) -> Self {
        let details = status.details.as_ref();
        let causes = details.iter().flat_map(|details| &details.causes);
        Self {
            failure: ReadFailure::Status(code),
            message: bounded(&status.message, MESSAGE_BYTES),
            causes: causes.map(|cause| (cause.reason.clone(), cause.field.clone())).collect(),
            object: details.map(|details| details.name.clone()).filter(|name| !name.is_empty()),
        }
    }

    /// The HTTP status; none where no answer came, so that a change may have been done after all.
    pub const fn code(&self) -> Option<u16> {
        match self.failure {
            ReadFailure::Status(code) => Some(code),
            _ => None,
        }
    }

    /// What kind of failure it is.
    pub const fn class(&self) -> FailureClass {
        match self.failure {
            ReadFailure::Status(401 | 403) => FailureClass::AccessDenied,
            ReadFailure::Status(404) => FailureClass::NotFound,
            ReadFailure::Status(409) => FailureClass::Conflict,
            ReadFailure::Status(429 | 500..) => FailureClass::Server,
            ReadFailure::Status(_) => FailureClass::Refused,
            ReadFailure::Internal => FailureClass::Internal,
            ReadFailure::Connection | ReadFailure::Timeout | ReadFailure::Malformed => {
                FailureClass::Transport
            }
        }
    }

    /// What a failed read of an object says of it.
    pub(super) fn lookup<T>(&self) -> Lookup<T> {
        match self.failure {
            ReadFailure::Status(403) => Lookup::Forbidden,
            ReadFailure::Status(404) if self.object.is_none() => Lookup::NotServed,
            ReadFailure::Status(404) => Lookup::Absent,
            failure => Lookup::Failed(failure),
        }
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.code() {
            Some(code) => write!(formatter, "{} ({code})", self.message),
            None => formatter.write_str(&self.message),
        }
    }
}

/// What kind of failure it was: what to do next depends on it alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FailureClass {
    /// The API server refuses us the right (401, 403). A person has to bind a role; minutes pass.
    AccessDenied,
    /// Somebody else wrote in between (409). Read again.
    Conflict,
    /// The object, or its whole kind, is not there (404).
    NotFound,
    /// The API server does not accept what we wrote (400, 422). It will not accept it a second later either.
    Refused,
    /// The API server asks for patience (429) or has a fault of its own (5xx).
    Server,
    /// No connection, no answer in time, or an answer that cannot be read.
    Transport,
    /// Our own fault: a pass panicked.
    Internal,
}

impl FailureClass {
    /// The class as a metric label.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::AccessDenied => "access-denied",
            Self::Conflict => "conflict",
            Self::NotFound => "not-found",
            Self::Refused => "refused",
            Self::Server => "server",
            Self::Transport => "transport",
            Self::Internal => "internal",
        }
    }
}

/// The JSON at this address.
pub async fn get(client: &Client, target: &str) -> Result<Value, RequestError> {
    request(client, Method::GET, target, OBJECT, None).await
}

/// Sends a request with a JSON body, if any, and gives the JSON of the answer.
pub(super) async fn request<T: DeserializeOwned>(
    client: &Client,
    method: Method,
    target: &str,
    media_type: &'static str,
    body: Option<&Value>,
) -> Result<T, RequestError> {
    let body = body.map(|body| Zeroizing::new(body.to_string().into_bytes()));
    let (code, answer) = send(client, method, target, media_type, body).await?;
    if !(200..300).contains(&code) {
        return Err(RequestError::of_answer(code, &serde_json::from_slice(&answer).unwrap_or_default()));
    }
    serde_json::from_slice(&answer).map_err(|_| RequestError::malformed())
}

/// Sends a request whose body and answer may hold a Secret: both buffers are overwritten when dropped. Gives the HTTP status
/// and the body of the answer.
pub(super) async fn send(
    client: &Client,
    method: Method,
    target: &str,
    media_type: &'static str,
    body: Option<Zeroizing<Vec<u8>>>,
) -> Result<(u16, Zeroizing<Vec<u8>>), RequestError> {
    exchange(client, method, target, [media_type, OBJECT], body).await
}

/// The same, with the media types of the body and of the wanted answer.
pub(super) async fn exchange(
    client: &Client,
    method: Method,
    target: &str,
    [media_type, accept]: [&'static str; 2],
    body: Option<Zeroizing<Vec<u8>>>,
) -> Result<(u16, Zeroizing<Vec<u8>>), RequestError> {
    let exchange = async {
        // The connection gives the buffer back when it is sent, and only then is it overwritten.
        let body = body.map_or_else(Body::empty, |body| Body::from(Bytes::from_owner(body)));
        let request = Request::builder()
            .method(method)
            .uri(target)
            .header(http::header::CONTENT_TYPE, media_type)
            .header(http::header::ACCEPT, accept)
            .body(body)
            .map_err(|_| RequestError::malformed())?;
        let answer = client.send(request).await;
        let answer = answer.map_err(|error| RequestError::new(ReadFailure::Connection, describe(&error)))?;
        Ok((answer.status().as_u16(), gather(answer.into_body()).await?))
    };
    tokio::time::timeout(TIME_LIMIT, exchange).await.unwrap_or_else(|_| {
        let text = format!("no answer within {} s", TIME_LIMIT.as_secs());
        Err(RequestError::new(ReadFailure::Timeout, text))
    })
}

/// The whole body in one buffer of exactly its size: a buffer that grows leaves copies behind.
async fn gather(mut body: Body) -> Result<Zeroizing<Vec<u8>>, RequestError> {
    let mut parts: Vec<Zeroizing<Vec<u8>>> = Vec::new();
    let mut total = 0;
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| RequestError::new(ReadFailure::Connection, describe(&error)))?;
        let Ok(data) = frame.into_data() else { continue };
        total += data.len();
        if total > ANSWER_BYTES {
            return Err(RequestError::malformed());
        }
        parts.push(Zeroizing::new(data.to_vec()));
        if let Ok(mut sole) = data.try_into_mut() {
            sole.as_mut().zeroize();
        }
    }
    let mut whole = Zeroizing::new(Vec::with_capacity(total));
    for part in parts {
        whole.extend_from_slice(&part);
    }
    Ok(whole)
}

/// A client's error on one line of at most 512 bytes. An answer that could not be read is not repeated.
pub(super) fn describe(error: &kube::Error) -> String {
    let text = match error {
        kube::Error::Api(status) => format!("{} ({})", status.message, status.code),
        kube::Error::SerdeError(_) | kube::Error::FromUtf8(_) => {
            "the answer could not be understood".to_owned()
        }
        kube::Error::Service(inner) => chain(inner.as_ref()),
        other => chain(other),
    };
    bounded(&text, 512)
}

/// The error with its causes: the outermost words alone ("client error (Connect)") help nobody.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        let words = cause.to_string();
        if !text.contains(&words) {
            text = format!("{text}: {words}");
        }
        next = cause.source();
    }
    text
}

/// `text` on one line, cut to at most `limit` bytes at a character.
pub(super) fn bounded(text: &str, limit: usize) -> String {
    let clean: String = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect();
    text::cut(clean, limit)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_error_says_what_the_api_server_said() {
        let status = json!({"kind": "Status", "code": 422, "message": "no\nnew finalizers", "details": {"causes": [
            {"reason": "FieldValueForbidden", "field": "metadata.finalizers", "message": "no"}, {"message": "x"}]}});
        let error = RequestError::of_answer(422, &serde_json::from_value(status).unwrap());
        assert_eq!((error.code(), error.to_string().as_str()), (Some(422), "no new finalizers (422)"));
        assert_eq!(error.causes[0], ("FieldValueForbidden".to_owned(), "metadata.finalizers".to_owned()));
        assert_eq!(error.causes[1], (String::new(), String::new()));
        assert_eq!(RequestError::of_answer(500, &Status::default()).message, "");
    }
}
