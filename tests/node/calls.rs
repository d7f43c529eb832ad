//! Sends a steady stream of requests through the API server, to check that the webhook stays available during a disruption.

use std::time::{Duration, Instant};

use kube::Client;
use tokio::task::JoinSet;

const INVALID: &str = include_str!("objects/invalid-contract.json");
const DRY_RUN: &str = "/apis/secrets.codepop.tech/v1alpha1/namespaces/default/secretcontracts?dryRun=All";

/// Creates 20 contracts per second as dry runs while `work` runs, and asserts that each gets the right response. Half of the
/// contracts are invalid. If one of those is accepted, the API server has skipped the webhook.
#[track_caller]
pub fn none_fails_during(what: &str, work: fn()) {
    no_call_fails_during(what, |client, number| call(client, number.is_multiple_of(2)), work);
}

/// Runs `call` 20 times per second while `work` runs, and asserts that it never fails. `call` receives a sequence number.
#[track_caller]
pub fn no_call_fails_during<F>(what: &str, call: fn(Client, usize) -> F, work: fn())
where
    F: Future<Output = Result<(), String>> + Send + 'static,
{
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let answers = runtime.block_on(async {
        let mut config = kube::Config::infer().await.unwrap();
        config.default_retry = false;
        let client = Client::try_from(config).unwrap();
        let (work, begun) = (tokio::task::spawn_blocking(work), Instant::now());
        let mut ticks = tokio::time::interval(Duration::from_millis(50));
        let mut calls = JoinSet::new();
        while !work.is_finished() {
            ticks.tick().await;
            let (answer, at) = (call(client.clone(), calls.len()), begun.elapsed());
            calls.spawn(async move { answer.await.map_err(|error| format!("at {at:.1?}: {error}")) });
        }
        work.await.unwrap();
        calls.join_all().await
    });
    let failed: Vec<_> = answers.iter().filter_map(|answer| answer.as_ref().err()).collect();
    eprintln!("{what}: {} of {} calls failed", failed.len(), answers.len());
    assert!(failed.is_empty(), "{what}: {:#?}", failed.chunks(5).next());
}

async fn call(client: Client, is_valid: bool) -> Result<(), String> {
    let contract = if is_valid { INVALID.replace("9BAD", "GOOD") } else { INVALID.to_owned() };
    let request = http::Request::post(DRY_RUN).header("content-type", "application/json");
    match client.request_text(request.body(contract.into_bytes()).unwrap()).await {
        Ok(_) if is_valid => Ok(()),
        Ok(_) => Err("an invalid contract was admitted".to_owned()),
        Err(kube::Error::Api(status)) if !is_valid && status.message.contains("denied the request") => Ok(()),
        Err(kube::Error::Api(status)) => Err(status.message),
        Err(error) => Err(error.to_string()),
    }
}
