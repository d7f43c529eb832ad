# Under the policy a line break at the end of a one-line value is a violation.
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
    stringData: {A: "made-up-token\n", B: "two\nlines\n"}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['"A" ends in a line break']}
    Ready: False KeysInvalid
  violations: [{key: A, rule: plausibility}]
