# A missing reference takes precedence over a missing workload.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs:
    - {apiVersion: apps/v1, kind: Deployment, name: gone}
    - {apiVersion: apps/v1, kind: Deployment, name: a}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app, PASSWORD: long enough}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: a}
    spec:
      template: {spec: {containers: [{name: app}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False ReferenceMissing
    Ready: True ContractSatisfied
  workloadFindings:
  - {kind: Deployment, name: a, container: app, key: USER, reason: ReferenceMissing}
