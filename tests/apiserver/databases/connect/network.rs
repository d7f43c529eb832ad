//! Servers that cannot be reached, and tunnels to them. Every address is a port on loopback that the test holds.

use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::time::Duration;
use std::{io, iter, thread};

use serde_json::json;
use socket2::{Domain, Socket, Type};

use super::Team;

/// A port that refuses connections. It is bound, so no other test can get it.
pub struct ClosedPort {
    pub port: u16,
    socket: Socket,
}

impl ClosedPort {
    pub fn new() -> Self {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, 0)).into()).unwrap();
        Self { port: socket.local_addr().unwrap().as_socket().unwrap().port(), socket }
    }

    /// Makes the port ignore new connections, as a firewall does. Returns the connections that fill its backlog.
    fn silence(&self) -> Vec<TcpStream> {
        self.socket.listen(1).unwrap();
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, self.port));
        iter::from_fn(|| TcpStream::connect_timeout(&address, Duration::from_millis(300)).ok()).collect()
    }
}

/// Opens a tunnel that ends with its first connection, as `kubectl port-forward` can. Returns its port.
fn tunnel_to(server: u16) -> u16 {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let port = listener.local_addr().unwrap().port();
    let relay = |mut from: &TcpStream, mut to: &TcpStream| {
        let _ = io::copy(&mut from, &mut to);
        let _ = to.shutdown(Shutdown::Write);
    };

    thread::spawn(move || {
        let (client, _) = listener.accept().unwrap();
        drop(listener);
        let server = TcpStream::connect((Ipv4Addr::LOCALHOST, server)).unwrap();
        thread::scope(|scope| {
            scope.spawn(|| relay(&client, &server));
            relay(&server, &client);
        });
    });
    port
}

pub fn a_tunnel_verifies_the_real_name_and_is_not_probed(team: &Team<'_>) {
    let closed = ClosedPort::new();
    let through_tunnel = |program: &str| {
        let port = tunnel_to(team.world.server.port);
        team.shell(&format!("covenant connect pgt/orders --address localhost:{port} -- {program}"))
    };

    team.with_keys(&json!({"port": closed.port.to_string()}), || {
        for program in ["psql -Atc 'TABLE items'", r#"sh -c 'psql "$DATABASE_URL" -Atc "TABLE items"'"#] {
            let read = through_tunnel(program);
            assert_eq!(read.out, "tea\n", "{}", read.err);
        }
    });

    // The certificate is valid for the tunnel's name and address, but not for this name.
    team.with_keys(&json!({"host": "db.invalid"}), || {
        let refused = through_tunnel("psql -l");
        assert!(refused.err.contains("does not match host name \"db.invalid\""), "{}", refused.err);
    });
}

pub fn an_unreachable_server_suggests_a_tunnel(team: &Team<'_>) {
    let closed = ClosedPort::new();

    team.with_keys(&json!({"host": "127.0.0.1", "port": closed.port.to_string()}), || {
        let message = team.assert_refused("pgt/orders", "--address localhost:PORT");
        assert!(message.contains("manifests/recipes/tunnel.yaml"), "{message}");

        let _backlog = closed.silence();
        team.assert_refused("pgt/orders", "no answer within 5 seconds");
    });
}

pub fn a_pair_of_ports_is_no_address(team: &Team<'_>) {
    let closed = ClosedPort::new();

    team.assert_refused(&format!("pgt/orders --address 0:{}", closed.port), "write localhost:PORT");
}
