//! The connection settings of a PostgreSQL server. The controller and the applications use the same settings.

use std::fmt;
use std::net::IpAddr;

use crate::api::postgresql_instance::effective::SslMode;

/// A server's address and TLS settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The DNS name or address that the certificate must cover.
    pub host: String,
    /// A fixed IP address to connect to. The server's certificate must cover it as well as `host`. If `None`, `host` is
    /// resolved for each connection.
    pub address: Option<IpAddr>,
    /// The port to connect to.
    pub port: u16,
    /// Whether to use TLS, and how strictly to verify the certificate.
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
