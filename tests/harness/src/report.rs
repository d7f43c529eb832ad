//! Prints the end of each controller's log, and the proxy's last requests, when a test fails.
//!
//! A panic hook does that, because the logs are removed while the test unwinds. It prints the logs that the panicking thread
//! has started, and all logs of the clusters that this thread has taken.
//!
//! No Secret's value gets here: the proxy records no bodies or headers, and only Covenant's own messages are kept.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};
use std::{fmt, io};

use covenant::controlplane::KUBE_CONTROLLER_MANAGER;
use covenant::process::clock;
use jiff::Timestamp;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::Cluster;

/// How many lines of each log are printed, for each [`Class`].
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

/// A line displaces only older lines of its own class.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    Message,
    Read,
    Write,
    Fault,
}

struct Line {
    number: u64,
    class: Class,
    text: String,
    time: Timestamp,
    /// How long a request took. `None` until it has ended.
    took: Option<Duration>,
    /// How many equal requests are folded into this line, and when the first of them arrived.
    count: usize,
    since: Timestamp,
}

impl fmt::Display for Line {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:.3} {}", self.time, self.text)?;
        if self.count > 1 {
            write!(formatter, " ({} times since {:.3})", self.count, self.since)?;
        }
        self.took.map_or(Ok(()), |took| write!(formatter, " after {} ms", took.as_millis()))
    }
}

/// The last lines of a log that is kept in memory.
#[derive(Clone, Default)]
pub(crate) struct Tail(Arc<Mutex<Vec<Line>>>);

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

    /// Adds a message with the current time.
    pub(crate) fn push(&self, text: &str) {
        self.add_line(Class::Message, text.to_owned());
    }

    /// Adds a request when it arrives, so that a request that hangs shows as a line without an answer.
    pub(crate) fn begin(&self, class: Class, text: String) -> OpenLine {
        OpenLine { tail: self.clone(), number: self.add_line(class, text), begun: Instant::now() }
    }

    fn add_line(&self, class: Class, text: String) -> u64 {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let time = clock::now();
        let mut lines = lock(&self.0);
        let is_full = lines.iter().filter(|line| line.class == class).count() >= LINES;
        if is_full && let Some(oldest) = lines.iter().position(|line| line.class == class) {
            lines.remove(oldest);
        }
        lines.push(Line { number, class, text, time, took: None, count: 1, since: time });
        number
    }

    /// Sends the controller's messages on the current thread to this log.
    pub(crate) fn capture_thread(&self) {
        static SUBSCRIBER: Once = Once::new();
        SUBSCRIBER.call_once(|| {
            // The messages of libraries can quote a response's body.
            let own =
                ["covenant::controller", "covenant::cluster"].map(|target| (target, LevelFilter::DEBUG));
            let layer =
                tracing_subscriber::fmt::layer().without_time().with_target(false).with_writer(|| Sink);
            let _ =
                tracing_subscriber::registry().with(Targets::new().with_targets(own)).with(layer).try_init();
        });
        SINK.set(Some(self.clone()));
    }
}

/// The line of a request that is under way. It is folded on drop, which also happens if the sender gives up.
pub(crate) struct OpenLine {
    tail: Tail,
    number: u64,
    begun: Instant,
}

impl OpenLine {
    pub(crate) fn append(&self, text: &str) {
        if let Some(line) = lock(&self.tail.0).iter_mut().rfind(|line| line.number == self.number) {
            line.text.push_str(text);
        }
    }
}

impl Drop for OpenLine {
    fn drop(&mut self) {
        let mut lines = lock(&self.tail.0);
        let Some(own) = lines.iter().rposition(|line| line.number == self.number) else { return };
        let equal = lines.iter().position(|line| line.took.is_some() && line.text == lines[own].text);
        lines[own].took = Some(self.begun.elapsed());
        if let Some(equal) = equal {
            lines[own].count += lines[equal].count;
            lines[own].since = lines[equal].since;
            lines.remove(equal);
        }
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
    for log in own_logs() {
        let text = match log.tail {
            Some(tail) => lock(&tail.0).iter().map(Line::to_string).collect::<Vec<_>>().join("\n"),
            None => end_of_file(&log.path),
        };
        if text.is_empty() {
            continue;
        }
        let name = log.path.file_name().unwrap_or_default().display();
        report
            .push(format!("log| --- the end of {name}, in {}\n", thread.name().unwrap_or("a test's thread")));
        report.extend(text.lines().map(|line| format!("log| {line:.600}\n")));
    }
    report.concat()
}

fn end_of_file(path: &Path) -> String {
    let text = String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned();
    // The start and the end of each reconcile would displace the decisions.
    let lines: Vec<_> = text.lines().filter(|line| !line.contains(r#""level":"TRACE""#)).collect();
    lines[lines.len().saturating_sub(LINES)..].join("\n")
}

/// The clusters that the current thread has taken.
pub(crate) fn own_clusters() -> Vec<&'static Cluster> {
    let thread = thread::current().id();
    lock(&CLUSTERS).iter().filter(|(owner, _)| *owner == thread).map(|(_, cluster)| *cluster).collect()
}

fn own_logs() -> Vec<Log> {
    let thread = thread::current().id();
    let clusters = own_clusters();
    let mut logs = lock(&LOGS).clone();
    logs.retain(|log| {
        log.thread == thread || clusters.iter().any(|cluster| log.path.starts_with(cluster.folder()))
    });
    for cluster in clusters {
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
