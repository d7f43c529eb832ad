//! No password appears in errors or logs, even at level trace.

use std::io::Write;
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use covenant::controller::database::credentials::{Credential, Owner, Password};
use harness::fault::{Fault, Request};
use harness::world::fixtures::credential;
use tracing_subscriber::util::SubscriberInitExt as _;

use super::Team;

const CANARY: &str = "Kanarienvogel0123456789";

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[test]
fn password_appears_in_no_error_or_log() {
    let team = Team::new("silence");
    let log = Log::default();
    let writer = log.clone();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_writer(move || writer.clone())
        .finish();
    let mut outputs = Vec::new();

    // The subscriber is thread-local, so use a single-threaded runtime to capture the HTTP client's log lines too.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    // Keep other tests from disabling log statements for this test. `tracing` caches globally whether each statement is
    // enabled. With only one dispatcher, the first thread to reach a statement decides for all, so register a second
    // dispatcher.
    let _second = tracing::Dispatch::new(tracing::subscriber::NoSubscriber::new());
    let guard = subscriber.set_default();

    runtime.block_on(async {
        let client = covenant::cluster::client::connect(Some(&team.proxy.kubeconfig), "covenant-controller");
        let client = client.await.unwrap();
        let store = covenant::controller::database::credentials::CredentialStore::new(client.clone());
        let login = Credential { next: Some(Password::new(CANARY.into())), ..credential(CANARY) };
        let owner = Owner { name: "orders", uid: &format!("silence-{}", team.tenant_uid) };

        // Imitate an admission webhook that quotes the password in its denial message.
        let encoded = STANDARD.encode(format!("postgresql://orders:{CANARY}@"));
        for quoted in [CANARY, &encoded] {
            let quote = Fault::Say(403, format!("denied the request: found {quoted}"));
            team.proxy.on_writes(1, quote.clone(), |write: &Request| write.method == "POST");
            outputs.push(format!("{:?}", store.create(&owner, &login).await.unwrap_err()));
            team.proxy.on_writes(1, quote, |write: &Request| write.method == "POST");
            let error = covenant::controller::database::delivery::sync(&client, &team.delivery(&login), true)
                .await
                .unwrap_err();
            outputs.push(format!("{error:?} {error}"));
        }

        let stored = store.create(&owner, &login).await.unwrap();
        outputs.push(format!("{stored:?}"));
        store.replace(&owner, &stored, &credential(CANARY)).await.unwrap();
        covenant::controller::database::delivery::sync(&client, &team.delivery(&login), true).await.unwrap();
        outputs.push(format!("{:?}", team.delivery(&login)));
    });
    drop(guard);

    let log = String::from_utf8(log.0.lock().unwrap().clone()).unwrap();
    assert!(log.contains("/secrets"), "the requests are in the log");
    outputs.push(log);

    // Also search for the password inside longer base64 text. Base64 encodes three bytes at a time, so the password has
    // three possible encodings, depending on where it starts. Use only the middle of each, because the ends depend on the
    // surrounding bytes.
    let traces: Vec<String> = ["", "a", "ab"]
        .iter()
        .map(|before| STANDARD.encode(format!("{before}{CANARY}")).get(4..24).unwrap().to_owned())
        .chain([CANARY.to_owned()])
        .collect();
    for text in outputs {
        for trace in &traces {
            assert!(!text.contains(trace), "{trace} in {text}");
        }
    }
}
