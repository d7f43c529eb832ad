# Workloads are those of apps/v1 and batch/v1.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{apiVersion: apps/v1beta1, kind: Deployment, name: web}]
expect:
  faults:
  - rule: contract/enum
    field: "spec.workloadRefs[0].apiVersion"
    message: 'Unsupported value: "apps/v1beta1": supported values: "apps/v1", "batch/v1"'
  conditions: NotSupported
