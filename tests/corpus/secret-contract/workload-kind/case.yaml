# A ReplicaSet is not a workload of this version.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{apiVersion: apps/v1, kind: ReplicaSet, name: web}]
expect:
  faults:
  - rule: contract/enum
    field: "spec.workloadRefs[0].kind"
    message: 'Unsupported value: "ReplicaSet": supported values: "Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job"'
  conditions: NotSupported
