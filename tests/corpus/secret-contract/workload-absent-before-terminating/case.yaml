# A missing workload takes precedence over a terminating one.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs:
    - {apiVersion: apps/v1, kind: Deployment, name: a}
    - {apiVersion: apps/v1, kind: Deployment, name: gone}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app, PASSWORD: long enough}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: a, deletionTimestamp: "$(now)"}
    spec:
      template:
        spec:
          containers:
          - {name: app, env: [{name: USER, valueFrom: {secretKeyRef: {name: web, key: USER}}}]}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False WorkloadNotFound
    Ready: True ContractSatisfied
  offline: {WorkloadsConfigured: False WorkloadTerminating}
