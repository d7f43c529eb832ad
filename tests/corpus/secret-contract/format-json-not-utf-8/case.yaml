# Bytes that are not UTF-8 are not JSON.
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
    data: {KEY: Iv8i}
expect:
  conditions:
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
