image:
  # The image, without its tag. You must set it.
  repository: ""
  # Empty for the chart's appVersion.
  tag: ""
  # sha256:…; pins the image whatever the tag points to.
  digest: ""
  # Empty for Kubernetes' default.
  pullPolicy: ""
# Secrets for pulling the image. For example: `[{name: my-registry}]`
imagePullSecrets: []

# Labels for all objects and Pods.
commonLabels: {}

# Flags for both programs, without the dashes. A list repeats the flag. For example:
# `{log-level: debug, credential-path: [kubernetes/legacy-orders, kubernetes/billing]}`
flags: {}

webhook:
  # The number of Pods.
  replicas: 2
  # The port at which the API server calls the Pods. Private GKE clusters allow 10250.
  port: 8443
  # The port for probes and metrics.
  metricsPort: 8080
  # Runs the Pods on their nodes' network. Needs the Pod Security level `privileged`, and a node for each replica.
  hostNetwork: false
  # Flags for the webhook alone. `covenant-webhook --help` lists them.
  flags: {}
  # CPU and memory of the container.
  resources: {requests: {cpu: 50m, memory: 160Mi}, limits: {memory: 160Mi}}
  # More annotations for the Pods.
  podAnnotations: {}
  # More labels for the Pods.
  podLabels: {}
  # Merged into the default. With null, the image or the platform chooses the user and the groups.
  podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
  # The Pods' nodeSelector.
  nodeSelector: {}
  # The Pods' tolerations.
  tolerations: []
  # The Pods' affinity.
  affinity: {}
  # The Pods' priorityClassName.
  priorityClassName: ""
  # More egress rules for the NetworkPolicy. For example: `[{ports: [{port: 4318}]}]`
  extraEgress: []

controller:
  # The number of Pods.
  replicas: 1
  # Flags for the controller alone. `covenant-controller --help` lists them.
  flags: {}
  # CPU and memory of the container.
  resources: {requests: {cpu: 50m, memory: 256Mi}, limits: {memory: 256Mi}}
  # More annotations for the Pods.
  podAnnotations: {}
  # More labels for the Pods.
  podLabels: {}
  # As for the webhook.
  podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
  # The Pods' nodeSelector.
  nodeSelector: {}
  # The Pods' tolerations.
  tolerations: []
  # The Pods' affinity.
  affinity: {}
  # The Pods' priorityClassName.
  priorityClassName: ""
  # More egress rules, for PostgreSQL servers on another port than 5432. For example: `[{ports: [{port: 6432}]}]`
  extraEgress: []

certificates:
  # Who signs the webhook's certificate: `self-managed` (the controller), `cert-manager` (which must be installed), or
  # `files` (you create the Secret covenant-webhook-tls and set `ca`).
  variant: self-managed
  # For `files`: the certificate of your CA, in PEM.
  ca: ""

# Keeps the passwords of databases in OpenBao or Vault instead of Secrets. Needs the External Secrets Operator.
openbao:
  enabled: false
  # The server's URL. For example: `https://openbao-active.openbao.svc:8200`
  address: ""
  # The certificate of the CA that signed the server's certificate, in PEM.
  ca: ""

# Lets the controller restart the workloads of contracts with rotation.restartOnChange.
restarts:
  enabled: false

# Gives labelled Pods the variables of contracts with injection.mode EnvVars. Such Pods are created only while the webhook runs.
injection:
  enabled: false

# Refuses a sync of the External Secrets Operator that would spoil a good value of a contract with the label guard-syncs.
syncGuard:
  enabled: false

# Lets a namespace use only the Instances and Databases on which it has the verb use.
usePolicy:
  enabled: false

# Warns at kubectl apply when a Secret lacks a key that a contract requires. The write is never refused.
warnings:
  enabled: false

rbac:
  # With false, you bind the controller's roles for Secrets and workloads yourself, in each namespace that takes part.
  clusterWide: true

crds:
  # Leaves the CustomResourceDefinitions in place at `helm uninstall`. Deleting them deletes all objects of Covenant's kinds.
  keep: true

# Keeps one webhook Pod running while nodes are drained. Turn it off in a cluster with one node.
podDisruptionBudget:
  enabled: true

networkPolicy:
  # Installs a NetworkPolicy for each of the two Deployments.
  enabled: true

monitoring:
  # A PodMonitor and alert rules. Needs the Prometheus Operator.
  enabled: false
  # Labels by which your Prometheus selects them.
  labels: {}
  # The namespace of your Prometheus, which the NetworkPolicies let in.
  namespace: monitoring
