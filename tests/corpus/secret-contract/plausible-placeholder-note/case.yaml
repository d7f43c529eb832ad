# A placeholder breaks no rule and gets a note.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A}, {name: B}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: CHANGE_ME_TO_A_RANDOM_STRING, B: '${DATABASE_PASSWORD}', UNDECLARED: <no value>}
expect:
  conditions:
    KeysValid: {is: True RulesSatisfied, says: ['Note: the value of "A", "B" is a placeholder']}
    Ready: True ContractSatisfied
