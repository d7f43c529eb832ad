# An empty annotation is reported only by the schema.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {maxAge: "24h", rotatedAtAnnotation: ""}
expect:
  faults:
  - rule: contract/bounds
    field: spec.rotation.rotatedAtAnnotation
    message: 'Invalid value: "": spec.rotation.rotatedAtAnnotation in body should be at least 1 chars long'
  conditions: InvalidSpec
