# The error is on the explicit envName, regardless of order.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: b, envName: TOKEN}, {name: TOKEN}]
expect:
  faults:
  - rule: contract/env-name-unique
    field: "spec.requiredKeys[0].envName"
    message: 'Duplicate value: "TOKEN"'
  conditions: InvalidSpec
