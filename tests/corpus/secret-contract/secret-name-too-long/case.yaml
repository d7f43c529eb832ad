# A name of 254 characters is one error: the syntax check does not repeat the length limit.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: {$repeat: a, $times: 254}}
expect:
  faults:
  - {rule: contract/bounds, field: spec.secretRef.name, message: "Too long: may not be more than 253 bytes"}
  conditions: InvalidSpec
