# A word without quotes is not JSON.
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
    stringData: {KEY: text}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['"KEY" is not valid JSON']}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
