# Every rule of a key is reported.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 5, pattern: "^b", format: URI}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: abc}
expect:
  conditions:
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}, {key: KEY, rule: minLength}, {key: KEY, rule: pattern}]
