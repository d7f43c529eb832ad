# One rule more than 256 is one error.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: {$each: {name: "key-$n"}, $times: 257}
expect:
  faults:
  - {rule: contract/bounds, field: spec.requiredKeys, message: "Too many: 257: must have at most 256 items"}
  conditions: InvalidSpec
