# Each of several workloads is evaluated as it is declared.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs:
    - {apiVersion: apps/v1, kind: Deployment, name: b}
    - {apiVersion: apps/v1, kind: Deployment, name: a}
    - {apiVersion: apps/v1, kind: DaemonSet, name: a}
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
      template:
        spec:
          containers:
          - {name: app, env: [{name: USER, valueFrom: {secretKeyRef: {name: web, key: USER}}}]}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: b}
    spec:
      template: {spec: {containers: [{name: app}]}}
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: {name: a}
    spec:
      template: {spec: {containers: [{name: app}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False ReferenceMissing
    Ready: True ContractSatisfied
  workloadFindings:
  - {kind: DaemonSet, name: a, container: app, key: USER, reason: ReferenceMissing}
  - {kind: Deployment, name: b, container: app, key: USER, reason: ReferenceMissing}
