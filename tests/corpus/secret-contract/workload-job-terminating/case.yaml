# A Job that is being deleted counts as gone.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: batch/v1, kind: Job, name: web}]
    policy: {requireWorkloadReference: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app}
  workloads:
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: web, deletionTimestamp: $(now)}
    spec:
      template: {spec: {containers: [{name: app}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
