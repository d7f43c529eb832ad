# Every repetition is reported.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: a, envName: TOKEN}, {name: b, envName: TOKEN}, {name: c, envName: TOKEN}]
expect:
  faults:
  - rule: contract/env-name-unique
    field: "spec.requiredKeys[1].envName"
    message: 'Duplicate value: "TOKEN"'
  - rule: contract/env-name-unique
    field: "spec.requiredKeys[2].envName"
    message: 'Duplicate value: "TOKEN"'
  conditions: InvalidSpec
