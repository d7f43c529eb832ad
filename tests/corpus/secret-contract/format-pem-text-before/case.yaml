# No text may stand around the blocks.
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
    stringData:
      KEY: "subject=/CN=a\n-----BEGIN CERTIFICATE-----\naGVsbG8=\n-----END CERTIFICATE-----\n"
expect:
  conditions:
    KeysValid:
      is: False KeysInvalid
      says: ['"KEY" does not consist solely of PEM blocks']
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: format}]
