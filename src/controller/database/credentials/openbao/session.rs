//! Sends requests to OpenBao. Handles TLS, logging in with the Kubernetes auth method, and renewing the token.

use std::error::Error;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use http::{Method, Request};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Bytes;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};
use serde_json::{Value, json};
use tokio::sync::{Mutex, Semaphore};

use super::OpenBaoFlags;
use crate::api::raw;
use crate::cluster::fence::Fence;
use crate::cluster::repeat;
use crate::controller::database::credentials::{Password, StoreError};
use crate::controller::database::server::redact;
use crate::process::exit::StartError;
use crate::rules::text;

/// The timeout for one request, including the time to get a connection and to log in.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long an idle connection may be reused. It is shorter than [`TIMEOUT`], so if all connections go silent, the retry of a
/// request that timed out gets a new one.
const IDLE: Duration = Duration::from_secs(10);
const CONNECTIONS: usize = 8;
const REPLY_BYTES: usize = 1 << 20;
/// A 403 triggers a new login only if the token is older than this. For a newer token, the cause must be a missing
/// permission, and logging in again would not help.
const MIN_TOKEN_AGE: Duration = Duration::from_secs(5);

type AnyError = Box<dyn Error + Send + Sync>;

/// The connection pool and the current login token for one OpenBao server.
pub(super) struct Session {
    address: String,
    pub(super) flags: OpenBaoFlags,
    http: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    connections: Semaphore,
    token: Mutex<Option<Token>>,
    /// Once this is set, only reads are sent while it is closed.
    pub(super) fence: OnceLock<Fence>,
}

struct Token {
    secret: Password,
    since: Instant,
    lease: Duration,
}

/// The server's response. The body is null if it is not JSON.
pub(super) struct Reply {
    pub(super) status: u16,
    pub(super) body: Value,
}

impl Session {
    /// Creates the session without contacting the server, because the controller must start even if OpenBao is down.
    pub(super) fn new(address: &str, flags: &OpenBaoFlags) -> Result<Self, StartError> {
        let tls = tls(flags.ca_file.as_deref()).map_err(|error| {
            let remedy = "pass a PEM file with the CA that signed the server's certificate";
            StartError::configuration(format!("--openbao-ca-file: {error}"), remedy)
        })?;
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http1();
        Ok(Self {
            address: address.to_owned(),
            flags: flags.clone(),
            http: Client::builder(TokioExecutor::new()).pool_idle_timeout(IDLE).build(connector.build()),
            connections: Semaphore::new(CONNECTIONS),
            token: Mutex::default(),
            fence: OnceLock::new(),
        })
    }

    /// Sends a request to `/v1/PATH`. If the token has expired or was revoked, logs in again and retries once.
    pub(super) async fn request(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Reply, StoreError> {
        let request = async {
            let _connection = self.connections.acquire().await;
            let token = self.token().await?;
            let send = || self.send(&method, path, Some(&token), body);
            // The repetition is within the timeout, because a second timeout would delay a revocation for too long.
            let reply = if method == Method::GET {
                Box::pin(repeat::read(send, |reply: &Reply| reply.status)).await?
            } else {
                send().await?
            };
            if reply.status != 403 {
                return Ok(reply);
            }

            // Discard the refused token, unless another request has replaced it. Keep a very new token too: its 403 means a
            // missing permission, which a retry would not fix.
            self.token
                .lock()
                .await
                .take_if(|held| held.secret == token && held.since.elapsed() > MIN_TOKEN_AGE);
            let next = self.token().await?;
            if next == token { Ok(reply) } else { self.send(&method, path, Some(&next), body).await }
        };

        let reply = tokio::time::timeout(TIMEOUT, Box::pin(request)).await;
        reply.map_err(|_| self.unreachable(&format!("no answer within {} s", TIMEOUT.as_secs())))?
    }

    /// Returns the login token, and renews it once half of its lease has passed. Logs in if there is no token or the renewal
    /// is refused.
    async fn token(&self) -> Result<Password, StoreError> {
        let mut held = self.token.lock().await;
        if let Some(old) = held.take_if(|token| token.since.elapsed() >= token.lease / 2) {
            *held = self.send(&Method::POST, "auth/token/renew-self", Some(&old.secret), None).await?.token();
        }
        let token = match held.take() {
            Some(token) => token,
            None => self.log_in().await?,
        };
        Ok(held.insert(token).secret.clone())
    }

    /// Exchanges the controller's service account token for an OpenBao token.
    async fn log_in(&self) -> Result<Token, StoreError> {
        let OpenBaoFlags { auth_mount, role, token_file, .. } = &self.flags;
        let jwt = tokio::fs::read_to_string(token_file).await.map(Password::new).map_err(|error| {
            let file = token_file.display();
            StoreError::Refused(format!(
                "the controller cannot read its --openbao-token-file {file}: {error}"
            ))
        })?;

        let path = format!("auth/{auth_mount}/login");
        let login = json!({"role": role, "jwt": jwt.expose().trim()});
        let reply = self.send(&Method::POST, &path, None, Some(&login)).await?;
        reply.token().ok_or_else(|| {
            let remedy = format!(
                "ask an administrator of OpenBao to check that this auth method can create TokenReviews, and that its role \
                 {role} accepts the controller's service account and token audience"
            );
            reply.to_error(&format!("the login at {} failed", self.url(&path)), &remedy)
        })
    }

    pub(super) fn url(&self, path: &str) -> String {
        format!("{}/v1/{path}", self.address)
    }

    /// Sends one HTTP request, and redacts the token and the sent values from the errors in the reply. A controller that is
    /// no longer the leader sends only GET requests.
    async fn send(
        &self,
        method: &Method,
        path: &str,
        token: Option<&Password>,
        body: Option<&Value>,
    ) -> Result<Reply, StoreError> {
        if method != Method::GET && self.fence.get().is_some_and(|fence| !fence.is_open()) {
            return Err(StoreError::Unavailable("this controller is no longer the leader".to_owned()));
        }

        let exchange = async {
            let mut request = Request::builder().method(method).uri(self.url(path));
            if let Some(token) = token {
                request = request.header("x-vault-token", token.expose());
            }
            let body = Full::from(body.map_or_default(Value::to_string));
            let response = self.http.request(request.body(body)?).await?;
            let status = response.status().as_u16();
            let body = Limited::new(response.into_body(), REPLY_BYTES).collect().await?.to_bytes();
            Ok::<_, AnyError>(Reply { status, body: serde_json::from_slice(&body).unwrap_or_default() })
        };

        let mut reply = exchange.await.map_err(|error| {
            let mut cause: &dyn Error = &*error;
            while let Some(source) = cause.source() {
                cause = source;
            }
            self.unreachable(&cause.to_string())
        })?;

        // The server, or a proxy before it, may quote the request.
        for error in reply.body.get_mut("errors").and_then(Value::as_array_mut).into_iter().flatten() {
            let text = redact(error.as_str().unwrap_or_default(), token.map_or("", Password::expose));
            let text = if let Some(sent) = body { redact_values(text, sent) } else { text };
            *error = text.into();
        }
        Ok(reply)
    }

    /// Builds the error for a request that got no HTTP response.
    fn unreachable(&self, cause: &str) -> StoreError {
        // rustls has no variant for this error, and passes on only the name that webpki gives it.
        if cause.contains("CaUsedAsEndEntity") {
            return StoreError::Unavailable(format!(
                "OpenBao at {} is not trusted, because it uses a CA certificate as its server certificate: ask an \
                 administrator of OpenBao to install a certificate with basicConstraints=CA:FALSE, which may be \
                 self-signed, and a cluster administrator to add its issuer to --openbao-ca-file",
                self.address
            ));
        }
        StoreError::Unavailable(format!(
            "OpenBao at {} cannot be reached ({cause}): ask the platform team to check the server, and the controller's \
             --openbao-address, --openbao-ca-file and NetworkPolicy",
            self.address
        ))
    }
}

impl Reply {
    fn token(&self) -> Option<Token> {
        let auth = self.body.get("auth")?;
        Some(Token {
            secret: Password::new(auth.get("client_token")?.as_str()?.to_owned()),
            since: Instant::now(),
            lease: Duration::from_secs(auth.get("lease_duration")?.as_u64()?),
        })
    }

    /// The HTTP status code and the server's error messages, on one short line.
    pub(super) fn summary(&self) -> String {
        let errors = raw::texts(Some(&self.body), "errors").map(|error| error.value);
        let words = errors.flat_map(|error| error.split(|letter: char| letter == ' ' || letter.is_control()));
        let words = words.filter(|word| !word.is_empty());
        text::cut(words.fold(self.status.to_string(), |line, word| line + " " + word), 256)
    }

    /// The error for an unexpected reply. `remedy` is shown if the error is not transient.
    pub(super) fn to_error(&self, what: &str, remedy: &str) -> StoreError {
        let text = format!("{what} ({})", self.summary());
        // A KV mount is briefly unavailable while it is upgraded to version 2.
        let is_upgrading = text.contains("Upgrading from non-versioned");
        if is_upgrading || matches!(self.status, 412 | 429 | 500..) {
            StoreError::Unavailable(format!("{text}; Covenant will retry"))
        } else if self.status == 307 {
            // Do not follow the redirect: tokens and passwords are sent only to the configured address.
            StoreError::Unavailable(format!(
                "{text}: this standby does not forward requests; ask a cluster administrator to set --openbao-address to \
                 the active server"
            ))
        } else {
            StoreError::Refused(format!("{text}: {remedy}"))
        }
    }
}

/// Redacts from `text` each string value of the JSON object `sent`.
fn redact_values(text: String, sent: &Value) -> String {
    match sent {
        Value::String(value) => redact(&text, value),
        Value::Object(fields) => fields.values().fold(text, redact_values),
        _ => text,
    }
}

/// Builds a TLS configuration that trusts the CAs in `ca_file`, or the public CAs if there is no file.
fn tls(ca_file: Option<&Path>) -> Result<ClientConfig, AnyError> {
    let mut roots = RootCertStore::empty();
    if let Some(file) = ca_file {
        for certificate in CertificateDer::pem_file_iter(file)? {
            roots.add(certificate?)?;
        }
        if roots.is_empty() {
            return Err(format!("{} holds no certificate", file.display()).into());
        }
    } else {
        roots.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
    }

    let builder =
        ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    Ok(builder.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth())
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
    use tokio::net::{TcpListener, TcpStream};
    use tokio::sync::Barrier;

    use super::*;

    #[derive(clap::Parser)]
    struct Flags {
        #[command(flatten)]
        openbao: OpenBaoFlags,
    }

    /// Answers one request, once another connection has one too. Goes silent in the middle of the second answer.
    async fn serve(stream: TcpStream, both: Arc<Barrier>) {
        let mut lines = BufReader::new(stream).lines();
        for body in ["{}", "{"] {
            while lines.next_line().await.unwrap_or_default().is_some_and(|line| !line.is_empty()) {}
            if body == "{}" {
                both.wait().await;
            }
            let answer = format!("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{body}");
            let _ = lines.get_mut().write_all(answer.as_bytes()).await;
        }
        std::future::pending::<()>().await;
    }

    #[tokio::test]
    #[ignore = "slow"]
    async fn silent_connections_cost_only_one_timeout() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            let both = Arc::new(Barrier::new(2));
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, both.clone()));
            }
        });
        let flags: Flags = clap::Parser::parse_from(["controller"]);
        let session = Session::new(&address, &flags.openbao).unwrap();
        let secret = Password::new("token".to_owned());
        *session.token.lock().await = Some(Token { secret, since: Instant::now(), lease: Duration::MAX });
        let get = async || session.request(Method::GET, "entry", None).await.map(|reply| reply.status);

        assert_eq!(tokio::join!(get(), get()), (Ok(200), Ok(200)));
        assert_eq!(get().await, Err(session.unreachable("no answer within 15 s")));
        assert_eq!(tokio::join!(get(), get()), (Ok(200), Ok(200)));
    }

    #[tokio::test]
    async fn only_a_read_is_repeated_after_a_passing_failure() {
        for (method, expected) in [(Method::GET, 200), (Method::DELETE, 503)] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = format!("http://{}", listener.local_addr().unwrap());
            tokio::spawn(async move {
                for code in [503, 200] {
                    let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
                    while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
                    let answer =
                        format!("HTTP/1.1 {code} Answer\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
                    lines.get_mut().write_all(answer.as_bytes()).await.unwrap();
                }
            });

            let flags: Flags = clap::Parser::parse_from(["controller"]);
            let session = Session::new(&address, &flags.openbao).unwrap();
            let secret = Password::new("token".to_owned());
            *session.token.lock().await = Some(Token { secret, since: Instant::now(), lease: Duration::MAX });

            let reply = repeat::scope(session.request(method, "entry", None)).await;
            assert_eq!(reply.map(|reply| reply.status), Ok(expected));
        }
    }
}
