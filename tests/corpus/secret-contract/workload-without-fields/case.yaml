# Everything that a reference lacks is reported at once.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{}]
expect:
  faults:
  - rule: contract/required
    field: "spec.workloadRefs[0].apiVersion"
    message: 'Required value: supported values: "apps/v1", "batch/v1"'
  - rule: contract/required
    field: "spec.workloadRefs[0].kind"
    message: 'Required value: supported values: "Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job"'
  - {rule: contract/required, field: "spec.workloadRefs[0].name", message: Required value}
  conditions: InvalidSpec
