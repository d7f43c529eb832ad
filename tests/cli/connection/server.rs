//! An API server whose delays and errors a test chooses. It speaks TLS, and also acts as an HTTP proxy to itself.

use std::io::{self, BufRead as _, BufReader, Read, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;

use parking_lot::Mutex;
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};

/// A name that only the proxy knows.
pub(super) const BEHIND_PROXY: &str = "cluster.invalid";

pub(super) enum Reply {
    Json(Value),
    /// An HTTP status, with the seconds of `Retry-After`.
    Error(u16, Option<u64>),
    Never,
}

pub(super) struct Server {
    pub(super) address: SocketAddr,
    pub(super) certificate: String,
    requests: Mutex<Vec<String>>,
}

impl Server {
    /// Starts a server that passes the path and query of each request to `script`. `None` stands for an empty list.
    pub(super) fn start(script: impl Fn(&str) -> Option<Reply> + Send + Sync + 'static) -> Arc<Self> {
        let pair =
            rcgen::generate_simple_self_signed(["127.0.0.1", BEHIND_PROXY].map(str::to_owned)).unwrap();
        let key = PrivateKeyDer::Pkcs8(pair.signing_key.serialize_der().into());
        let tls = ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth();
        let tls = Arc::new(tls.with_single_cert(vec![pair.cert.der().clone()], key).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let server = Arc::new(Self { address, certificate: pair.cert.pem(), requests: Mutex::default() });
        let shared = server.clone();
        std::thread::spawn(move || {
            std::thread::scope(|scope| {
                for stream in listener.incoming() {
                    scope.spawn(|| shared.serve(stream?, tls.clone(), &script));
                }
            });
        });
        server
    }

    /// How many requests had `text` in their first line or their headers.
    pub(super) fn count(&self, text: &str) -> usize {
        self.requests.lock().iter().filter(|head| head.contains(text)).count()
    }

    fn serve(
        &self,
        mut stream: TcpStream,
        tls: Arc<ServerConfig>,
        script: impl Fn(&str) -> Option<Reply>,
    ) -> io::Result<()> {
        let mut first = [0];
        stream.peek(&mut first)?;
        if b"CONNECT".starts_with(&first) {
            self.read_request(&mut stream)?;
            stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
        }
        let mut stream = StreamOwned::new(ServerConnection::new(tls).unwrap(), stream);
        loop {
            let (code, retry_after, body) = match script(&self.read_request(&mut stream)?) {
                None => (200, None, json!({"metadata": {}, "items": []}).to_string()),
                Some(Reply::Json(body)) => (200, None, body.to_string()),
                Some(Reply::Error(code, retry_after)) => (code, retry_after, String::new()),
                Some(Reply::Never) => continue,
            };
            let header = retry_after.map_or_default(|seconds| format!("Retry-After: {seconds}\r\n"));
            let response =
                format!("HTTP/1.1 {code} \r\n{header}Content-Length: {}\r\n\r\n{body}", body.len());
            stream.write_all(response.as_bytes())?;
        }
    }

    /// Records a request that has no body, and returns its target.
    fn read_request(&self, stream: impl Read) -> io::Result<String> {
        let mut reader = BufReader::new(stream);
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if reader.read_line(&mut head)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        let target = head.split(' ').nth(1).unwrap().to_owned();
        self.requests.lock().push(head);
        Ok(target)
    }
}
