# A duration that truncates to zero counts as zero.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "0.9ns"}
expect:
  faults:
  - rule: contract/max-age
    field: spec.rotation.maxAge
    message: 'Invalid value: "0.9ns": must be greater than 0'
  conditions: InvalidSpec
