//! Prints the end of each controller's log, and the proxy's last requests, when a test fails.
//!
//! A panic hook does that, because the logs are removed while the test unwinds. It prints the logs that the panicking thread
//! has started, and all logs of the clusters that this thread has taken.
//!
//! No Secret's value gets here: the proxy records no bodies or headers, and only Covenant's own messages are kept.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::thread::{self, ThreadId};

use covenant::controlplane::KUBE_CONTROLLER_MANAGER;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::Cluster;

/// How many lines of each log are printed.
const LINES: usize = 50;

static LOGS: Mutex<Vec<Log>> = Mutex::new(Vec::new());
static CLUSTERS: Mutex<Vec<(ThreadId, &'static Cluster)>> = Mutex::new(Vec::new());

thread_local! {
    /// Where the messages of this thread go, if it runs a controller.
    static SINK: RefCell<Option<Tail>> = const { RefCell::new(None) };
}

#[derive(Clone)]
struct Log {
    thread: ThreadId,
    /// The log's name, in the folder of its cluster.
    path: PathBuf,
    /// `None` if the lines are in the file at `path`.
    tail: Option<Tail>,
}

/// The last lines of a log that is kept in memory, each with its number.
#[derive(Clone, Default)]
pub(crate) struct Tail(Arc<Mutex<VecDeque<(u64, String)>>>);

impl Tail {
    /// The log named `path`. A controller that is restarted continues its log.
    pub(crate) fn named(path: &Path) -> Self {
        let known = lock(&LOGS).iter().find(|log| log.path == path).and_then(|log| log.tail.clone());
        known.unwrap_or_else(|| {
            let tail = Self::default();
            add(path, Some(tail.clone()));
            tail
        })
    }

    /// Adds a line with the current time, and returns its number.
    pub(crate) fn push(&self, line: &str) -> u64 {
        let mut lines = lock(&self.0);
        let number = lines.back().map_or(0, |(last, _)| last + 1);
        if lines.len() == LINES {
            lines.pop_front();
        }
        lines.push_back((number, format!("{:.3} {line}", covenant::process::clock::now())));
        number
    }

    /// Adds `text` to a line, if that is still kept.
    pub(crate) fn append(&self, number: u64, text: &str) {
        if let Some((_, line)) = lock(&self.0).iter_mut().find(|(kept, _)| *kept == number) {
            line.push_str(text);
        }
    }

    /// Sends the controller's messages on the current thread to this log.
    pub(crate) fn capture_thread(&self) {
        static SUBSCRIBER: Once = Once::new();
        SUBSCRIBER.call_once(|| {
            // The messages of libraries can quote a response's body.
            let own =
                ["covenant::controller", "covenant::cluster"].map(|target| (target, LevelFilter::TRACE));
            let layer =
                tracing_subscriber::fmt::layer().without_time().with_target(false).with_writer(|| Sink);
            let _ =
                tracing_subscriber::registry().with(Targets::new().with_targets(own)).with(layer).try_init();
        });
        SINK.set(Some(self.clone()));
    }
}

struct Sink;

impl io::Write for Sink {
    fn write(&mut self, message: &[u8]) -> io::Result<usize> {
        if let Ok(Some(tail)) = SINK.try_with(|sink| sink.borrow().clone()) {
            tail.push(String::from_utf8_lossy(message).trim_end());
        }
        Ok(message.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Adds the log of one of Covenant's processes.
pub fn add_file(path: &Path) {
    add(path, None);
}

fn add(path: &Path, tail: Option<Tail>) {
    install_hook();
    lock(&LOGS).push(Log { thread: thread::current().id(), path: path.to_owned(), tail });
}

/// Records that the current thread has taken `cluster`.
pub(crate) fn add_cluster(cluster: &'static Cluster) {
    install_hook();
    lock(&CLUSTERS).push((thread::current().id(), cluster));
}

/// Forgets the logs of `cluster`, so that the next test does not print them.
pub(crate) fn remove_cluster(cluster: &Cluster) {
    lock(&CLUSTERS).retain(|(_, taken)| taken.folder() != cluster.folder());
    lock(&LOGS).retain(|log| !log.path.starts_with(cluster.folder()));
}

#[expect(clippy::print_stderr, reason = "the test runner shows it with the failure")]
fn install_hook() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            previous(panic);
            eprint!("{}", text());
        }));
    });
}

/// What a panic of the current thread would print. `.ci/steps.sh` finds the lines by their prefix.
pub fn text() -> String {
    let thread = thread::current();
    let mut report = Vec::new();
    for log in logs_of(thread.id()) {
        let text = match log.tail {
            Some(tail) => lock(&tail.0).iter().map(|(_, line)| line.as_str()).collect::<Vec<_>>().join("\n"),
            None => String::from_utf8_lossy(&std::fs::read(&log.path).unwrap_or_default()).into_owned(),
        };
        let lines: Vec<_> = text.lines().collect();
        if lines.is_empty() {
            continue;
        }
        let name = log.path.file_name().unwrap_or_default().display();
        report
            .push(format!("log| --- the end of {name}, in {}\n", thread.name().unwrap_or("a test's thread")));
        report.extend(
            lines.iter().skip(lines.len().saturating_sub(LINES)).map(|line| format!("log| {line:.600}\n")),
        );
    }
    report.concat()
}

fn logs_of(thread: ThreadId) -> Vec<Log> {
    let mut clusters = lock(&CLUSTERS).clone();
    clusters.retain(|(owner, _)| *owner == thread);
    let mut logs = lock(&LOGS).clone();
    logs.retain(|log| {
        log.thread == thread || clusters.iter().any(|(_, cluster)| log.path.starts_with(cluster.folder()))
    });
    for (_, cluster) in clusters {
        for name in cluster.processes().names() {
            // Other programs, such as Vault, may log a credential.
            if name != KUBE_CONTROLLER_MANAGER && (name.contains("controller") || name.contains("webhook")) {
                logs.push(Log { thread, path: cluster.processes().log_file(&name), tail: None });
            }
        }
    }
    logs.sort_by(|one, other| one.path.cmp(&other.path));
    logs.dedup_by(|one, other| one.path == other.path);
    logs
}

/// Ignores poisoning, because a panic inside the hook would abort all tests.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
