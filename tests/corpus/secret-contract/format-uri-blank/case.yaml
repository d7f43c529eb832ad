# A blank must be escaped.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, format: URI}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: "https://example.com/a b"}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [its path or query has a character]}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
