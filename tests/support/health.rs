//! The health listener of a process on this machine, and a port for one.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

/// A port that no other test gets.
pub fn free_port() -> u16 {
    covenant::controlplane::free_port().expect("a port")
}

/// Sends a GET to the listener. Returns the status and body, or `None` if nothing listens.
pub fn ask(port: u16, path: &str) -> Option<(u16, String)> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(10))).ok()?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let code = answer.split(' ').nth(1)?.parse().ok()?;
    Some((code, answer.split_once("\r\n\r\n")?.1.to_owned()))
}

/// The value of one line of the metrics; 0 when there is no such line.
#[track_caller]
pub fn metric(port: u16, line: &str) -> f64 {
    let (_, text) = ask(port, "/metrics").expect("the health listener answers");
    let value = text.lines().find_map(|found| found.strip_prefix(line)?.trim().parse().ok());
    value.unwrap_or_default()
}
