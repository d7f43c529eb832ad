# A single dot is not a key.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: "."}]
expect:
  faults:
  - rule: contract/key-name
    field: "spec.requiredKeys[0].name"
    message: 'Invalid value: ".": must not be ''.'''
  conditions: InvalidSpec
