# An annotation alone is not a rotation policy.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {restartOnChange: false}
    policy: {requireRotationPolicy: true}
expect:
  faults:
  - rule: contract/policy-requires-config
    field: spec.rotation.maxAge
    message: "Required value: required by policy.requireRotationPolicy"
  conditions: InvalidSpec
