# A Secret that is being deleted is evaluated until it is gone.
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
    metadata: {name: web, deletionTimestamp: "$(now)"}
    stringData: {KEY: a value}
expect:
  conditions:
    SecretExists: True SecretTerminating
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
