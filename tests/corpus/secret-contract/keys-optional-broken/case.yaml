# An optional key that is there is evaluated by all its rules.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, required: false, minLength: 10, format: JSON}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: short}
expect:
  conditions:
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}, {key: KEY, rule: minLength}]
