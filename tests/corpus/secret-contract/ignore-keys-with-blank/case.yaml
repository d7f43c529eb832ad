# An ignored key is a key of a Secret. The list needs no restartOnChange.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    rotation: {ignoreKeys: [HASH, a b]}
expect:
  faults:
  - rule: contract/key-name
    field: "spec.rotation.ignoreKeys[1]"
    message: 'Invalid value: "a b": a valid config key must consist of alphanumeric characters, ''-'', ''_'' or ''.'' (e.g. ''key.name'',  or ''KEY_NAME'',  or ''key-name'', regex used for validation is ''[-._a-zA-Z0-9]+'')'
  conditions: InvalidSpec
