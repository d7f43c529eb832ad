# A JSON value has no PEM certificate.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: ca.crt, format: JSON, minValidity: 720h}]
expect:
  faults:
  - rule: contract/min-validity
    field: "spec.requiredKeys[0].minValidity"
    message: 'Forbidden: may be set only for a value in PEM; remove it, or set format to PEM'
  conditions: InvalidSpec
