# A value that the forbidden pattern does not match is valid.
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
    stringData: {KEY: sk_live_0123456789}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
keeps: [forbiddenPattern]
