# Every byte that is not UTF-8 is one character.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: "^..$"}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    data: {KEY: "4oI="}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
keeps: [pattern]
