# A CronJob has its pod template inside its job template.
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
  workloads:
  - apiVersion: batch/v1
    kind: CronJob
    metadata: {name: web}
    spec:
      jobTemplate:
        spec:
          template: {spec: {containers: [{name: app, envFrom: [{secretRef: {name: web}}]}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
keeps: [contract/workload-version]
