# The lower bound is part of the error: raising it makes a new one.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 6, maxLength: 3}]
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
    message: "Invalid value: 3: must be greater than or equal to minLength (6)"
  conditions: InvalidSpec
