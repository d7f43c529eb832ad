# Every rule of the key is reported beside it.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER, minLength: 9}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    data: {USER: YQBi}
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
    KeysValid: False KeysInvalid
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: False KeysInvalid
  violations: [{key: USER, rule: minLength}, {key: USER, rule: representation}]
