# A value that is valid after one more decoding was encoded twice.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, format: JSON}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: eyJpZCI6Im1hZGUtdXAifQ==}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [after decoding base64 once more]}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
