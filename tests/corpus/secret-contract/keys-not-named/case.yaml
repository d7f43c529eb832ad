# Keys that no rule names are not evaluated.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: a value, other: "", third: x}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
