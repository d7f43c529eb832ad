# minValidity is not negative.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: ca.crt, format: PEM, minValidity: -1h}]
expect:
  faults:
  - rule: contract/min-validity
    field: "spec.requiredKeys[0].minValidity"
    message: 'Invalid value: "-1h": must be greater than or equal to 0'
  conditions: InvalidSpec
