# A changed number is a new error, even if it is closer to valid.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 5, maxLength: 4}]
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 5, maxLength: 3}]
expect:
  faults:
  - rule: contract/length-bounds
    field: "spec.requiredKeys[0].maxLength"
    message: "Invalid value: 4: must be greater than or equal to minLength (5)"
  conditions: InvalidSpec
