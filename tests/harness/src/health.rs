//! Helpers to query the health and metrics endpoints of a local webhook or controller process.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

/// Returns a free port that no other test will be given.
pub fn free_port() -> u16 {
    covenant::controlplane::free_port().expect("a port")
}

/// The status code and the body of an HTTP response.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Response {
    pub code: u16,
    pub body: String,
}

/// Sends an HTTP GET to a local port. Returns `None` if nothing is listening.
pub fn ask(port: u16, path: &str) -> Option<Response> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.set_read_timeout(Some(crate::PATIENCE)).ok()?;
    // With HTTP/1.0, the body does not come in chunks.
    write!(stream, "GET {path} HTTP/1.0\r\nHost: localhost\r\nConnection: close\r\n\r\n").ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let code = answer.split(' ').nth(1)?.parse().ok()?;
    let (_, body) = answer.split_once("\r\n\r\n")?;
    Some(Response { code, body: body.to_owned() })
}

/// Scrapes `/metrics`, and returns the value of the series `line`, or 0 if the series does not exist.
#[track_caller]
pub fn metric(port: u16, line: &str) -> f64 {
    let text = ask(port, "/metrics").expect("the health listener answers").body;
    let value = text.lines().find_map(|found| found.strip_prefix(line)?.trim().parse().ok());
    value.unwrap_or_default()
}

/// Whether the process on `port` answers, and its metrics have exactly this line.
pub fn has_metric_line(port: u16, wanted: &str) -> bool {
    ask(port, "/metrics").is_some_and(|metrics| metrics.body.lines().any(|line| line == wanted))
}
