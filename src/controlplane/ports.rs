//! Allocates ports for local servers.
//!
//! Ephemeral ports are not used: the kernel could give such a port to an outgoing connection before the server binds it, or
//! while the server restarts.

use std::net::{Ipv4Addr, UdpSocket};
use std::ops::Range;

use parking_lot::Mutex;
use tokio::net::TcpSocket;

use super::Error;

/// The range to allocate from. It is below the ephemeral ports of Linux and macOS, and below Kubernetes' NodePorts.
const PORTS: Range<u16> = 20_000..30_000;
/// How many ports a process reserves at once.
const BLOCK: u16 = 50;

/// Returns a free TCP port on 127.0.0.1. Until this process exits, no other call returns the same port, not even in another
/// process.
pub fn free_port() -> Result<u16, Error> {
    static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::new());
    RESERVED.lock().take()
}

struct Reserved {
    /// Sockets that keep other processes from using this process's blocks of ports. A process locks a block by binding a UDP
    /// socket to the block's first port. The TCP port with that number stays free, and the kernel releases the lock on exit.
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
    // Start the search at a block that depends on the PID. A new process then rarely gets the ports of a process that has
    // just exited. This matters because old clients may still be connecting to those ports.
    let mut blocks = blocks.cycle().skip(std::process::id() as usize % count).take(count);
    blocks.find_map(|first| Some((first, UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).ok()?)))
}

/// Whether `port` can be bound.
///
/// The test socket must not listen. If another thread forks now, the child process briefly inherits the socket. An inherited
/// listening socket would keep the real server from binding the port.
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
    fn unbound_ports_are_not_allocated_twice() {
        let mut processes = [Reserved::new(), Reserved::new()];
        let mut given = BTreeSet::new();
        for _ in 0..=BLOCK {
            for process in &mut processes {
                let port = process.take().unwrap();
                assert!(PORTS.contains(&port), "{port}");
                assert!(given.insert(port), "{port}");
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
