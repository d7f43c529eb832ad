image:
  repository: covenant
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…; pins the image whatever the tag points to.
  digest: ""
  pullPolicy: ""
# For example: [{name: my-registry}]
imagePullSecrets: []

# Labels for all objects and Pods.
commonLabels: {}

# Flags for both programs, without the dashes. A list repeats the flag. For example:
#   log-level: debug
#   credential-path: [kubernetes/legacy-orders, kubernetes/billing]
flags: {}

webhook:
  replicas: 2
  # `covenant-webhook --help` lists them.
  flags: {}
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 160Mi}
  podAnnotations: {}
  podLabels: {}
  # Merged into the default. On OpenShift, which chooses the user itself, set runAsUser, runAsGroup and fsGroup to null.
  podSecurityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  # More egress rules for the NetworkPolicy. For example: [{ports: [{port: 4318}]}]
  extraEgress: []

controller:
  replicas: 1
  # `covenant-controller --help` lists them.
  flags: {}
  resources:
    requests: {cpu: 50m, memory: 256Mi}
    limits: {memory: 256Mi}
  podAnnotations: {}
  podLabels: {}
  podSecurityContext: {runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""
  # For PostgreSQL servers on another port than 5432. For example: [{ports: [{port: 6432}]}]
  extraEgress: []

certificates:
  # Who signs the webhook's certificate:
  #   self-managed  the controller
  #   cert-manager  cert-manager, which must be installed
  #   files         you: create the Secret covenant-webhook-tls, and set `ca`
  variant: self-managed
  # The certificate of your authority, in PEM.
  ca: ""

# Keeps the passwords of databases in OpenBao or Vault instead of Secrets. Needs the External Secrets Operator.
openbao:
  enabled: false
  # For example: https://openbao-active.openbao.svc:8200
  address: ""
  # The certificate of the authority that signed the server's, in PEM.
  ca: ""

# Lets the controller restart the workloads of contracts with rotation.restartOnChange.
restarts:
  enabled: false

# Gives labelled Pods the variables of contracts with injection.mode EnvVars. Such Pods are created only while the webhook runs.
injection:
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
  enabled: true

monitoring:
  # A PodMonitor and alert rules. Needs the Prometheus Operator.
  enabled: false
  # Labels by which your Prometheus selects them.
  labels: {}
  # The namespace of your Prometheus, which the NetworkPolicies let in.
  namespace: monitoring
