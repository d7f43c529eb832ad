# A block on one line, as a variable often holds it, is not PEM.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, format: PEM}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: "-----BEGIN CERTIFICATE----- aGVsbG8= -----END CERTIFICATE----- "}
expect:
  conditions:
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
