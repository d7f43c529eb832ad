# Together with another error, an unknown enum value is an error too.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, format: XML, minLength: 5, maxLength: 3}]
expect:
  faults:
  - rule: contract/length-bounds
    field: "spec.requiredKeys[0].maxLength"
    message: "Invalid value: 3: must be greater than or equal to minLength (5)"
  - rule: contract/enum
    field: "spec.requiredKeys[0].format"
    message: 'Unsupported value: "XML": supported values: "None", "JSON", "URI", "PEM"'
  conditions: InvalidSpec
