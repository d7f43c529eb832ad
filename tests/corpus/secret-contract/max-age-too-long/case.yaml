# An age of more than 64 characters is one error.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: {$repeat: "1d", $times: 33}}
expect:
  faults:
  - {rule: contract/bounds, field: spec.rotation.maxAge, message: "Too long: may not be more than 64 bytes"}
  conditions: InvalidSpec
