# Its errors are reported although it is being deleted.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 10}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web, deletionTimestamp: "$(now)"}
    stringData: {KEY: short}
expect:
  conditions:
    SecretExists: True SecretTerminating
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: minLength}]
