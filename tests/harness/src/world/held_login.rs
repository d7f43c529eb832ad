//! A PostgreSQL client whose password exchange a relay holds.

use std::io;
use std::sync::{Arc, Mutex};

use covenant::controlplane::postgresql::PostgreSql;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
use tokio::net::TcpStream;
use tokio::runtime::Runtime;
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio_postgres::{Client, Config, NoTls};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_util::either::Either;

use crate::{PATIENCE, wait_until};

/// Its length, and a special code in place of the protocol version.
const TLS_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];
/// The type of the message in which the server asks for the password.
const AUTHENTICATION_REQUEST: u8 = b'R';

type ServerStream = Either<TcpStream, TlsStream<TcpStream>>;

/// A login for which the server has read the role's verifier, but has not checked LOGIN yet. Dropping it disconnects.
#[must_use]
pub struct HeldLogin {
    resumed: Arc<Notify>,
    login: JoinHandle<()>,
    session: Arc<Mutex<Option<Client>>>,
    runtime: Runtime,
}

impl HeldLogin {
    /// Begins a login with the data of a Secret. Returns once the server has asked for the password.
    pub fn start(server: &PostgreSql, secret: &Value) -> Self {
        Self::with_options(server, secret, "")
    }

    /// Like [`Self::start`], with startup options such as `-c post_auth_delay=60`.
    pub fn with_options(server: &PostgreSql, secret: &Value, options: &str) -> Self {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let text = |key: &str| secret[key].as_str().unwrap();
        let mut config = Config::new();
        config.user(text("username")).password(text("password")).dbname(text("database")).options(options);
        let (to_relay, mut to_client) = tokio::io::duplex(8192);
        let session = Arc::<Mutex<Option<Client>>>::default();
        let opened = session.clone();
        let login = runtime.spawn(async move {
            if let Ok((client, connection)) = config.connect_raw(to_relay, NoTls).await {
                tokio::spawn(connection);
                *opened.lock().unwrap() = Some(client);
            }
        });

        let mut to_server = block_on(&runtime, begin(server, &mut to_client)).expect("the login begins");
        let resumed = Arc::new(Notify::new());
        let signal = resumed.clone();
        runtime.spawn(async move {
            signal.notified().await;
            to_client.write_u8(AUTHENTICATION_REQUEST).await?;
            tokio::io::copy_bidirectional(&mut to_client, &mut to_server).await
        });
        Self { resumed, login, session, runtime }
    }

    /// Lets the exchange go on, and does not wait for its result.
    pub fn resume(&self) {
        self.resumed.notify_one();
    }

    /// Lets the login finish. Returns whether it has a session that still answers.
    #[track_caller]
    pub fn works(&self) -> bool {
        self.resume();
        wait_until("the held login succeeds or fails", || self.login.is_finished());
        let session = self.session.lock().unwrap();
        session
            .as_ref()
            .is_some_and(|session| block_on(&self.runtime, session.simple_query("SELECT 1")).is_ok())
    }
}

fn block_on<T>(runtime: &Runtime, work: impl Future<Output = T>) -> T {
    runtime.block_on(async { tokio::time::timeout(PATIENCE, work).await }).expect("the server answers")
}

/// Relays the client's startup message, and takes the first byte of the answer.
async fn begin(server: &PostgreSql, to_client: &mut DuplexStream) -> io::Result<ServerStream> {
    let mut to_server = connect(server).await?;
    let length = to_client.read_u32().await?;
    let mut startup = vec![0; length as usize - 4];
    to_client.read_exact(&mut startup).await?;
    to_server.write_u32(length).await?;
    to_server.write_all(&startup).await?;
    to_server.flush().await?;
    assert_eq!(to_server.read_u8().await?, AUTHENTICATION_REQUEST, "the server asks for the password");
    Ok(to_server)
}

/// Uses TLS if the server offers it.
async fn connect(server: &PostgreSql) -> io::Result<ServerStream> {
    let mut stream = TcpStream::connect(("127.0.0.1", server.port)).await?;
    stream.set_nodelay(true)?;
    stream.write_all(&TLS_REQUEST).await?;
    if stream.read_u8().await? != b'S' {
        return Ok(Either::Left(stream));
    }
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(server.authority.as_bytes()).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from("localhost").unwrap();
    Ok(Either::Right(TlsConnector::from(Arc::new(config)).connect(name, stream).await?))
}
