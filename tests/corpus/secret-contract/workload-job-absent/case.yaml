# A Job that is gone is not an error, and the condition says that it was not checked.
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
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: True WorkloadsReferenceSecret, says: ['Note: Job "web" is not checked']}
    Ready: True ContractSatisfied
  offline: {WorkloadsConfigured: Unknown NotInInput, Ready: Unknown NotInInput}
