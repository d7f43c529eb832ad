# The pod needs the containers that are not selected too.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, containers: [app]}]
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
          - {name: app, volumeMounts: [{name: v, mountPath: /v}]}
          - {name: proxy, env: [{name: USER, valueFrom: {secretKeyRef: {name: web, key: USER}}}]}
          volumes: [{name: v, secret: {secretName: web}}]
expect:
  conditions:
    KeysValid: False KeysInvalid
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: False KeysInvalid
  violations: [{key: USER, rule: representation}]
