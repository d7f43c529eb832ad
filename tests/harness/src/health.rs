//! Helpers to query the health and metrics endpoints of a local webhook or controller process.

use http::Request;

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
    send(Request::get(format!("http://127.0.0.1:{port}{path}")).body("").unwrap())
}

/// Sends a request over plain HTTP, and never through a proxy. Returns `None` if there is no answer.
pub fn send(request: Request<&str>) -> Option<Response> {
    let config = ureq::Agent::config_builder().proxy(None).http_status_as_error(false);
    let mut response = config.timeout_global(Some(crate::PATIENCE)).build().new_agent().run(request).ok()?;
    Some(Response { code: response.status().as_u16(), body: response.body_mut().read_to_string().ok()? })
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
