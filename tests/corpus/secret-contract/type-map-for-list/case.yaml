# A map is not a list.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: {name: KEY}
expect:
  faults:
  - rule: contract/type
    field: spec.requiredKeys
    message: 'Invalid value: "object": spec.requiredKeys in body must be of type array: "object"'
  conditions: InvalidSpec
