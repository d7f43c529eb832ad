# A key is ignored once.
stored: false
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {ignoreKeys: [HASH, HASH]}
expect:
  faults:
  - {rule: contract/unique, field: "spec.rotation.ignoreKeys[1]", message: 'Duplicate value: "HASH"'}
  conditions: InvalidSpec
