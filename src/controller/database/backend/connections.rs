//! The connections to one server: never more than two, whoever they are for.

use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{Semaphore, SemaphorePermit};

use super::access::Access;
use crate::controller::database::postgres::{Login, PgError, PgErrorKind, Session};

/// The most connections to a server at once.
const MOST: usize = 2;

/// The turns on one server. Who has none waits, in order.
pub(super) struct Connections {
    turns: Semaphore,
    /// The administrator's sessions that nobody uses just now.
    idle: Mutex<Vec<Held>>,
}

struct Held {
    session: Session,
    access: Arc<Access>,
}

/// The right to one connection.
pub(super) struct Turn<'a> {
    connections: &'a Connections,
    pub(super) access: Arc<Access>,
    administrator: Option<Held>,
    other: Option<Session>,
    // Last, for what is dropped last ends the turn.
    _permit: SemaphorePermit<'a>,
}

impl Default for Connections {
    fn default() -> Self {
        Self { turns: Semaphore::new(MOST), idle: Mutex::default() }
    }
}

impl Connections {
    /// Waits for a turn. Only then is `access` asked how the server is reached, for the wait may be long.
    pub(super) async fn turn<E: From<PgError>>(
        &self,
        access: impl FnOnce() -> Result<Arc<Access>, E>,
    ) -> Result<Turn<'_>, E> {
        let ended = |_| PgError { kind: PgErrorKind::Closed, message: "the controller ends".to_owned() };
        let permit = self.turns.acquire().await.map_err(ended)?;
        let access = access()?;
        let administrator = self.idle.lock().unwrap_or_else(PoisonError::into_inner).pop();
        Ok(Turn { connections: self, access, administrator, other: None, _permit: permit })
    }
}

impl Turn<'_> {
    /// The administrator's session, opened where there is none that can be used.
    pub(super) async fn administrator(&mut self) -> Result<&Session, PgError> {
        let held = match self.administrator.take() {
            Some(held) if !held.session.is_closed() && held.access == self.access => held,
            outdated => {
                self.administrator = outdated;
                self.close().await;
                let access = self.access.clone();
                let session =
                    Session::open(&access.endpoint, &access.administrator(&access.database)).await?;
                Held { session, access }
            }
        };
        Ok(&self.administrator.insert(held).session)
    }

    /// The administrator's session that the last look went through. A new one might lead to another server.
    pub(super) fn session(&self) -> Option<&Session> {
        self.administrator.as_ref().map(|held| &held.session)
    }

    /// Ends what is open, so that the next session is a new one.
    pub(super) async fn close(&mut self) {
        let held = self.administrator.take().map(|held| held.session);
        for session in [held, self.other.take()].into_iter().flatten() {
            session.close().await;
        }
    }

    /// Another session in place of the administrator's.
    pub(super) async fn log_in(&mut self, login: &Login<'_>) -> Result<&Session, PgError> {
        self.close().await;
        Ok(self.other.insert(Session::open(&self.access.endpoint, login).await?))
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        if let Some(held) = self.administrator.take().filter(|held| !held.session.is_closed()) {
            self.connections.idle.lock().unwrap_or_else(PoisonError::into_inner).push(held);
        }
    }
}
