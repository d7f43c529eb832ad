//! The network address of a PostgreSQL server, or of a tunnel to it.

use std::fmt;
use std::net::{IpAddr, SocketAddr, TcpStream, ToSocketAddrs as _};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::{Duration, Instant};

use crate::cli::exit::Failure;
use crate::format::is_dns_label;

/// How long the server has to accept a TCP connection, including the lookup of its name.
const PROBE_LIMIT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address {
    pub(super) host: String,
    pub(super) port: u16,
}

/// Whether `text` is one DNS name or IP address. libpq would also take a list of hosts, or the path of a socket.
pub(super) fn is_host(text: &str) -> bool {
    text.parse::<IpAddr>().is_ok() || text.split('.').all(is_dns_label)
}

pub(super) fn parse_port(text: &str) -> Option<u16> {
    text.parse().ok().filter(|port| *port != 0)
}

impl Address {
    /// Parses the value of `--address`.
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        const RULE: &str = "must be a host and a port, such as localhost:15432 or [::1]:15432";
        let (host, port) = text.rsplit_once(':').ok_or(RULE)?;
        let port = parse_port(port).ok_or(RULE)?;

        let host = match text.parse::<SocketAddr>() {
            Ok(address) => address.ip().to_string(),
            Err(_) => host.to_ascii_lowercase(),
        };
        if !is_host(&host) {
            return Err(RULE);
        }
        // The resolver would read the number as an IPv4 address, and the program would take the login there.
        if host.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(
                "must begin with a host, not a number. For kubectl port-forward PORT:5432, write localhost:PORT",
            );
        }
        Ok(Self { host, port })
    }

    /// Looks the host up, because libpq's `hostaddr` takes no name.
    pub(super) fn resolve(&self) -> Result<SocketAddr, Failure> {
        let failure = |why: String| {
            Failure::new(
                format!("cannot look up {}: {why}", self.host),
                "correct --address, or give it an IP address",
            )
        };
        let found = self.look_up().map_err(failure)?;
        prefer_ipv4(&found).ok_or_else(|| failure("it has no address".to_owned()))
    }

    /// Fails unless the server accepts a TCP connection. A program could wait two minutes to find that out, and would not
    /// suggest a tunnel.
    pub(super) fn probe(&self) -> Result<(), Failure> {
        let deadline = Instant::now() + PROBE_LIMIT;
        let (sender, results) = mpsc::channel();
        // A lookup has no timeout, so it runs in a thread that can be left behind.
        let address = self.clone();
        thread::spawn(move || address.connect_to_each(&sender));

        let mut why = format!("no answer within {} seconds", PROBE_LIMIT.as_secs());
        while let Ok(result) = results.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            match result {
                Ok(()) => return Ok(()),
                Err(error) => why = error,
            }
        }

        Err(Failure::new(
            format!("cannot reach the PostgreSQL server {self} from here: {why}"),
            "if it is reachable only inside the cluster, start the relay in Covenant's manifests/recipes/tunnel.yaml, \
             forward a port to it, and pass --address localhost:PORT (see docs/databases/connect.md#open-a-tunnel). \
             Otherwise ask the platform team whether the server is running",
        ))
    }

    /// Tries all addresses of the host at once, so that a silent one does not hide one that works.
    fn connect_to_each(&self, results: &Sender<Result<(), String>>) {
        match self.look_up() {
            Ok(addresses) => {
                for address in addresses {
                    let results = results.clone();
                    let connect = move || TcpStream::connect(address).map(drop);
                    thread::spawn(move || results.send(connect().map_err(|error| error.to_string())));
                }
            }
            Err(error) => _ = results.send(Err(error)),
        }
    }

    fn look_up(&self) -> Result<Vec<SocketAddr>, String> {
        let found = (self.host.as_str(), self.port).to_socket_addrs();
        found.map(Iterator::collect).map_err(|error| error.to_string())
    }
}

/// `localhost` often leads to `::1` first, but many tunnels listen only on 127.0.0.1.
fn prefer_ipv4(addresses: &[SocketAddr]) -> Option<SocketAddr> {
    addresses.iter().find(|address| address.is_ipv4()).or(addresses.first()).copied()
}

/// Writes `HOST:PORT` as a URL has it.
impl fmt::Display for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') {
            write!(formatter, "[{host}]:{port}")
        } else {
            write!(formatter, "{host}:{port}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_one_host_and_one_port() {
        for text in ["localhost:15432", "1db.example.com:1", "127.0.0.1:65535", "[::1]:5432"] {
            assert_eq!(Address::parse(text).unwrap().to_string(), text);
        }
        for text in
            ["", "5432", "localhost", ":5432", "localhost:", "a:0", "a:65536", "a,b:1", "/tmp:1", "[a]:1"]
        {
            assert!(Address::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn ipv4_is_preferred_but_not_required() {
        let [ipv6, ipv4] = ["[::1]:1", "127.0.0.1:1"].map(|text| text.parse().unwrap());

        assert_eq!(prefer_ipv4(&[ipv6, ipv4]), Some(ipv4));
        assert_eq!(prefer_ipv4(&[ipv6]), Some(ipv6));
    }
}
