//! Holds requests in the proxy until the test releases them.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, Weak};

use serde_json::Value;
use tokio::sync::watch;

use super::Fault;
use crate::wait_until_or;

/// Holds every request that gets its [`fault`](Self::fault), until it is opened or dropped.
///
/// A sender that times out takes its request with it. Its next attempt is held again, if the rule still applies.
#[derive(Default)]
pub struct Gate(Arc<Held>);

/// The part of a [`Gate`] that the proxy uses.
#[derive(Default)]
pub struct Held {
    is_open: watch::Sender<bool>,
    /// The body of each request that has arrived. Only those that still wait can be upgraded.
    bodies: Mutex<Vec<Weak<Value>>>,
}

impl Held {
    pub(super) fn is_closed(&self) -> bool {
        !*self.is_open.borrow()
    }

    pub(super) async fn wait(&self, body: &[u8]) {
        let body: Arc<Value> = Arc::new(serde_json::from_slice(body).unwrap_or_default());
        self.bodies.lock().unwrap().push(Arc::downgrade(&body));
        let _ = self.is_open.subscribe().wait_for(|is_open| *is_open).await;
    }
}

impl Gate {
    pub fn fault(&self) -> Fault {
        Fault::Hold(self.0.clone())
    }

    /// Like [`Self::fault`], but holds the response, so that the sender gets facts that are out of date.
    pub fn fault_after_the_answer(&self) -> Fault {
        Fault::HoldAnswer(self.0.clone())
    }

    /// Waits until a request is being held.
    #[track_caller]
    pub fn until_holding(&self) {
        self.until_different(1, "");
    }

    /// Waits until two requests are being held at once, whose bodies differ at this JSON pointer. So each sender has made
    /// its decision without seeing the other's write.
    #[track_caller]
    pub fn until_racing(&self, pointer: &str) {
        self.until_different(2, pointer);
    }

    #[track_caller]
    fn until_different(&self, count: usize, pointer: &str) {
        let values = || -> BTreeSet<String> {
            let bodies = self.0.bodies.lock().unwrap();
            bodies.iter().filter_map(|body| Some(body.upgrade()?.pointer(pointer)?.to_string())).collect()
        };
        wait_until_or(
            &format!("{count} different requests are held"),
            || values().len() >= count,
            || format!(", but {}", values().len()),
        );
    }

    /// Forwards the held requests, and all later ones.
    pub fn open(&self) {
        self.0.is_open.send_replace(true);
    }
}

impl Drop for Gate {
    fn drop(&mut self) {
        self.open();
    }
}
