# An empty key is reported only by the schema.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: ""}]
expect:
  faults:
  - rule: contract/bounds
    field: "spec.requiredKeys[0].name"
    message: 'Invalid value: "": spec.requiredKeys[0].name in body should be at least 1 chars long'
  conditions: InvalidSpec
