//! Tests the election, and how long it keeps the fence open, against a fake API server.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use http::Response;
use http_body_util::BodyExt as _;
use kube::client::Body;

use super::*;

/// A fake API server that stores one Lease and rejects stale resourceVersions.
#[derive(Clone, Default)]
struct Server(Arc<Mutex<State>>);
#[derive(Default)]
struct State {
    lease: Option<Value>,
    version: u64,
    broken: bool,
    /// When each write has arrived.
    writes: Vec<Instant>,
}

impl Server {
    fn client(&self) -> Client {
        let server = self.clone();
        let service = tower::service_fn(move |request: http::Request<Body>| {
            let server = server.clone();
            async move {
                let (head, body) = request.into_parts();
                let body = body.collect().await.unwrap().to_bytes();
                let (code, answer) = server.answer(&head.method, serde_json::from_slice(&body).ok());
                let body = Body::from(serde_json::to_vec(&answer).unwrap());
                Ok::<_, Infallible>(Response::builder().status(code).body(body).unwrap())
            }
        });
        Client::new(service, "n")
    }

    fn answer(&self, method: &Method, body: Option<Value>) -> (u16, Value) {
        let mut state = self.0.lock().unwrap();
        let refuse = |code: u16| {
            (
                code,
                json!({"kind": "Status", "code": code, "message": "no", "reason": if code == 404 { "NotFound" } else { "Other" }}),
            )
        };
        if method != Method::GET {
            state.writes.push(Instant::now());
        }
        if state.broken {
            return refuse(500);
        }
        let stored = state.lease.as_ref().map(|lease| lease["metadata"]["resourceVersion"].clone());
        match (method, &stored) {
            (&Method::GET, None) => return refuse(404),
            (&Method::GET, Some(_)) => return (200, state.lease.clone().unwrap()),
            (&Method::POST, Some(_)) => return refuse(409),
            (&Method::POST, None) => {}
            (_, stored) => {
                if stored.as_ref() != Some(&body.as_ref().unwrap()["metadata"]["resourceVersion"]) {
                    return refuse(409);
                }
            }
        }
        state.version += 1;
        let mut lease = body.unwrap();
        lease["metadata"]["resourceVersion"] = json!(state.version.to_string());
        state.lease = Some(lease.clone());
        (200, lease)
    }

    fn writes(&self) -> Vec<Instant> {
        self.0.lock().unwrap().writes.clone()
    }

    fn candidate(&self, identity: &str) -> Election {
        Election::new(self.client(), "n", identity, Fence::closed())
    }
}

fn age(election: &mut Election, seconds: u64) {
    let observed = election.observed.as_mut().unwrap();
    observed.since = observed.since.checked_sub(Duration::from_secs(seconds)).unwrap();
}

#[tokio::test]
async fn lease_is_taken_over_only_after_it_expires() {
    let server = Server::default();
    let (mut first, mut second) = (server.candidate("first"), server.candidate("second"));

    assert_eq!(first.attempt().await.unwrap(), Attempt::Acquired);
    assert_eq!(second.attempt().await.unwrap(), Attempt::HeldBy("first".into()));

    age(&mut second, 14);
    assert_eq!(second.attempt().await.unwrap(), Attempt::HeldBy("first".into()));

    age(&mut second, 14);
    // A renewal resets the expiry timer, regardless of wall clocks.
    first.renew().await.unwrap();
    assert_eq!(second.attempt().await.unwrap(), Attempt::HeldBy("first".into()));
    assert!(!second.fence.is_open());

    age(&mut second, 16);
    assert_eq!(second.attempt().await.unwrap(), Attempt::Acquired);
    assert_eq!(first.renew().await, Err(Some("second".into())));
    let spec = second.observed.as_ref().unwrap().lease.spec.clone().unwrap();
    assert_eq!((spec.lease_transitions, spec.lease_duration_seconds), (Some(1), Some(15)));
}

#[tokio::test]
async fn released_lease_can_be_acquired_immediately() {
    let server = Server::default();
    let (mut first, mut second) = (server.candidate("first"), server.candidate("second"));
    first.attempt().await.unwrap();
    second.attempt().await.unwrap();
    first.release().await;
    assert_eq!(second.attempt().await.unwrap(), Attempt::Acquired);
    // A former leader cannot release the new leader's Lease.
    first.release().await;
    assert_eq!(first.attempt().await.unwrap(), Attempt::HeldBy("second".into()));
}

#[tokio::test]
async fn leader_survives_failed_requests_and_external_edits() {
    let server = Server::default();
    let mut first = server.candidate("first");
    first.attempt().await.unwrap();
    server.0.lock().unwrap().broken = true;
    assert_eq!(first.renew().await, Err(None));
    assert!(first.attempt().await.is_err());
    server.0.lock().unwrap().broken = false;
    // Another client edits the Lease: one renewal conflicts, and the next succeeds.
    server.0.lock().unwrap().lease.as_mut().unwrap()["metadata"]["resourceVersion"] = json!("99");
    assert_eq!(first.renew().await, Err(None));
    assert_eq!(first.renew().await, Ok(()));
    server.0.lock().unwrap().lease = None;
    assert!(first.renew().await.unwrap_err().is_some());
}

fn deadline(fence: &Fence) -> Instant {
    fence.end().unwrap()
}

/// Lets `leader` renew its Lease until `is_done`, and then suspends it.
async fn hold_until(leader: &mut Election, is_done: impl Fn() -> bool) {
    let done = async {
        while !is_done() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::select! {
        _ = leader.hold() => {}
        () = done => {}
    }
}

/// The others count from the moment at which the write is stored, however late its answer arrives.
#[tokio::test]
async fn the_fence_closes_at_the_deadline_after_each_write_was_sent() {
    let server = Server::default();
    let mut leader = server.candidate("leader");
    let fence = leader.fence.clone();
    leader.attempt().await.unwrap();
    let first = deadline(&fence);
    assert!(first <= server.writes()[0] + DEADLINE);

    hold_until(&mut leader, || server.writes().len() > 2 || deadline(&fence) != first).await;
    assert!(deadline(&fence) > first);
    assert!(deadline(&fence) <= server.writes()[1] + DEADLINE);
}

#[tokio::test]
async fn a_failed_renewal_does_not_move_the_deadline() {
    let server = Server::default();
    let mut leader = server.candidate("leader");
    leader.attempt().await.unwrap();
    let first = deadline(&leader.fence);
    server.0.lock().unwrap().broken = true;

    // The second renewal shows that the leader has dealt with the first.
    hold_until(&mut leader, || server.writes().len() > 2).await;
    assert!(deadline(&leader.fence) <= first);
}

#[tokio::test]
async fn the_fence_closes_once_the_loss_of_the_lease_is_noticed() {
    let server = Server::default();
    let mut leader = server.candidate("leader");
    leader.attempt().await.unwrap();
    server.0.lock().unwrap().lease = None;
    leader.hold().await;
    assert!(!leader.fence.is_open());
}

#[tokio::test]
async fn the_fence_closes_before_the_lease_is_released() {
    let server = Server::default();
    let mut leader = server.candidate("leader");
    leader.attempt().await.unwrap();
    leader.release().await;
    assert!(deadline(&leader.fence) <= server.writes()[1]);
}

#[tokio::test]
async fn the_loser_of_a_race_for_the_lease_keeps_its_fence_closed() {
    let server = Server::default();
    let [mut first, mut second] = ["first", "second"].map(|identity| server.candidate(identity));
    // On one thread, both read before either writes.
    let (one, other) = tokio::join!(first.attempt(), second.attempt());
    assert_eq!(server.writes().len(), 2);
    assert_ne!(one, other);
    assert!(!first.fence.is_open() || !second.fence.is_open());
}
