# A volume that no selected container mounts is not evaluated.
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
          containers: [{name: app}]
          volumes: [{name: v, secret: {secretName: web, items: [{key: USER, path: USER}]}}]
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
keeps: [MandatoryReference]
