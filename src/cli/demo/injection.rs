//! The part of the demo's script that shows how a SecretContract injects environment variables into Pods.

use super::scene::{Scene, refuses, shows};

/// The manifest that the demo writes to `payments.yaml` and applies.
pub(super) const PAYMENTS: &str = include_str!("payments.yaml");

/// A command that prints the environment variables of the `payments` Pod, one line per container.
const VARIABLES: &str = "kubectl get pods -l app=payments \
    -o jsonpath='{range .items[0].spec.containers[*]}{.name}: {.env}{\"\\n\"}{end}'";

pub(super) const SCENES: &[Scene] = &[
    shows(
        "kubectl apply -k injection",
        &["mutatingwebhookconfiguration.admissionregistration.k8s.io/covenant created"],
    )
    .under("The administrator turns injection on"),
    shows(
        "kubectl wait --for=jsonpath='{.webhooks[0].clientConfig.caBundle}' mutatingwebhookconfiguration/covenant --timeout=30s",
        &["met"],
    ),
    shows("kubectl apply -f payments.yaml", &["deployment.apps/payments created"]).under(
        "This Deployment has no env. Its Pods get the variable from the contract, and the sidecar does not",
    ),
    shows("kubectl wait --for=jsonpath='{.status.replicas}'=1 deployment/payments --timeout=60s", &["met"]),
    shows(
        VARIABLES,
        &[
            r#"api: [{"name":"PAYMENTS_TOKEN","valueFrom":{"secretKeyRef":{"key":"token","name":"payments"}}}]"#,
            "proxy: \n",
        ],
    ),
    refuses(
        "kubectl run stray --image=example.com/stray --labels=secrets.codepop.tech/inject=true \
         --annotations=secrets.codepop.tech/contracts=paymnets",
        &["SecretContract \"paymnets\", which does not exist"],
    )
    .under("A Pod that cannot get its variables is refused, so that it never runs without them"),
];
