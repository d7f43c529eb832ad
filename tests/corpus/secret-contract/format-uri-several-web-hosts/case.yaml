# Web addresses have one host.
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
    stringData: {KEY: "https://a.example.com:443,b.example.com:443/"}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [its host or port is invalid]}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
