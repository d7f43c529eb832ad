//! Allocates ports for local servers.
//!
//! An ephemeral port would not do: the system may give it to any connection before the server has bound it, or while the
//! server restarts.

use std::net::{Ipv4Addr, UdpSocket};
use std::ops::Range;

use parking_lot::Mutex;
use tokio::net::TcpSocket;

use super::Error;

/// Below the ephemeral ports of Linux and macOS, and below the node ports of Kubernetes.
const PORTS: Range<u16> = 20_000..30_000;
/// How many ports a process reserves at once.
const BLOCK: u16 = 50;

/// A free TCP port on 127.0.0.1. While this process lives, no other call returns it, here or in another process.
pub fn free_port() -> Result<u16, Error> {
    static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::new());
    RESERVED.lock().take()
}

struct Reserved {
    /// A process reserves a block by binding its first port for UDP. That lock ends with the process and
    /// leaves TCP free.
    locks: Vec<UdpSocket>,
    unused: Range<u16>,
}

impl Reserved {
    const fn new() -> Self {
        Self { locks: Vec::new(), unused: 0..0 }
    }

    fn take(&mut self) -> Result<u16, Error> {
        loop {
            if let Some(port) = self.unused.find(|port| is_free(*port)) {
                return Ok(port);
            }
            let (first, lock) =
                lock_block().ok_or_else(|| Error::Failed("no free port on 127.0.0.1".to_owned()))?;
            self.locks.push(lock);
            self.unused = first..first + BLOCK;
        }
    }
}

fn lock_block() -> Option<(u16, UdpSocket)> {
    let blocks = PORTS.step_by(BLOCK.into());
    let count = blocks.len();
    // Start at a block chosen by PID, because clients of a process that just exited may still connect to its
    // ports.
    let mut blocks = blocks.cycle().skip(std::process::id() as usize % count).take(count);
    blocks.find_map(|first| Some((first, UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).ok()?)))
}

/// Binds without listening. A child forked by another thread briefly inherits the socket, and a listening one
/// would block the server's bind.
fn is_free(port: u16) -> bool {
    let bound = TcpSocket::new_v4().and_then(|socket| {
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, port).into())
    });
    bound.is_ok()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn no_port_is_given_twice_though_none_is_bound() {
        let mut processes = [Reserved::new(), Reserved::new()];
        let mut given = BTreeSet::new();
        for _ in 0..=BLOCK {
            for process in &mut processes {
                let port = process.take().unwrap();
                assert!(PORTS.contains(&port) && given.insert(port), "{port}");
            }
        }
    }

    #[test]
    fn a_port_with_a_listener_is_skipped() {
        let mut reserved = Reserved::new();
        let port = reserved.take().unwrap();
        let _listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
        reserved.unused.start = port;
        assert_ne!(reserved.take().unwrap(), port);
    }
}
