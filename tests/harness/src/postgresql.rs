//! Starts PostgreSQL servers of the versions under test, and freezes them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use covenant::controlplane::postgresql::{MAJORS, Options, PostgreSql};
use rustix::process::{Pid, Signal, kill_process};

use crate::Finished as _;

/// The setting that [`fatal_errors`] needs.
pub const LOG_SQLSTATES: &str = "log_line_prefix = '%m [%p] %e '\n";

/// Returns the PostgreSQL major versions to test, from `COVENANT_TEST_POSTGRESQL` (such as `15,16,17`).
///
/// The default is the oldest and the newest supported version.
pub fn majors() -> Vec<u32> {
    requested_majors().unwrap_or_else(|| vec![*MAJORS.start(), *MAJORS.end()])
}

/// Returns the versions in `COVENANT_TEST_POSTGRESQL`, if it is set.
pub fn requested_majors() -> Option<Vec<u32>> {
    let asked = std::env::var("COVENANT_TEST_POSTGRESQL").ok().filter(|asked| !asked.is_empty())?;
    let majors = asked.split(',').map(|major| major.trim().parse().expect("COVENANT_TEST_POSTGRESQL"));
    Some(majors.inspect(|major| assert!(MAJORS.contains(major), "PostgreSQL {major}")).collect())
}

/// Starts a server that requires TLS, and stops when the value is dropped. `settings` is appended to `postgresql.conf`.
pub fn start(major: u32, settings: &str) -> PostgreSql {
    start_with(major, Options { settings: settings.to_owned(), tls: true })
}

/// Like [`start`], but the server offers no TLS, so that a proxy can read its traffic.
pub fn start_without_tls(major: u32, settings: &str) -> PostgreSql {
    start_with(major, Options { settings: settings.to_owned(), tls: false })
}

/// Copies a template, which saves `initdb`. But Covenant tells servers apart by their system identifier, which all copies
/// share. So while a test has one copy of a version, its further servers do run `initdb`.
fn start_with(major: u32, mut options: Options) -> PostgreSql {
    thread_local!(static COPIES: RefCell<BTreeMap<u32, PathBuf>> = const { RefCell::new(BTreeMap::new()) });
    crate::needs::require_all(&majors());
    options.settings.insert_str(0, LOG_SQLSTATES);
    if crate::cluster::is_tuned() {
        // Creating and dropping a database looks at every buffer.
        options.settings.insert_str(0, "shared_buffers = 16MB\n");
    }
    // Dropping a server removes its data folder.
    let has_copy = COPIES.with_borrow(|copies| copies.get(&major).is_some_and(|data| data.exists()));
    if has_copy {
        return PostgreSql::start(major, options).unwrap_or_else(|error| panic!("{error}"));
    }
    let copy = template(major).start_copy(options).unwrap_or_else(|error| panic!("{error}"));
    COPIES.with_borrow_mut(|copies| copies.insert(major, copy.data()));
    copy
}

/// How many logins the server has refused, or sessions it has ended, with `sqlstate`. libpq shows no SQLSTATE for a refused
/// login, and the wording of errors changes between releases.
pub fn fatal_errors(server: &PostgreSql, sqlstate: &str) -> usize {
    server.log().matches(&format!("] {sqlstate} FATAL:")).count()
}

/// Returns a new, stopped server that is kept until this process exits.
fn template(major: u32) -> &'static PostgreSql {
    static TEMPLATES: Mutex<BTreeMap<u32, &PostgreSql>> = Mutex::new(BTreeMap::new());
    let mut templates = TEMPLATES.lock().unwrap_or_else(PoisonError::into_inner);
    templates.entry(major).or_insert_with(|| {
        let server = PostgreSql::start(major, Options::default()).unwrap_or_else(|error| panic!("{error}"));
        // Older versions lack the setting.
        if crate::cluster::is_tuned() && major >= 16 {
            hash_passwords_once(&server);
        }
        server.stop().expect("the template stops");
        Box::leak(Box::new(server))
    })
}

/// Saves 4,095 rounds of hashing in each login of the superuser and the admin role. All other roles keep the default.
fn hash_passwords_once(server: &PostgreSql) {
    let statements = format!(
        "SET scram_iterations = 1; ALTER ROLE postgres PASSWORD '{}'; ALTER ROLE {} PASSWORD '{}'",
        server.superuser_password, server.administrator, server.administrator_password
    );
    server.psql("postgres", &statements).success();
}

/// A guard that keeps a server paused with SIGSTOP until it is dropped. TCP connections still succeed, but get no response.
#[must_use]
pub struct Frozen<'a>(&'a PostgreSql);

impl<'a> Frozen<'a> {
    /// Pauses a running server and all its sessions. Existing sessions are paused only on Linux.
    pub fn new(server: &'a PostgreSql) -> Self {
        let frozen = Self(server);
        kill_process(frozen.pid().expect("the server runs"), Signal::STOP).expect("the server stops");
        frozen.signal_sessions(Signal::STOP);
        frozen
    }

    fn pid(&self) -> Option<Pid> {
        let lock = std::fs::read_to_string(self.0.data().join("postmaster.pid")).ok()?;
        Pid::from_raw(lock.lines().next()?.parse().ok()?)
    }

    /// Sends `signal` to the server's child processes. This cannot hit an unrelated process: the paused server does not reap
    /// its children, so their PIDs cannot be reused.
    fn signal_sessions(&self, signal: Signal) {
        let Some(server) = self.pid().map(Pid::as_raw_pid) else { return };
        let sessions =
            std::fs::read_to_string(format!("/proc/{server}/task/{server}/children")).unwrap_or_default();
        for session in sessions.split_whitespace().filter_map(|pid| Pid::from_raw(pid.parse().ok()?)) {
            let _ = kill_process(session, signal);
        }
    }
}

impl Drop for Frozen<'_> {
    fn drop(&mut self) {
        self.signal_sessions(Signal::CONT);
        if let Some(server) = self.pid() {
            let _ = kill_process(server, Signal::CONT);
        }
    }
}

/// Keeps processes of the server paused until it is dropped.
#[must_use]
pub struct Paused(Vec<Pid>);

impl Paused {
    pub fn new(processes: &[String]) -> Self {
        let paused = Self(processes.iter().map(|pid| Pid::from_raw(pid.parse().unwrap()).unwrap()).collect());
        for pid in &paused.0 {
            kill_process(*pid, Signal::STOP).unwrap();
        }
        paused
    }
}

impl Drop for Paused {
    fn drop(&mut self) {
        for pid in &self.0 {
            let _ = kill_process(*pid, Signal::CONT);
        }
    }
}
