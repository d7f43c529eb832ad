# A prefix can make a good variable of a key that is none.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: "1st"}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, consumption: EnvVars}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {"1st": x}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template: {spec: {containers: [{name: app, envFrom: [{prefix: A_, secretRef: {name: web}}]}]}}
expect:
  faults:
  - rule: contract/non-portable-key
    field: "spec.requiredKeys[0].name"
    message: '"1st": is not a portable variable name; give it an envName if a shell must read or pass it on'
    severity: warning
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
