//! A background client that sends requests continuously and records unexpected responses.

use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use serde_json::{Value, json};

use super::CertificateSetup;

/// A background task that dry-run creates an invalid contract in a loop, to detect webhook outages. Any response other than
/// the webhook's denial is recorded as unexpected.
pub struct Steady {
    stop: Arc<AtomicBool>,
    asked: Arc<AtomicUsize>,
    wrong: Arc<Mutex<Vec<String>>>,
    task: tokio::task::JoinHandle<()>,
}

impl Steady {
    /// Starts sending requests. The webhook configuration must already have `failurePolicy: Fail`.
    pub fn start(setup: &CertificateSetup) -> Self {
        let (stop, asked) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
        let wrong = Arc::new(Mutex::new(Vec::new()));
        let task = {
            let (client, stop, asked, wrong) =
                (setup.admin.clone(), stop.clone(), asked.clone(), wrong.clone());
            setup.spawn(async move {
                while !stop.load(Ordering::Relaxed) {
                    let response = ask(&client).await;
                    asked.fetch_add(1, Ordering::Relaxed);
                    if !response.contains("denied the request") {
                        wrong.lock().unwrap().push(response);
                    }
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
            })
        };
        Self { stop, asked, wrong, task }
    }

    /// Returns the number of requests completed so far.
    pub fn asked(&self) -> usize {
        self.asked.load(Ordering::Relaxed)
    }

    /// Stops sending. Returns the number of requests and the unexpected responses.
    pub fn stop(self, setup: &CertificateSetup) -> (usize, Vec<String>) {
        self.stop.store(true, Ordering::Relaxed);
        setup.block_on(self.task).unwrap();
        let wrong = self.wrong.lock().unwrap().clone();
        (self.asked.load(Ordering::Relaxed), wrong)
    }

    /// Stops sending, and fails the test unless the webhook denied every request.
    #[track_caller]
    pub fn check(self, setup: &CertificateSetup) {
        let (asked, wrong) = self.stop(setup);
        assert!(asked > 50, "asked only {asked} times");
        assert_eq!(wrong, Vec::<String>::new(), "of {asked}");
    }
}

async fn ask(client: &kube::Client) -> String {
    let contract = json!({"apiVersion": "secrets.codepop.tech/v1alpha1", "kind": "SecretContract",
        "metadata": {"name": "steady"},
        "spec": {"secretRef": {"name": "s"}, "requiredKeys": [{"name": "a", "envName": "9BAD"}]}});
    let request = http::Request::post(
        "/apis/secrets.codepop.tech/v1alpha1/namespaces/default/secretcontracts?dryRun=All",
    )
    .header("content-type", "application/json")
    .body(contract.to_string().into_bytes())
    .unwrap();
    match client.request::<Value>(request).await {
        Ok(_) => "let pass".to_owned(),
        Err(kube::Error::Api(status)) => status.message.clone(),
        Err(error) => format!("{error:?}"),
    }
}
