# Workloads are evaluated although there is no Secret.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]
facts:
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
    SecretExists: False SecretNotFound
    KeysValid: Unknown SecretNotFound
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: False SecretNotFound
  offline:
    SecretExists: Unknown NotInInput
    KeysValid: Unknown NotInInput
    Ready: Unknown NotInInput
