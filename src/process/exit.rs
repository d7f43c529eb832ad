//! Process startup and exit: a one-line error message and an exit code.

use std::fmt::Display;
use std::io::Write as _;
use std::process::ExitCode;

use super::telemetry;

/// The maximum number of worker threads. More would only cost memory.
const CORES: usize = 8;
/// The maximum number of blocking threads. It exceeds the default review concurrency, so that file access and
/// DNS still work if reviews hang.
const BLOCKING: usize = 32;

/// Why a process fails to start, or stops. An error is one line that names the problem and the remedy.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// An invalid flag, file, port or kubeconfig: exit code 2, and the process never started.
    #[error("{0}")]
    Configuration(String),
    /// The process ran and stopped by itself: exit code 1, so that its supervisor starts it again.
    #[error("{0}")]
    Stopped(String),
    /// Requested output to print, such as `--help`: exit code 0.
    #[error("{0}")]
    Printed(String),
}

impl StartError {
    /// A configuration error: `what` is wrong, `remedy` is what to do about it.
    pub fn configuration(what: impl Display, remedy: impl Display) -> Self {
        Self::Configuration(one_line(&format!("{what}; {remedy}")))
    }

    /// The process's exit code.
    pub const fn code(&self) -> u8 {
        match self {
            Self::Configuration(_) => 2,
            Self::Stopped(_) => 1,
            Self::Printed(_) => 0,
        }
    }
}

/// Runs a process called `name`: installs the panic hook and the TLS provider, then runs `body` on an async runtime,
/// and turns its error into one line on standard error and an exit code.
pub fn run<Body>(name: &str, body: impl FnOnce() -> Body) -> ExitCode
where
    Body: Future<Output = Result<(), StartError>>,
{
    telemetry::install_panic_hook();
    let log = telemetry::End;
    // Install the provider before any TLS configuration is built. The call fails harmlessly if one is
    // installed.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    // At least two workers, so that a hung review does not block the others.
    let workers = std::thread::available_parallelism().map_or(1, usize::from).clamp(2, CORES);
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = match runtime.worker_threads(workers).max_blocking_threads(BLOCKING).enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return report(name, &StartError::Stopped(format!("no threads to run on: {error}"))),
    };
    let result = runtime.block_on(body());
    // A blocking evaluation that is still running must not delay the exit.
    runtime.shutdown_background();
    drop(log);
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => report(name, &error),
    }
}

fn report(name: &str, error: &StartError) -> ExitCode {
    let _ = match error {
        StartError::Printed(text) => writeln!(std::io::stdout(), "{}", text.trim_end()),
        _ => writeln!(std::io::stderr(), "{name}: {error}"),
    };
    ExitCode::from(error.code())
}

/// Joins the lines of `text` with spaces.
pub fn one_line(text: &str) -> String {
    text.split(['\n', '\r']).map(str::trim).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_one_line() {
        let error =
            StartError::configuration("cannot read \"a\":\n  no such file", "give --kubeconfig a file");
        assert_eq!(error.to_string(), "cannot read \"a\": no such file; give --kubeconfig a file");
        assert_eq!(error.code(), 2);
    }
}
