//! The log of a process, how much it says, and what a panic may say.
//!
//! Only our own words are logged at the chosen level. Client libraries are kept quiet: their messages repeat what we
//! report ourselves, and some of them would print the bodies that they could not read.

use std::fmt;
use std::io::Write as _;
use std::sync::OnceLock;

use parking_lot::Mutex;
use tracing::{Event, Subscriber};
use tracing_appender::non_blocking::{NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::fmt::format::{JsonFields, Writer, format};
use tracing_subscriber::fmt::{FmtContext, FormatEvent};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::registry::LookupSpan;
use tracing_subscriber::reload::{self, Handle};
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{Layer as _, Registry};

/// How much is logged: everything down to this level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum LogLevel {
    /// What went wrong and needs a person.
    Error,
    /// What went wrong and is tried again.
    Warn,
    /// What happened.
    Info,
    /// Why it happened.
    Debug,
    /// Every step.
    Trace,
}

/// How a log line looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum LogFormat {
    /// One JSON object a line.
    Json,
    /// One line for a person.
    Text,
}

impl From<LogLevel> for LevelFilter {
    fn from(level: LogLevel) -> Self {
        match level {
            LogLevel::Error => Self::ERROR,
            LogLevel::Warn => Self::WARN,
            LogLevel::Info => Self::INFO,
            LogLevel::Debug => Self::DEBUG,
            LogLevel::Trace => Self::TRACE,
        }
    }
}

/// How many lines may wait for whoever reads standard output. Further ones are lost: a log that is not read must not stop the
/// process.
const WAITING: usize = 1024;

/// What writes the log, until the process ends.
static WRITER: Mutex<Option<WorkerGuard>> = Mutex::new(None);

/// The filter of the running log, so that its level can be changed.
static FILTER: OnceLock<Handle<Targets, Registry>> = OnceLock::new();

fn filter(level: LogLevel) -> Targets {
    let ours = LevelFilter::from(level);
    Targets::new()
        .with_default(ours.min(LevelFilter::WARN))
        .with_target("covenant", ours)
        .with_target("kube", LevelFilter::OFF)
}

/// Changes how much is logged from now on; false where no log was started.
pub fn set_level(level: LogLevel) -> bool {
    FILTER.get().is_some_and(|handle| handle.reload(filter(level)).is_ok())
}

/// Starts the log on standard output. Only the first call of a process counts.
pub fn start(level: LogLevel, format: LogFormat) {
    let (filter, handle) = reload::Layer::new(filter(level));
    let (output, writer) =
        NonBlockingBuilder::default().buffered_lines_limit(WAITING).finish(std::io::stdout());
    let layer = tracing_subscriber::fmt::layer().with_ansi(false).with_writer(output);
    let layer = match format {
        LogFormat::Json => layer.json().event_format(JsonLine).boxed(),
        LogFormat::Text => layer.boxed(),
    };
    // A second subscriber (tests in one process) leaves the first in place.
    if tracing_subscriber::registry().with(filter).with(layer).try_init().is_ok() {
        let _ = FILTER.set(handle);
        *WRITER.lock() = Some(writer);
    }
}

/// The library's JSON line with the field `time`, which log pipelines parse. The library can only call it `timestamp`.
struct JsonLine;

impl<S: Subscriber + for<'a> LookupSpan<'a>> FormatEvent<S, JsonFields> for JsonLine {
    fn format_event(
        &self,
        context: &FmtContext<'_, S, JsonFields>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::with_capacity(512);
        format().json().flatten_event(true).without_time().format_event(
            context,
            Writer::new(&mut line),
            event,
        )?;
        write!(writer, "{{\"time\":\"{}\",{}", super::clock::now(), line.trim_start_matches('{'))
    }
}

/// Ends the log when it is dropped, also by a panic: waits, for about a second at most, until all of it is written.
#[derive(Debug)]
pub struct End;

impl Drop for End {
    fn drop(&mut self) {
        drop(WRITER.lock().take());
    }
}

/// Makes a panic say where it happened and nothing else: its own text could hold what the code was working on.
pub fn install_panic_hook() {
    std::panic::set_hook(Box::new(|panic| {
        let place = panic.location().map_or_else(
            || "an unknown place".to_owned(),
            |place| format!("{}:{}", place.file(), place.line()),
        );
        if tracing::dispatcher::has_been_set() {
            tracing::error!("panic at {place}; please report it");
        } else {
            let _ = writeln!(std::io::stderr(), "panic at {place}; please report it");
        }
    }));
}
