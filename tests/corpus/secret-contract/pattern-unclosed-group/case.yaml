# An invalid pattern is reported with Go's error message.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: "(https"}]
expect:
  faults:
  - rule: contract/pattern
    field: "spec.requiredKeys[0].pattern"
    message: 'Invalid value: "(https": must be a Go regular expression: error parsing regexp: missing closing ): `(https`'
  conditions: InvalidSpec
