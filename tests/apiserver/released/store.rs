//! Loads a dump of raw keys and values into a control plane's etcd, bypassing the API server.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::controlplane::{ETCD, KUBE_APISERVER, KUBE_CONTROLLER_MANAGER, Signal};
use harness::environment::Command;
use harness::health::{ask, free_port};
use harness::{Cluster, PATIENCE, binaries, eventually};
use serde_json::{Value, json};

/// One key of etcd with its value: JSON for custom resources, protobuf for everything else.
pub struct Row {
    pub key: String,
    pub value: Vec<u8>,
}

impl Row {
    /// Whether `object` is the object that this etcd entry stores. Compares the kind, namespace, name and UID.
    pub fn is(&self, object: &Value) -> bool {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let metadata = &object["metadata"];
        let (kind, namespace) = (text(&object["kind"]).to_lowercase(), text(&metadata["namespace"]));
        let place = if namespace.is_empty() { format!("/{kind}s") } else { format!("/{kind}s/{namespace}") };
        self.key.ends_with(&format!("{place}/{}", text(&metadata["name"])))
            && String::from_utf8_lossy(&self.value).contains(&text(&metadata["uid"]))
    }

    /// Parses the value if it is one of Covenant's custom resources. Returns `None` for built-in kinds, including CRDs.
    pub fn custom_resource(&self) -> Option<Value> {
        let object: Value = serde_json::from_slice(&self.value).ok()?;
        (object["kind"] != "CustomResourceDefinition").then_some(object)
    }
}

/// Removes `managedFields` and `resourceVersion`, so that a dumped object can be compared with the live one.
pub fn content(mut object: Value) -> Value {
    let metadata = object["metadata"].as_object_mut().expect("metadata");
    metadata.remove("managedFields");
    metadata.remove("resourceVersion");
    object
}

/// Parses an etcd dump in JSON Lines format. Each line has a `key`, and the value in either `json` or `base64`.
pub fn read(lines: &str) -> Vec<Row> {
    let row = |line| {
        let row: Value = serde_json::from_str(line).expect("a row");
        let value = match row["base64"].as_str() {
            Some(text) => STANDARD.decode(text).expect("base64"),
            None => row["json"].to_string().into_bytes(),
        };
        Row { key: row["key"].as_str().expect("a key").to_owned(), value }
    };
    lines.lines().map(row).collect()
}

/// Stops the control plane, replaces the contents of its etcd with `rows`, and starts it again.
pub fn replace(cluster: &Cluster, rows: &[Row]) {
    for part in [KUBE_CONTROLLER_MANAGER, KUBE_APISERVER, ETCD] {
        cluster.processes().stop(part, Signal::TERM, Duration::ZERO).expect("it ends");
    }
    std::fs::remove_dir_all(cluster.folder().join(ETCD)).expect("the store is removed");
    fill(cluster, rows);
    for part in [ETCD, KUBE_APISERVER] {
        cluster.processes().start_again(part).expect("it starts");
    }
    cluster.wait_until_ready().expect("it reads the rows");
    cluster.processes().start_again(KUBE_CONTROLLER_MANAGER).expect("it starts");
}

/// Writes `rows` to an empty etcd data directory. It starts a temporary etcd without TLS, because etcd's JSON gateway does
/// not work when client certificates are required.
fn fill(cluster: &Cluster, rows: &[Row]) {
    const FILLED: &str = "etcd-filled";
    let port = free_port();
    let url = format!("http://127.0.0.1:{port}");
    let mut etcd = Command::new(binaries().etcd);
    etcd.args([
        format!("--data-dir={}", cluster.folder().join(ETCD).display()),
        format!("--listen-client-urls={url}"),
        format!("--advertise-client-urls={url}"),
        "--listen-peer-urls=http://127.0.0.1:0".to_owned(),
    ]);
    cluster.processes().start(FILLED, etcd).expect("etcd starts");
    eventually("etcd is ready", || ask(port, "/health").filter(|response| response.code == 200));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let client = kube::Client::try_from(kube::Config::new(url.parse().unwrap())).expect("a client");
        for Row { key, value } in rows {
            let row = json!({"key": STANDARD.encode(key), "value": STANDARD.encode(value)});
            let request = http::Request::post("/v3/kv/put").body(row.to_string().into_bytes()).unwrap();
            client.request_text(request).await.expect("the row is put");
        }
    });
    cluster.processes().stop(FILLED, Signal::TERM, PATIENCE).expect("it ends");
}
