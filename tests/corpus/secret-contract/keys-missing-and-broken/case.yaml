# Missing keys and violations are reported together.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: gone}, {name: KEY, minLength: 10}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: short}
expect:
  conditions:
    KeysValid:
      is: False KeysInvalid
      says: ['1 required key is missing: "gone"; 1 rule is broken: "KEY" has fewer than 10 bytes.']
    Ready: False KeysInvalid
  missingKeys: [gone]
  violations: [{key: KEY, rule: minLength}]
