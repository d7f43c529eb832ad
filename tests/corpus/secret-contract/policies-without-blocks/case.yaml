# All three policies without what they require are three errors.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    policy:
      requireExternalSecretReady: true
      requireWorkloadReference: true
      requireRotationPolicy: true
expect:
  faults:
  - rule: contract/policy-requires-config
    field: spec.externalSecretRef
    message: "Required value: required by policy.requireExternalSecretReady"
  - rule: contract/policy-requires-config
    field: spec.workloadRefs
    message: "Required value: required by policy.requireWorkloadReference"
  - rule: contract/policy-requires-config
    field: spec.rotation.maxAge
    message: "Required value: required by policy.requireRotationPolicy"
  conditions: InvalidSpec
