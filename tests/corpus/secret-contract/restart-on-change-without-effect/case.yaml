# A contract that asks for restarts of a CronJob alone is admitted with a warning.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: USER}]
    workloadRefs: [{apiVersion: batch/v1, kind: CronJob, name: web}]
    rotation: {restartOnChange: true}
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
  faults:
  - rule: contract/restart-on-change
    field: "spec.rotation.restartOnChange"
    message: 'Invalid value: true: has no effect; CronJobs, Jobs and workloads with consumption ImagePull are never restarted'
    severity: warning
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
