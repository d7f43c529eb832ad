# A pattern that exceeds the step budget gives Unknown.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: "(?:a{0,500}){2}b$"}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: {$repeat: a, $times: 60000}}
expect:
  conditions:
    KeysValid: {is: Unknown EvaluationLimitExceeded, says: [simplify the patterns]}
    Ready: Unknown EvaluationLimitExceeded
