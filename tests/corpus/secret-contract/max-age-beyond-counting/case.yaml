# A duration that overflows in Go is invalid.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "9999999h"}
expect:
  faults:
  - rule: contract/max-age
    field: spec.rotation.maxAge
    message: 'Invalid value: "9999999h": must be a Go duration (e.g. ''720h''): time: invalid duration "9999999h"'
  conditions: InvalidSpec
