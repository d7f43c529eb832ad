//! The limits of the webhook with their defaults.

use std::time::Duration;

/// Limits of size and number.
#[derive(Clone, Debug)]
pub struct Limits {
    /// The largest request body, in bytes. A review holds two objects of up to 3 MiB, escaped.
    pub body_bytes: usize,
    /// How many reviews are evaluated at once.
    pub concurrent_reviews: usize,
    /// How many more reviews may wait.
    pub queued_reviews: usize,
    /// How many bytes the bodies of all reviews may have together.
    pub queued_bytes: usize,
    /// How many connections are open at once.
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

/// Time limits.
#[derive(Clone, Debug)]
pub struct Timeouts {
    /// From the TCP connection to the end of the TLS handshake. The API server gives up after 10 s.
    pub handshake: Duration,
    /// How long a connection may be idle, including the time for the next request's headers. API servers keep
    /// idle connections for 90 s, and do not retry a request sent on a closing connection.
    pub idle: Duration,
    /// From the headers of a request to the end of its body.
    pub body: Duration,
    /// The longest time for a review.
    pub review: Duration,
    /// How long new requests are still served after the signal to stop, until no API server picks this endpoint.
    pub drain_delay: Duration,
    /// How long in-flight requests may take to finish after that.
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
