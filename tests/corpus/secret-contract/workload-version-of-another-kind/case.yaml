# Version and kind are each known, but do not belong together.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{apiVersion: apps/v1, kind: CronJob, name: web}]
expect:
  faults:
  - rule: contract/workload-version
    field: "spec.workloadRefs[0].apiVersion"
    message: 'Invalid value: "apps/v1": must be batch/v1 for a CronJob'
  conditions: InvalidSpec
