# Included and not listed, all of them are checked.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, includeInitContainers: true}]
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
          initContainers: [{name: migrate}]
          containers:
          - {name: app, env: [{name: USER, valueFrom: {secretKeyRef: {name: web, key: USER}}}]}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False ReferenceMissing
    Ready: True ContractSatisfied
  workloadFindings:
  - {kind: Deployment, name: web, container: migrate, key: USER, reason: ReferenceMissing}
