//! Starts the webhook, and serves until it receives a termination signal.

use std::sync::Arc;

use prometheus_client::registry::Registry;

use super::certificates::Certificates;
use super::flags::Arguments;
use super::handler::Handler;
use super::metrics::{Metrics, register_stalled};
use super::server::Server;
use super::spans::Spans;
use super::trust::Trust;
use crate::api::names;
use crate::cluster::client;
use crate::cluster::view::View;
use crate::process::exit::StartError;
use crate::process::health::Checks;
use crate::process::{health, listener, signals, telemetry};

/// Runs the webhook. The first termination signal starts a graceful shutdown, and a second one stops it immediately.
pub async fn run(arguments: Arguments) -> Result<(), StartError> {
    telemetry::start(arguments.shared.log_level, arguments.shared.log_format);
    let mut registry = Registry::default();
    let metrics = Metrics::register(&mut registry);
    let certificates = Certificates::start(
        arguments.source().await?,
        arguments.client_ca_file.clone(),
        names::webhook_host(&arguments.shared.namespace),
        metrics.clone(),
    )
    .await?;

    let health_listener = listener::bind("--metrics-listen", arguments.shared.metrics_listen)?;
    let admission_listener = listener::bind("--listen", arguments.listen)?;
    let client = arguments.connect().await?;
    let signals = signals::termination()?;

    let liveness = Checks::new();
    let readiness = Checks::new();
    let serving = readiness.register("serving", "starting");
    register_stalled(&mut registry, &readiness);

    let view = Arc::<View>::default();
    let _watches = view.watch(&client, &readiness);
    let spans = arguments.otlp_endpoint.as_ref().map(|endpoint| Spans::start(endpoint, metrics.clone()));
    let spans =
        spans.transpose().map_err(|error| StartError::Stopped(format!("cannot export spans: {error}")))?;
    let limits = arguments.limits();
    let timeouts = arguments.timeouts();
    let installation = arguments.shared.rules.installation();
    tokio::spawn(view.clone().watch_contracts(&client, &readiness, installation.clone()));

    let server = Server {
        tls: certificates.tls(),
        connections: limits.connections,
        timeouts: timeouts.clone(),
        metrics: metrics.clone(),
        router: Handler::new(installation, view, limits, timeouts, metrics.clone())
            .with_spans(spans)
            .with_health(&liveness, &readiness)
            .router(),
    };

    // These background tasks are never joined: they run until the process exits.
    tokio::spawn(client::warn_if_unreachable(client.clone()));
    tokio::spawn(
        certificates.run(Trust::new(client, metrics), readiness.register("certificate", "not checked yet")),
    );
    let health = health::router(liveness, readiness, registry);
    tokio::spawn(listener::serve(health_listener, health));

    let listen = admission_listener.local_addr().unwrap_or(arguments.listen);
    tracing::info!(%listen, version = env!("CARGO_PKG_VERSION"), "serving admission reviews");
    serving.pass();

    let stop = signals.stop.clone();
    tokio::spawn(async move {
        stop.cancelled().await;
        // Stay ready during the drain delay, so that this Pod can still get requests if all webhook Pods are terminating at
        // once. In that case, the Service sends traffic only to Pods that still pass their readiness probe.
        tokio::time::sleep(arguments.drain_delay).await;
        serving.fail("the process is stopping");
    });

    tokio::select! {
        () = server.run(admission_listener, signals.stop.clone()) => {}
        () = signals.stop_now.cancelled() => {}
    }
    Ok(())
}
