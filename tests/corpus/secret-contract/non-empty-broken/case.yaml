# An empty value breaks nonEmpty alone; no other rule of the key is reported beside it.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, minLength: 3, pattern: "^a", format: JSON}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: ""}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['"KEY" is empty']}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: nonEmpty}]
