# A pattern too long in characters is one error, not two.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: {$repeat: a, $times: 1025}}]
expect:
  faults:
  - rule: contract/bounds
    field: "spec.requiredKeys[0].pattern"
    message: "Too long: may not be more than 1024 bytes"
  conditions: InvalidSpec
