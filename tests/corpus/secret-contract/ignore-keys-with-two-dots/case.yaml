# An ignored key is a key of a Secret. The list needs no restartOnChange.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {ignoreKeys: [HASH, ..data]}
expect:
  faults:
  - rule: contract/key-name
    field: "spec.rotation.ignoreKeys[1]"
    message: 'Invalid value: "..data": must not start with ''..'''
  conditions: InvalidSpec
