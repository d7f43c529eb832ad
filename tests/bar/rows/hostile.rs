//! Sends the malformed AdmissionReviews of `envelopes.rs` to the webhook, and checks each response.

use axum::body::Bytes;
use hyper::StatusCode;
use serde_json::Value;

use super::envelopes::{self, Case, Expected};
use crate::caller::{Answer, Endpoint};
use crate::rig::Rig;
use crate::row::{Class, Outcome, Row};
use crate::webhook::Webhook;

pub(super) fn rows() -> Vec<Row> {
    vec![Row {
        name: "malformed-reviews",
        id: "C1",
        class: Class::Quick,
        pass_line: ">= 120 odd reviews: each answered as it has to be",
        check: corpus,
    }]
}

/// Sends one test case. Returns an error message if the response is not the expected one.
pub(super) async fn send(endpoint: &Endpoint, case: &Case) -> Result<(), String> {
    let mut connection = endpoint.connect().await?;
    let answer = connection.post(Bytes::from(case.body.clone())).await?;
    let got = verdict(&answer, envelopes::UID)?;
    if got == case.expected { Ok(()) } else { Err(format!("{got:?} and not {:?}", case.expected)) }
}

/// Classifies a response as allowed, refused or an HTTP error. Fails if an HTTP 200 is not a complete AdmissionReview for
/// `uid`.
pub(super) fn verdict(answer: &Answer, uid: &str) -> Result<Expected, String> {
    if answer.status != StatusCode::OK {
        return Ok(Expected::Http(answer.status.as_u16()));
    }
    let response = answer.review(uid)?;
    complete(&response)?;
    Ok(match response["allowed"].as_bool() {
        Some(true) => Expected::Allowed,
        _ => Expected::Refused(response["status"]["code"].as_u64().unwrap_or_default()),
    })
}

/// Returns `response.uid` from a response body, or an empty string if it is missing.
pub(super) fn own_uid(body: &[u8]) -> String {
    let review: Value = serde_json::from_slice(body).unwrap_or_default();
    review["response"]["uid"].as_str().unwrap_or_default().to_owned()
}

/// Checks that a response is well-formed. A refusal needs a code, a reason and a message, and warnings must not contain
/// control characters.
fn complete(response: &Value) -> Result<(), String> {
    let status = &response["status"];
    let is_whole = match response["allowed"].as_bool() {
        Some(true) => status.is_null(),
        Some(false) => {
            status["status"] == "Failure"
                && status["code"].as_u64().is_some_and(|code| code >= 400)
                && status["reason"].as_str().is_some_and(|reason| !reason.is_empty())
                && status["message"].as_str().is_some_and(|text| !text.is_empty() && text.len() <= 16 * 1024)
        }
        None => false,
    };
    let mut warnings = response["warnings"].as_array().into_iter().flatten();
    let is_clean =
        warnings.all(|warning| warning.as_str().is_some_and(|text| !text.chars().any(char::is_control)));
    if is_whole && is_clean { Ok(()) } else { Err("an incomplete answer".to_owned()) }
}

/// Sends all malformed reviews and ignores the responses. Returns how many were sent.
pub(super) fn send_all(rig: &Rig, webhook: &Webhook) -> usize {
    let endpoint = Endpoint::new(rig, webhook.admission);
    let cases = envelopes::all();
    rig.runtime.block_on(async {
        for case in &cases {
            let _ = send(&endpoint, case).await;
        }
    });
    cases.len()
}

fn corpus(rig: &Rig) -> Outcome {
    let (mut webhook, _) = Webhook::start(rig, &["--log-level=warn"]);
    let endpoint = Endpoint::new(rig, webhook.admission);
    let cases = envelopes::all();
    let mut wrong = Vec::new();
    rig.runtime.block_on(async {
        for case in &cases {
            if let Err(error) = send(&endpoint, case).await {
                wrong.push(format!("{}: {error}", case.name));
            }
        }
    });
    let holds = wrong.is_empty() && cases.len() >= 120 && webhook.is_running();
    wrong.truncate(10);
    Outcome::of(holds, format!("{} cases; wrong: {wrong:?}", cases.len()))
}
