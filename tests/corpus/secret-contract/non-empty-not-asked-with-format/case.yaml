# An empty value is not JSON, though it may be empty.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, nonEmpty: false, format: JSON}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: ""}
expect:
  conditions:
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
