# A variable that is used above its entry stays as it is written.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}, {name: PASSWORD}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]
    policy: {requireWorkloadReference: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app, PASSWORD: long/enough}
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
            - {name: URL, value: "postgres://$(USER):$(PASSWORD)@db:5432/app"}
            - {name: USER, valueFrom: {secretKeyRef: {name: web, key: USER}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: web, key: PASSWORD}}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: True WorkloadsReferenceSecret, says: [before its definition, percent-encoded]}
    Ready: True ContractSatisfied
