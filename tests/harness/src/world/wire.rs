//! A plaintext TCP proxy for PostgreSQL that injects a fault or a delay when the client sends a chosen statement.

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicU16, AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The failure to inject when a statement matches.
#[derive(Clone)]
pub enum Fault {
    /// Runs the callback, which kills the controllers, before the server sees the statement.
    KillBefore(Arc<dyn Fn() + Send + Sync>),
    /// The server runs the statement, then the callback runs, and the response is dropped.
    KillAfter(Arc<dyn Fn() + Send + Sync>),
    /// The server runs the statement, and the connection breaks before the response.
    LoseReply,
}

/// The next fault or delay to inject.
struct Planned {
    /// The substring that a statement must contain to match.
    text: String,
    /// How many matching statements to skip first.
    skipped: usize,
    disturbance: Disturbance,
}

enum Disturbance {
    Fault(Fault),
    /// Holds the statement back until this channel receives a message.
    Hold(Receiver<()>),
    /// Relays nothing more in either direction, and keeps both sides open until this channel receives a message.
    Silence(Receiver<()>),
}

type Plan = Arc<Mutex<Option<Planned>>>;

/// How many more changes may arrive until the server stalls. Zero means that it stalls now, and `None` that it will not.
type Stall = Mutex<Option<u32>>;

/// A statement that contains one of these counts as a change on the server.
const CHANGES: [&str; 5] = ["CREATE ", "ALTER ", "DROP ", "COMMIT", "pg_terminate_backend"];

/// How a cancel request begins: its length, and a special code in place of the protocol version.
const CANCEL_REQUEST: [u8; 8] = [0, 0, 0, 16, 0x04, 0xd2, 0x16, 0x2e];

/// A proxy in front of a PostgreSQL server. Its threads run until the test process exits.
pub struct Wire {
    pub port: u16,
    /// The port of the server that gets the next connection.
    server: Arc<AtomicU16>,
    plan: Plan,
    /// The delay that the proxy adds to each client message, in milliseconds.
    delay: Arc<AtomicU64>,
    stall: Arc<Stall>,
    loses_cancel_requests: Arc<AtomicBool>,
}

impl Wire {
    pub fn start(server: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let (plan, delay) = (Plan::default(), Arc::new(AtomicU64::new(0)));
        let stall = Arc::<Stall>::default();
        let (faults, held, stalled) = (plan.clone(), delay.clone(), stall.clone());
        let server = Arc::new(AtomicU16::new(server));
        let target = server.clone();
        let loses_cancel_requests = Arc::<AtomicBool>::default();
        let is_lossy = loses_cancel_requests.clone();
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                if is_lossy.load(Ordering::Relaxed) && is_cancel_request(&client) {
                    continue;
                }
                let address = ("127.0.0.1", target.load(Ordering::Relaxed));
                let Ok(server) = TcpStream::connect(address) else { continue };
                // Messages are relayed one by one, and Nagle's algorithm would delay each by up to 40 ms.
                let _ = client.set_nodelay(true).and(server.set_nodelay(true));
                let (faults, held, stalled) = (faults.clone(), held.clone(), stalled.clone());
                std::thread::spawn(move || serve(&client, &server, &faults, &held, &stalled));
            }
        });
        Self { port, server, plan, delay, stall, loses_cancel_requests }
    }

    /// Discards requests to cancel a statement.
    pub fn lose_cancel_requests(&self) {
        self.loses_cancel_requests.store(true, Ordering::Relaxed);
    }

    pub fn relay_cancel_requests(&self) {
        self.loses_cancel_requests.store(false, Ordering::Relaxed);
    }

    /// Sends new connections to another server, as a load balancer would.
    pub fn redirect(&self, server: u16) {
        self.server.store(server, Ordering::Relaxed);
    }

    /// Injects `fault` at the next statement that contains `text`.
    pub fn fail(&self, text: &str, fault: Fault) {
        self.fail_after(0, text, fault);
    }

    /// Like `fail`, after skipping this many matching statements.
    pub fn fail_after(&self, skipped: usize, text: &str, fault: Fault) {
        *lock(&self.plan) =
            Some(Planned { text: text.to_owned(), skipped, disturbance: Disturbance::Fault(fault) });
    }

    /// Holds back the next statement that contains `text` until the returned sender sends or is dropped.
    pub fn hold(&self, text: &str) -> Sender<()> {
        let (release, until) = mpsc::channel();
        *lock(&self.plan) =
            Some(Planned { text: text.to_owned(), skipped: 0, disturbance: Disturbance::Hold(until) });
        release
    }

    /// Loses the connection that next sends `text`, without closing it. Neither side hears of the other again, until the
    /// returned sender is dropped and the connection breaks.
    pub fn go_silent_at(&self, text: &str) -> Sender<()> {
        let (release, until) = mpsc::channel();
        *lock(&self.plan) =
            Some(Planned { text: text.to_owned(), skipped: 0, disturbance: Disturbance::Silence(until) });
        release
    }

    /// Delays each client message from now on.
    pub fn delay(&self, time: Duration) {
        self.delay.store(time.as_millis().try_into().expect("a short time"), Ordering::Relaxed);
    }

    /// Simulates a very slow server: holds back the messages of all clients until [`Self::resume`]. The stall begins with
    /// change number `at_change`, counted from now, or at once if that is zero. If a client disconnects meanwhile, its
    /// messages are discarded.
    pub fn stall_at_change(&self, at_change: u32) {
        *lock(&self.stall) = Some(at_change);
    }

    pub fn stall(&self) {
        self.stall_at_change(0);
    }

    pub fn resume(&self) {
        *lock(&self.stall) = None;
    }

    /// Whether the statement passed to `fail`, `fail_after`, `hold` or `go_silent_at` has arrived at the proxy.
    pub fn has_matched(&self) -> bool {
        lock(&self.plan).is_none()
    }
}

/// Waits for the client's first message, and leaves it unread.
fn is_cancel_request(client: &TcpStream) -> bool {
    let mut start = [0; CANCEL_REQUEST.len()];
    client.peek(&mut start).is_ok() && start == CANCEL_REQUEST
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Relays traffic between the client and PostgreSQL until a fault is injected. Client messages are read one at a time, to
/// find the statement that triggers the fault.
fn serve(client: &TcpStream, server: &TcpStream, plan: &Plan, delay: &AtomicU64, stall: &Stall) {
    let is_silent = Arc::new(Mutex::new(false));
    std::thread::scope(|scope| {
        let silent = is_silent.clone();
        scope.spawn(move || {
            let _ = answer(client, server, &silent);
            // After a fault, the client must not see the break before the callback has run.
            if !*lock(&silent) {
                let _ = client.shutdown(Shutdown::Both);
            }
        });
        let _ = ask(client, server, plan, delay, stall, &is_silent);
        let _ = client.shutdown(Shutdown::Both);
        let _ = server.shutdown(Shutdown::Both);
    });
}

fn ask(
    client: &TcpStream,
    mut server: &TcpStream,
    plan: &Plan,
    delay: &AtomicU64,
    stall: &Stall,
    silent: &Mutex<bool>,
) -> io::Result<()> {
    // `head` is the number of bytes before a message's length field: 0 for the startup message, and 1 (the type byte) for
    // all later messages.
    let mut head = 0;
    let mut unread = VecDeque::new();
    loop {
        let mut message = vec![0; head + 4];
        (&mut unread).chain(client).read_exact(&mut message)?;
        let length = u32::from_be_bytes(message[head..].try_into().expect("four bytes")) as usize;
        let begun = message.len();
        message.resize(head + length, 0);
        (&mut unread).chain(client).read_exact(&mut message[begun..])?;
        head = 1;
        std::thread::sleep(Duration::from_millis(delay.load(Ordering::Relaxed)));
        let text = String::from_utf8_lossy(&message);
        if let Some(left) = lock(stall).as_mut() {
            *left = left.saturating_sub(CHANGES.iter().any(|change| text.contains(change)).into());
        }
        wait_while_stalled(client, stall, &mut unread)?;
        let met = lock(plan).take_if(|planned| {
            let is_last = planned.skipped == 0;
            let is_met = text.contains(&planned.text);
            planned.skipped = planned.skipped.saturating_sub(is_met.into());
            is_met && is_last
        });
        let met = met.map(|planned| planned.disturbance);
        if let Some(Disturbance::Hold(until)) = &met {
            let _ = until.recv();
        }
        if let Some(Disturbance::Silence(until)) = &met {
            // `answer` waits for this lock, so the client does not learn that the server ends an idle transaction.
            let _answers = lock(silent);
            let _ = until.recv();
            return Ok(());
        }
        let Some(Disturbance::Fault(fault)) = met else {
            server.write_all(&message)?;
            continue;
        };
        if let Fault::KillBefore(kill) = &fault {
            kill();
            return Ok(());
        }
        // Stop relaying responses, then send the statement followed by Terminate (`X`). The server runs the statement, but
        // the client never sees the result.
        *silent.lock().unwrap_or_else(PoisonError::into_inner) = true;
        server.write_all(&message)?;
        server.write_all(&[b'X', 0, 0, 0, 4])?;
        let mut rest = Vec::new();
        let _ = server.try_clone()?.read_to_end(&mut rest);
        if let Fault::KillAfter(kill) = &fault {
            kill();
        }
        return Ok(());
    }
}

/// Keeps reading into `unread` while it waits, so that it can fail as soon as the client disconnects.
fn wait_while_stalled(mut client: &TcpStream, stall: &Stall, unread: &mut VecDeque<u8>) -> io::Result<()> {
    while *lock(stall) == Some(0) {
        let mut buffer = [0; 1024];
        client.set_read_timeout(Some(Duration::from_millis(20)))?;
        match client.read(&mut buffer) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(count) => unread.extend(&buffer[..count]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
            Err(error) => return Err(error),
        }
        client.set_read_timeout(None)?;
    }
    Ok(())
}

fn answer(mut client: &TcpStream, mut server: &TcpStream, silent: &Mutex<bool>) -> io::Result<()> {
    let mut buffer = [0; 8192];
    loop {
        let count = server.read(&mut buffer)?;
        if count == 0 {
            return Ok(());
        }
        if !*silent.lock().unwrap_or_else(PoisonError::into_inner) {
            client.write_all(&buffer[..count])?;
        }
    }
}
