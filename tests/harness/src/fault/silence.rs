//! Makes established connections go silent, as when a control-plane node dies behind a load balancer.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::Poll;

use super::Proxy;

/// The connections that [`Proxy::silence`] affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Silence {
    /// Those with an open watch.
    Watches,
    /// All of them, including the idle ones in the client's pool.
    Connections,
}

/// One connection of a client to the proxy.
#[derive(Default)]
pub(super) struct Connection {
    is_silent: AtomicBool,
    /// The response to a watch holds a clone of this `Arc` until it ends.
    pub(super) watch: Arc<()>,
}

impl Connection {
    /// Runs `serving` until the connection goes silent. It is not dropped then, because that would close the socket.
    pub(super) async fn serve<T>(&self, serving: impl Future<Output = T>) -> T {
        let mut serving = pin!(serving);
        poll_fn(|context| {
            if self.is_silent.load(Ordering::SeqCst) { Poll::Pending } else { serving.as_mut().poll(context) }
        })
        .await
    }
}

impl Proxy {
    /// Stops forwarding on established connections for good, without closing them. New connections work.
    pub fn silence(&self, silence: Silence) {
        self.log.push(&format!("injected silence: {silence:?}"));
        for connection in self.plan.lock().expect("the plan").connections.iter().filter_map(Weak::upgrade) {
            if silence == Silence::Connections || Arc::strong_count(&connection.watch) > 1 {
                connection.is_silent.store(true, Ordering::SeqCst);
            }
        }
    }
}
