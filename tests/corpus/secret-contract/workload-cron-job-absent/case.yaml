# A CronJob is meant to stay, so a missing one is an error.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: batch/v1, kind: CronJob, name: web}]
    policy: {requireWorkloadReference: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: False WorkloadNotFound
    Ready: False WorkloadNotFound
  offline: {WorkloadsConfigured: Unknown NotInInput, Ready: Unknown NotInInput}
