# A path with a variable cannot be resolved.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, consumption: Volume}]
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
            env: [{name: FILE, value: USER}]
            volumeMounts: [{name: v, mountPath: /v, subPathExpr: "$(FILE)"}]
          volumes: [{name: v, secret: {secretName: web}}]
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False ReferenceMissing
    Ready: True ContractSatisfied
  workloadFindings:
  - {kind: Deployment, name: web, container: app, key: USER, reason: ReferenceMissing}
