# A forbidden pattern matches anywhere in the value.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: "^sk_", forbiddenPattern: "_test_"}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: sk_test_0123456789}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['"KEY" matches the rule''s forbiddenPattern']}
    Ready: False KeysInvalid
  violations: [{key: KEY, rule: forbiddenPattern}]
