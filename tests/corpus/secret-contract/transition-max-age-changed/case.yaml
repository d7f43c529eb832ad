# An age in days may not be replaced by another.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "7d"}
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "30d"}
expect:
  faults:
  - rule: contract/max-age
    field: spec.rotation.maxAge
    message: 'Invalid value: "7d": must be a Go duration (e.g. ''168h''): time: unknown unit "d" in duration "7d"'
  conditions: InvalidSpec
