//! How a server is reached, by the controller and by the applications that get its credentials.

use std::fmt;
use std::net::IpAddr;

use crate::api::postgresql_instance::effective::SslMode;

/// Where a server listens, and how its identity is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The DNS name or address that the certificate must cover.
    pub host: String,
    /// The address to connect to, which the certificate must cover too. Without it, `host` is resolved at each connection.
    pub address: Option<IpAddr>,
    /// The port to connect to.
    pub port: u16,
    /// How the connection is protected.
    pub ssl_mode: SslMode<'static>,
    /// The certificates of the trusted CAs in PEM. Without them, the public CAs are trusted.
    pub authorities: Option<String>,
}

impl fmt::Display for Endpoint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.address {
            Some(address) => write!(formatter, "{} at {address} port {}", self.host, self.port),
            None => write!(formatter, "{} port {}", self.host, self.port),
        }
    }
}
