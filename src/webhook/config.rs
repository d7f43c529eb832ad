//! The webhook's resource limits and timeouts, with their defaults.

use std::time::Duration;

/// Limits on request sizes and concurrency, which protect the webhook from overload.
#[derive(Clone, Debug)]
pub struct Limits {
    /// The maximum size of a request body, in bytes. It must fit the old and the new object, each up to 3 MiB before JSON
    /// escaping.
    pub body_bytes: usize,
    /// The maximum number of admission reviews evaluated at the same time.
    pub concurrent_reviews: usize,
    /// The maximum number of admission reviews waiting to be evaluated.
    pub queued_reviews: usize,
    /// The maximum total body size of all queued and running reviews, in bytes.
    pub queued_bytes: usize,
    /// The maximum number of open connections.
    pub connections: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            body_bytes: 8 << 20,
            concurrent_reviews: 16,
            queued_reviews: 1024,
            queued_bytes: 16 << 20,
            connections: 1024,
        }
    }
}

/// The webhook's timeouts for connections, reviews and shutdown.
#[derive(Clone, Debug)]
pub struct Timeouts {
    /// The time allowed for the TLS handshake on a new connection. The API server itself gives up after 10 s.
    pub handshake: Duration,
    /// How long an idle connection stays open. The time runs until all headers of the next request have arrived.
    ///
    /// Keep this above the API server's idle timeout of 90 s, so that the API server closes the connection first. Otherwise
    /// the webhook could close it just as a request is sent, and that request would not be retried.
    pub idle: Duration,
    /// The time allowed for receiving a request's body, after its headers have arrived.
    pub body: Duration,
    /// The maximum time for answering an admission review, including the wait in the queue.
    pub review: Duration,
    /// How long to keep accepting requests after the shutdown signal, so that API servers have time to stop using this Pod.
    pub drain_delay: Duration,
    /// How long in-flight requests may take to finish after `drain_delay` has passed.
    pub drain_timeout: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            handshake: Duration::from_secs(5),
            idle: Duration::from_mins(2),
            body: Duration::from_secs(5),
            review: Duration::from_secs(4),
            drain_delay: Duration::from_secs(15),
            drain_timeout: Duration::from_secs(30),
        }
    }
}
