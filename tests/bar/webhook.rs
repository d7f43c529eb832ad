//! Starts, measures and signals a real webhook process. Dropping the [`Webhook`] kills the process.

use std::net::SocketAddr;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use harness::environment::Command;
use harness::reviews::Template;

use crate::caller::Endpoint;
use crate::figures;
use crate::rig::Rig;

/// A generous timeout that only guards against hangs. It is not a performance limit.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// Returns the `ENV` variables of the Dockerfile, so that the webhook runs as it would in its image.
fn variables() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("../../Dockerfile").lines().filter_map(|line| line.strip_prefix("ENV ")?.split_once('='))
}

/// A running `covenant-webhook` child process.
pub(crate) struct Webhook {
    child: Child,
    pub(crate) admission: SocketAddr,
    pub(crate) health: SocketAddr,
    pub(crate) log: std::path::PathBuf,
}

/// Returns a localhost address whose port is currently free.
pub(crate) fn free_address() -> SocketAddr {
    ([127, 0, 0, 1], harness::health::free_port()).into()
}

impl Webhook {
    /// Starts the webhook with additional flags, without waiting until it serves.
    pub(crate) fn spawn(rig: &Rig, flags: &[&str]) -> Self {
        Self::spawn_through(rig, &[], flags)
    }

    /// Starts the webhook through a wrapper command such as `sh -c …`, which must `exec` it.
    pub(crate) fn spawn_through(rig: &Rig, through: &[&str], flags: &[&str]) -> Self {
        let (admission, health) = (free_address(), free_address());
        let log = rig.path(&format!("{}.log", admission.port()));
        let mut words = through.iter().copied().chain([env!("CARGO_BIN_EXE_covenant-webhook")]);
        let mut command = Command::new(words.next().unwrap());
        command
            .args(words)
            .arg(format!("--listen={admission}"))
            .arg(format!("--metrics-listen={health}"))
            .arg(format!("--tls-cert-file={}", rig.path("tls.crt").display()))
            .arg(format!("--tls-key-file={}", rig.path("tls.key").display()))
            .arg(format!("--kubeconfig={}", rig.path("kubeconfig").display()))
            .args(flags)
            .envs(variables())
            .stdin(Stdio::null())
            .stdout(std::fs::File::create(&log).unwrap())
            .stderr(std::fs::File::options().append(true).open(&log).unwrap());
        Self { child: command.spawn().unwrap(), admission, health, log }
    }

    /// Starts the webhook and waits until it answers a review. Also returns the startup time.
    pub(crate) fn start(rig: &Rig, flags: &[&str]) -> (Self, Duration) {
        let begun = Instant::now();
        let webhook = Self::spawn(rig, flags);
        webhook.until_answers(rig, begun);
        let took = begun.elapsed();
        (webhook, took)
    }

    pub(crate) fn until_answers(&self, rig: &Rig, begun: Instant) {
        let endpoint = Endpoint::new(rig, self.admission);
        let template = Template::of(&harness::reviews::review(
            "CREATE",
            "SecretContract",
            &harness::reviews::four_kib(),
            &serde_json::Value::Null,
        ));
        while rig.runtime.block_on(endpoint.once(&template)).is_err() {
            assert!(
                begun.elapsed() < PATIENCE,
                "the webhook does not answer; its log ends: {}",
                self.last_line()
            );
            std::thread::sleep(Duration::from_millis(2));
        }
    }

    fn last_line(&self) -> String {
        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        log.lines().last().unwrap_or_default().to_owned()
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The webhook's current resident memory, in bytes.
    pub(crate) fn memory(&self) -> u64 {
        figures::memory(self.pid(), "VmRSS")
    }

    /// The webhook's peak resident memory, in bytes.
    pub(crate) fn peak_memory(&self) -> u64 {
        figures::memory(self.pid(), "VmHWM")
    }

    /// Resets [`Self::peak_memory`] to the current resident memory.
    pub(crate) fn forget_peak(&self) {
        let _ = std::fs::write(format!("/proc/{}/clear_refs", self.pid()), "5");
    }

    pub(crate) fn signal(&self, name: &str) {
        let status = Command::new("kill").args([format!("-{name}"), self.pid().to_string()]).status();
        assert!(status.unwrap().success());
    }

    /// Waits for the webhook to exit. Returns its exit code, or `None` if a signal killed it.
    pub(crate) fn wait(&mut self, timeout: Duration) -> Option<i32> {
        let begun = Instant::now();
        loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                return status.code();
            }
            assert!(begun.elapsed() < timeout, "the webhook did not end within {timeout:?}");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    pub(crate) fn is_running(&mut self) -> bool {
        self.child.try_wait().unwrap().is_none()
    }

    /// Sends a GET request to the webhook's health and metrics port. Returns the status code and the body.
    pub(crate) fn get(&self, path: &str) -> (u16, String) {
        let response = harness::health::ask(self.health.port(), path).expect("the health listener answers");
        (response.code, response.body)
    }

    /// Scrapes the webhook, and sums the series of the metric `name` that have all of `labels`.
    pub(crate) fn metric(&self, name: &str, labels: &[&str]) -> f64 {
        let (_, text) = self.get("/metrics");
        let series = text.lines().filter(|line| !line.starts_with('#'));
        let mine = series.filter(|line| {
            let series = line.rsplit_once(' ').map_or("", |(series, _)| series);
            series.split('{').next() == Some(name) && labels.iter().all(|label| series.contains(label))
        });
        mine.filter_map(|line| line.rsplit_once(' ')?.1.parse::<f64>().ok()).sum()
    }
}

impl Drop for Webhook {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
