# An error that the stored contract has already is let through with a warning.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: a, envName: "9BAD"}]
    rotation: {maxAge: "24h"}
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: a, envName: "9BAD"}]
expect:
  faults:
  - rule: contract/env-name-grammar
    field: "spec.requiredKeys[0].envName"
    message: 'Invalid value: "9BAD": a portable environment variable name must consist of letters, digits or ''_'', and must not start with a digit (e.g. ''MY_NAME'',  or ''_name'', regex used for validation is ''[A-Za-z_][A-Za-z0-9_]*'')'
    severity: warning
  conditions: InvalidSpec
