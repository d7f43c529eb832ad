# An immutable Secret is evaluated as any other.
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
    immutable: true
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
