//! A session on a server. Every statement has a timeout, and an abandoned statement is cancelled on the server.

use std::future::poll_fn;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::{Mutex, OnceCell};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_postgres::config::SslNegotiation;
use tokio_postgres::error::Severity;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{AsyncMessage, CancelToken, Client, Config, Connection, Transaction};

use super::stream::{Connected, Stream};
use super::{Login, PgError, PgErrorKind, statements};
use crate::controller::database::server::{Endpoint, redact};

/// The timeout for connecting and logging in. It is short enough to report a wrong address within ten seconds.
const LOGIN: Duration = Duration::from_secs(7);
/// The timeout for most statements.
pub(crate) const SHORT: Duration = Duration::from_secs(10);
/// The timeout for a change of logins, and for the end of sessions. A connection that is lost in silence holds a revocation up
/// this long. The server ends an idle transaction after 30 s, so the next attempt does not find the roles locked.
pub(super) const ACCESS_CHANGE: Duration = Duration::from_secs(35);
/// The timeout for statements that copy or delete files.
pub(super) const LONG: Duration = Duration::from_mins(2);

/// An authenticated connection to a PostgreSQL server. Dropping it closes the connection.
///
/// Callers may share a session: their statements run one after another.
pub struct Session {
    /// The mutex is held for a whole transaction, so that callers' statements do not interleave.
    pub(super) client: Mutex<Client>,
    /// The server's system identifier, cached on first use.
    pub(super) server: OnceCell<String>,
    /// The expiry of the CA that verified the server's certificate, in Unix seconds.
    pub(super) ca_expiry: Option<i64>,
    endpoint: Endpoint,
    /// The connected address. Cancel requests go here, because the host name may later resolve to a different server.
    peer: SocketAddr,
    cancel: CancelToken,
    connection: JoinHandle<()>,
    /// Whether a statement timed out or its caller stopped waiting.
    is_abandoned: AtomicBool,
    /// How many warnings the server has sent.
    warnings: Arc<AtomicUsize>,
}

/// A login that has failed.
pub(crate) struct LoginFailure {
    pub(crate) error: PgError,
    /// The address that has accepted the connection, if any.
    pub(crate) peer: Option<SocketAddr>,
}

impl From<LoginFailure> for PgError {
    fn from(failure: LoginFailure) -> Self {
        failure.error
    }
}

impl Session {
    /// Connects and logs in.
    pub async fn open(endpoint: &Endpoint, login: &Login<'_>) -> Result<Self, PgError> {
        Ok(Self::log_in(endpoint, login).await?)
    }

    /// Like [`Self::open`], but a failure also says which address has answered.
    pub(crate) async fn log_in(endpoint: &Endpoint, login: &Login<'_>) -> Result<Self, LoginFailure> {
        let mut peer = None;
        let work = async {
            let stream = Stream::connect(endpoint).await?;
            peer = Some(stream.peer);
            Self::authenticate(stream, endpoint, login).await
        };
        let opened = timeout(LOGIN, work).await.unwrap_or_else(|_| Err(no_answer(LOGIN)));
        opened.map_err(|error| {
            let error = PgError { message: redact(&error.message, login.password), ..error };
            LoginFailure { error: error.while_logging_in(endpoint), peer }
        })
    }

    /// Logs in over the connected `stream`, and spawns the task that handles the connection's messages.
    async fn authenticate(stream: Stream, endpoint: &Endpoint, login: &Login<'_>) -> Result<Self, PgError> {
        let mut config = Config::new();
        config
            .user(login.user)
            .password(login.password)
            .dbname(login.database)
            .application_name("covenant")
            .options(statements::SESSION_OPTIONS)
            // These two settings do not decide whether TLS is used: `Stream` does. They only make tokio-postgres skip its
            // own TLS negotiation, and take the SCRAM channel binding from `Stream`.
            .ssl_mode(tokio_postgres::config::SslMode::Require)
            .ssl_negotiation(SslNegotiation::Direct);

        let peer = stream.peer;
        let ca_expiry = stream.ca_expiry;
        let asked = stream.has_asked_for_password.clone();
        let accepted = stream.has_accepted_password.clone();
        let (client, connection) = config.connect_raw(stream, Connected).await.map_err(|error| {
            PgError::of_login(error, asked.load(Ordering::Relaxed), accepted.load(Ordering::Relaxed))
        })?;

        let has_transaction_timeout =
            connection.parameter("server_version").and_then(major_version) >= Some(17);
        let cancel = client.cancel_token();
        let warnings = Arc::<AtomicUsize>::default();
        let connection = tokio::spawn(drive(connection, warnings.clone()));
        let session = Self {
            client: Mutex::new(client),
            server: OnceCell::new(),
            ca_expiry,
            endpoint: endpoint.clone(),
            peer,
            cancel,
            connection,
            is_abandoned: AtomicBool::new(false),
            warnings,
        };

        if has_transaction_timeout {
            session.client.lock().await.batch_execute(statements::NO_TRANSACTION_TIMEOUT).await?;
        }
        Ok(session)
    }

    /// Ends the server's processes for the `failed` login, and for earlier ones that have timed out. A process that hangs in a
    /// login trigger does not notice that its client is gone, and has not sent the key for a cancel request yet.
    pub(crate) async fn end_abandoned_logins(&self, failed: &Login<'_>) -> Result<(), PgError> {
        let client = self.client.lock().await;
        let seconds = LOGIN.as_secs_f64();
        let parameters: [(&(dyn ToSql + Sync), Type); 3] =
            [(&failed.user, Type::TEXT), (&failed.database, Type::TEXT), (&seconds, Type::FLOAT8)];
        let work = async {
            client.query_typed(statements::END_ABANDONED_LOGINS, &parameters).await?;
            Ok(())
        };
        self.within(SHORT, "cannot end the login attempts that timed out", work).await
    }

    /// Whether the connected role has all the sessions that its own connection limit allows.
    pub(crate) async fn is_role_at_limit(&self) -> Result<bool, PgError> {
        let roles =
            self.query_strings("cannot read the connection limit", statements::ROLE_IF_AT_LIMIT, &[]).await?;
        Ok(!roles.is_empty())
    }

    pub(crate) const fn peer(&self) -> SocketAddr {
        self.peer
    }

    /// Whether the connection has ended. All calls on a closed session fail.
    pub fn is_closed(&self) -> bool {
        self.is_abandoned.load(Ordering::Relaxed) || self.connection.is_finished()
    }

    /// Closes the connection, and waits until the server has closed its side.
    pub async fn close(self) {
        let Self { client, connection, .. } = self;
        drop(client);
        let _ = timeout(SHORT, connection).await;
    }

    /// Runs `work` with the timeout `limit`. If it times out or the returned future is dropped, cancels the statement and
    /// closes the session, because the session's state is then unknown.
    pub(super) async fn within<T>(
        &self,
        limit: Duration,
        action: &str,
        work: impl Future<Output = Result<T, PgError>>,
    ) -> Result<T, PgError> {
        // Dropping this guard without `finish` cancels the statement and closes the session.
        let in_flight = self.in_flight();
        let result = match timeout(limit, work).await {
            Ok(result) => {
                in_flight.finish();
                result
            }
            Err(_) => Err(no_answer(limit)),
        };
        result.map_err(|error| error.while_trying(action))
    }

    /// Runs the statements in `sql` as one transaction, and discards any rows.
    pub(crate) async fn run(&self, limit: Duration, action: &str, sql: &str) -> Result<(), PgError> {
        let client = self.client.lock().await;
        self.within(limit, action, async { Ok(client.batch_execute(sql).await?) }).await
    }

    /// Returns a guard to hold while a statement runs. If it is dropped unfinished, it cancels the statement and closes the
    /// session.
    pub(super) const fn in_flight(&self) -> InFlight<'_> {
        InFlight { session: self, is_done: false }
    }

    /// How many warnings the server has sent. A warning is counted before the answer to its statement arrives.
    pub(super) fn warnings(&self) -> usize {
        self.warnings.load(Ordering::Relaxed)
    }

    /// Asks the server, in the background, to cancel the running statement. The request may get lost, or arrive late.
    pub(super) fn send_cancel(&self) {
        // A destructor calls this too, and may run outside a Tokio runtime.
        let Ok(runtime) = Handle::try_current() else { return };
        let endpoint = self.endpoint.clone();
        let cancel = self.cancel.clone();
        let peer = self.peer;
        runtime.spawn(timeout(SHORT, async move {
            if let Ok(stream) = Stream::connect_to(&endpoint, peer).await {
                drop(cancel.cancel_query_raw(stream, Connected).await);
            }
        }));
    }
}

/// Carries a connection's messages until its client is dropped, and counts the server's warnings. An error can be ignored,
/// because the client's calls fail too.
async fn drive(mut connection: Connection<Stream, Stream>, warnings: Arc<AtomicUsize>) {
    while let Some(Ok(message)) = poll_fn(|context| connection.poll_message(context)).await {
        if let AsyncMessage::Notice(notice) = message
            && notice.parsed_severity() == Some(Severity::Warning)
        {
            warnings.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// The first number of a version such as `18.6 (Debian)` or `19beta1`.
fn major_version(version: &str) -> Option<u32> {
    version.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

fn no_answer(limit: Duration) -> PgError {
    PgError::new(PgErrorKind::TimedOut, &format!("no answer within {} seconds", limit.as_secs()))
}

/// A guard that cancels the running statement and closes the session, unless it is finished.
pub(super) struct InFlight<'a> {
    session: &'a Session,
    is_done: bool,
}

impl InFlight<'_> {
    /// The statement has its answer, and the session can be used again.
    pub(super) fn finish(mut self) {
        self.is_done = true;
    }
}

impl Drop for InFlight<'_> {
    /// Closes the session if its statement was abandoned before it finished, because the session's state is then unknown.
    fn drop(&mut self) {
        if self.is_done {
            return;
        }
        self.session.is_abandoned.store(true, Ordering::Relaxed);
        self.session.connection.abort();
        // Also send a cancel request: the server keeps running a statement after its client has disconnected.
        self.session.send_cancel();
    }
}

/// Commits `transaction` if `is_wanted`, and rolls it back otherwise. Returns whether it committed.
pub(super) async fn commit_if(transaction: Transaction<'_>, is_wanted: bool) -> Result<bool, PgError> {
    if is_wanted {
        transaction.commit().await?;
    } else {
        transaction.rollback().await?;
    }
    Ok(is_wanted)
}
