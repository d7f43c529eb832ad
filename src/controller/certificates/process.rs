//! Starts the certificates controller, and watches the objects that it maintains.

use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::core::v1::Secret;
use kube::api::ApiResource;
use kube::{Api, Client};
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::canary;
use super::reconcile::Reconciler;
use crate::api::names;
use crate::cluster::events::Events;
use crate::cluster::watch;
use crate::controller::certificates::plan::Lifetimes;
use crate::controller::flags::Certificates;
use crate::controller::metrics::Metrics;

/// The certificates controller and its dependencies.
pub struct CertificatesController {
    pub(crate) client: Client,
    /// The controller's own namespace.
    pub(crate) namespace: String,
    pub(crate) certificates: Certificates,
    pub(crate) lifetimes: Lifetimes,
    pub(crate) metrics: Metrics,
    pub(crate) events: Events,
}

impl CertificatesController {
    /// Creates a controller whose metrics are not exported.
    pub fn new(client: Client, namespace: &str, certificates: Certificates, lifetimes: Lifetimes) -> Self {
        let metrics = Metrics::register(&mut Registry::default());
        let events = Events::new(client.clone(), names::CONTROLLER, names::CONTROLLER);
        Self { client, namespace: namespace.to_owned(), certificates, lifetimes, metrics, events }
    }

    /// Runs the controller until `ending` is cancelled.
    pub fn start(self, tasks: &TaskTracker, ending: &CancellationToken) {
        let canaries = canary::repeat(self.client.clone(), self.metrics.clone());
        tasks.spawn(ending.clone().run_until_cancelled_owned(canaries));
        tasks.spawn(ending.clone().run_until_cancelled_owned(Reconciler::default().run(self)));
    }

    /// Yields whenever one of the managed objects may have changed.
    pub(super) fn changes(&self) -> BoxStream<'static, ()> {
        let configuration = |resource: ApiResource, what| {
            watch::changes_of(
                Api::all_with(self.client.clone(), &resource),
                names::WEBHOOK_CONFIGURATION,
                what,
            )
        };
        let mut changes = vec![
            configuration(
                ApiResource::erase::<ValidatingWebhookConfiguration>(&()),
                "validatingwebhookconfigurations",
            ),
            configuration(
                ApiResource::erase::<MutatingWebhookConfiguration>(&()),
                "mutatingwebhookconfigurations",
            ),
        ];

        if self.certificates == Certificates::SelfManaged {
            let resource = ApiResource::erase::<Secret>(&());
            for name in [names::AUTHORITY_SECRET, names::WEBHOOK_SECRET] {
                let api = Api::namespaced_with(self.client.clone(), &self.namespace, &resource);
                changes.push(watch::changes_of(api, name, "secrets"));
            }
        }
        stream::select_all(changes).boxed()
    }
}
