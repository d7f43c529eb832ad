//! An HTTP proxy in front of Vault that records requests and can inject a fault at a chosen write.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use harness::vault::Vault;
use harness::world::wire::Fault;

#[derive(Default)]
struct Plan {
    /// The planned fault, and the number of writes to let through before injecting it.
    fault: Option<(usize, Fault)>,
    header: &'static str,
    quotes_writes: bool,
    /// Method and path of each request.
    requests: Vec<String>,
}

/// A proxy in front of a Vault server. Its threads run until the test process exits.
pub struct VaultProxy {
    /// The `--openbao-address` flag that points the controller at this proxy.
    pub flag: String,
    plan: Arc<Mutex<Plan>>,
}

impl VaultProxy {
    pub fn start(vault: &Vault) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let flag = format!("--openbao-address=http://{}", listener.local_addr().unwrap());
        let proxy = Self { flag, plan: Arc::default() };
        let (plan, port) = (proxy.plan.clone(), vault.plain_port);
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let plan = plan.clone();
                std::thread::spawn(move || serve(&client, port, &plan));
            }
        });
        proxy
    }

    /// Lets `writes` writes to the Vault mount `secret` through, then injects `fault` at the next write.
    pub fn fail_after(&self, writes: usize, fault: Fault) {
        self.plan.lock().unwrap().fault = Some((writes, fault));
    }

    pub fn has_failed(&self) -> bool {
        self.plan.lock().unwrap().fault.is_none()
    }

    /// Makes a standby Vault node redirect requests instead of forwarding them to the active node.
    pub fn forbid_forwarding(&self) {
        self.plan.lock().unwrap().header = "X-Vault-No-Request-Forwarding: true\r\n";
    }

    /// Refuses each write with an error that has its token and password.
    pub fn quote_writes(&self) {
        self.plan.lock().unwrap().quotes_writes = true;
    }

    /// Counts the requests so far whose request line (method and path) contains `part`.
    pub fn count(&self, part: &str) -> usize {
        self.plan.lock().unwrap().requests.iter().filter(|request| request.contains(part)).count()
    }
}

fn serve(mut client: &TcpStream, port: u16, plan: &Mutex<Plan>) -> io::Result<()> {
    let mut reader = BufReader::new(client);
    let head: Vec<String> =
        reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let Some(line) = head.first() else { return Ok(()) };
    let length = head.iter().find_map(|header| header.strip_prefix("content-length: ")?.parse().ok());
    let body = io::read_to_string(reader.take(length.unwrap_or(0)))?;

    let mut plan = plan.lock().unwrap();
    plan.requests.push(line.clone());
    let request =
        format!("{}\r\n{}\r\n{body}", head.join("\r\n").replace("HTTP/1.1", "HTTP/1.0"), plan.header);
    let is_write = line.contains("/v1/secret/") && !line.starts_with("GET");
    if is_write && plan.quotes_writes {
        let token = head.iter().find_map(|header| header.strip_prefix("x-vault-token: ")).unwrap();
        let sent: serde_json::Value = serde_json::from_str(&body)?;
        let password = sent["data"]["password"].as_str().unwrap();
        return write!(
            client,
            "HTTP/1.0 400 Bad Request\r\n\r\n{{\"errors\": [\"{token} may not store {password}\"]}}"
        );
    }
    let fault = match plan.fault.take_if(|_| is_write) {
        Some((0, fault)) => Some(fault),
        Some((writes, fault)) => {
            plan.fault = Some((writes - 1, fault));
            None
        }
        None => None,
    };
    drop(plan);
    match fault {
        None => client.write_all(exchange(port, &request)?.as_bytes()),
        Some(Fault::KillBefore(kill)) => {
            kill();
            Ok(())
        }
        Some(Fault::KillAfter(kill)) => exchange(port, &request).map(|_| kill()),
        Some(Fault::LoseReply) => exchange(port, &request).map(drop),
    }
}

/// Sends a raw HTTP/1.0 request to a local port, and reads the response until the server closes the connection.
fn exchange(port: u16, request: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    stream.write_all(request.as_bytes())?;
    io::read_to_string(stream)
}
