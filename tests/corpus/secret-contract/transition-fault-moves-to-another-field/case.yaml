# An old error of one field excuses no other field.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "30d"}
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, envName: "9BAD"}]
expect:
  faults:
  - rule: contract/max-age
    field: spec.rotation.maxAge
    message: 'Invalid value: "30d": must be a Go duration (e.g. ''720h''): time: unknown unit "d" in duration "30d"'
  conditions: InvalidSpec
