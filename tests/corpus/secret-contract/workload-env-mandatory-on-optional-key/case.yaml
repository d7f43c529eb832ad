# A Pod cannot start if it has a non-optional reference to an optional key that is absent.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER, required: false}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app, PASSWORD: long enough}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template:
        spec:
          containers:
          - {name: app, env: [{name: USER, valueFrom: {secretKeyRef: {name: web, key: USER}}}]}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False ReferenceMissing
    Ready: True ContractSatisfied
  workloadFindings:
  - {kind: Deployment, name: web, container: app, key: USER, reason: MandatoryReference}
