//! Revokes while distant clients keep logging in with the leaked password, so that some logins are always under way.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use harness::wait_until;
use harness::world::wire::Wire;
use tokio::runtime::Runtime;
use tokio_postgres::{Client, Config, NoTls};
use tokio_util::sync::CancellationToken;

use super::leak::{Leak, NAME};

pub(super) const CLIENTS: u32 = 8;
const ROUND_TRIP: Duration = Duration::from_millis(250);
const ROUND_TRIPS_OF_LOGIN: u32 = 3;

pub(super) struct Revocation {
    pub(super) time: Duration,
    pub(super) has_survivor: bool,
}

pub(super) fn revocations(leak: &Leak<'_>, count: usize) -> Vec<Revocation> {
    let runtime = Runtime::new().unwrap();
    let wire = Wire::start(leak.server.port);
    wire.delay(ROUND_TRIP);
    (0..count).map(|_| revoke(leak, &wire, &runtime)).collect()
}

fn revoke(leak: &Leak<'_>, wire: &Wire, runtime: &Runtime) -> Revocation {
    let mut config = Config::new();
    config.host("127.0.0.1").port(wire.port).user(NAME).password(leak.password()).dbname(NAME);
    let stop = CancellationToken::new();
    let logins = Arc::new(AtomicUsize::new(0));
    let mut clients = Vec::new();
    for _ in 0..CLIENTS {
        clients.push(runtime.spawn(reconnect(config.clone(), logins.clone(), stop.clone())));
        // Each client is to be at another stage of its login.
        std::thread::sleep(ROUND_TRIP * ROUND_TRIPS_OF_LOGIN / CLIENTS);
    }
    wait_until("a distant client has logged in", || logins.load(Ordering::Relaxed) > 0);

    let time = leak.revoke_and(|| ());

    stop.cancel();
    let sessions: Vec<Client> =
        clients.into_iter().flat_map(|client| runtime.block_on(client).unwrap()).collect();
    let has_survivor =
        sessions.iter().any(|session| runtime.block_on(session.simple_query("SELECT 1")).is_ok());
    Revocation { time, has_survivor }
}

/// Logs in again and again, and keeps every session.
async fn reconnect(config: Config, logins: Arc<AtomicUsize>, stop: CancellationToken) -> Vec<Client> {
    let mut sessions = Vec::new();
    while !stop.is_cancelled() {
        if let Ok((session, connection)) = config.connect(NoTls).await {
            tokio::spawn(connection);
            sessions.push(session);
            logins.fetch_add(1, Ordering::Relaxed);
        }
    }
    sessions
}
