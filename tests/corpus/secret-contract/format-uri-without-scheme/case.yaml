# A host alone is not an absolute URI.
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
    stringData: {KEY: example.com/x}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['"KEY" is not an absolute URI']}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
