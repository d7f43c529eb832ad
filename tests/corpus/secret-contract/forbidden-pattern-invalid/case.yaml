# A forbidden pattern has the syntax of any other.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, forbiddenPattern: "a(?=b)"}]
expect:
  faults:
  - rule: contract/pattern
    field: "spec.requiredKeys[0].forbiddenPattern"
    message: 'Invalid value: "a(?=b)": must be a Go regular expression: error parsing regexp: invalid or unsupported Perl syntax: `(?=`'
  conditions: InvalidSpec
