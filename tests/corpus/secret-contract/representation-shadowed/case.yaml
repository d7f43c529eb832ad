# An overwritten key is not checked as a variable.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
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
          - name: app
            env: [{name: USER, value: fixed}]
            envFrom: [{secretRef: {name: web}}]
            volumeMounts: [{name: v, mountPath: /v}]
          volumes: [{name: v, secret: {secretName: web}}]
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
keeps: [representation]
