# An empty name is reported only by the schema, not again by the syntax check.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: ""}
expect:
  faults:
  - rule: contract/bounds
    field: spec.secretRef.name
    message: 'Invalid value: "": spec.secretRef.name in body should be at least 1 chars long'
  conditions: InvalidSpec
