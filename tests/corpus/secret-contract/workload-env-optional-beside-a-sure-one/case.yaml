# The container cannot start without the key, so the optional reference is as reliable as the other.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER, envName: LOGIN}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, consumption: EnvVars}]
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
          - name: app
            env:
            - {name: A, valueFrom: {secretKeyRef: {name: web, key: USER}}}
            - {name: LOGIN, valueFrom: {secretKeyRef: {name: web, key: USER, optional: true}}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
keeps: [OptionalReference]
