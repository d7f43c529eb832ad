# An empty envName is reported only by the schema.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, envName: ""}]
expect:
  faults:
  - rule: contract/bounds
    field: "spec.requiredKeys[0].envName"
    message: 'Invalid value: "": spec.requiredKeys[0].envName in body should be at least 1 chars long'
  conditions: InvalidSpec
