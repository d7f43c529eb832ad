# A Job is checked while it exists.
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
    metadata: {name: web}
    spec:
      template: {spec: {containers: [{name: app}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: False ReferenceMissing, says: ['Job "web"']}
    Ready: False ReferenceMissing
  workloadFindings:
  - {kind: Job, name: web, container: app, key: USER, reason: ReferenceMissing}
