# Without key rules the policy covers every key.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: CHANGE_ME_TO_A_RANDOM_STRING, B: '${DATABASE_PASSWORD}', UNDECLARED: <no value>}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [is a placeholder]}
    Ready: False KeysInvalid
  violations: [{key: A, rule: plausibility}, {key: B, rule: plausibility}, {key: UNDECLARED, rule: plausibility}]
