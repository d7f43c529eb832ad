# Another pattern that does not compile is a new error.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: "(b"}]
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, pattern: "(a"}]
expect:
  faults:
  - rule: contract/pattern
    field: "spec.requiredKeys[0].pattern"
    message: 'Invalid value: "(b": must be a Go regular expression: error parsing regexp: missing closing ): `(b`'
  conditions: InvalidSpec
