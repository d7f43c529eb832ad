# Quotes or a space around a value get only a note, also under the policy.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A}, {name: B}]
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: '"https://example.com/hook"', B: 'made-up-token '}
expect:
  conditions:
    KeysValid: {is: True RulesSatisfied, says: ['"A" has quotes around it', '"B" has a space before or after it']}
    Ready: True ContractSatisfied
