# A way of consumption that this version does not know is not supported.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, consumption: Sidecar}]
expect:
  faults:
  - rule: contract/enum
    field: "spec.workloadRefs[0].consumption"
    message: 'Unsupported value: "Sidecar": supported values: "EnvVars", "Volume", "Any", "ImagePull"'
  conditions: NotSupported
