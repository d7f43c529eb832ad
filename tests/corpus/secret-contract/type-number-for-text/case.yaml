# A number in a string field is one error: the field is not also reported as missing.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: TOKEN, envName: 5}, {name: KEY, envName: TOKEN}]
    rotation: {maxAge: 24, rotatedAtAnnotation: example.com/rotated-at}
    policy: {requireRotationPolicy: true}
expect:
  faults:
  - rule: contract/type
    field: "spec.requiredKeys[0].envName"
    message: 'Invalid value: "integer": spec.requiredKeys[0].envName in body must be of type string: "integer"'
  - rule: contract/type
    field: spec.rotation.maxAge
    message: 'Invalid value: "integer": spec.rotation.maxAge in body must be of type string: "integer"'
  conditions: InvalidSpec
