# One field can break two rules; both are reported.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 1, maxLength: 0}]
expect:
  faults:
  - rule: contract/non-empty-max-length
    field: "spec.requiredKeys[0].maxLength"
    message: "Invalid value: 0: must be at least 1 unless nonEmpty is false"
  - rule: contract/length-bounds
    field: "spec.requiredKeys[0].maxLength"
    message: "Invalid value: 0: must be greater than or equal to minLength (1)"
  conditions: InvalidSpec
