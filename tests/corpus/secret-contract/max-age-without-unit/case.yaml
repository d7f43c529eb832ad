# A number alone is not a duration.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "720"}
expect:
  faults:
  - rule: contract/max-age
    field: spec.rotation.maxAge
    message: 'Invalid value: "720": must be a Go duration (e.g. ''720h''): time: missing unit in duration "720"'
  conditions: InvalidSpec
