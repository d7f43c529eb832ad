# A terminating contract still rejects new errors.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web, deletionTimestamp: "$(now)"}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: a, envName: "9BAD"}, {name: b, envName: "8BAD"}]
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web, deletionTimestamp: "$(now)"}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: a, envName: "9BAD"}]
expect:
  faults:
  - rule: contract/env-name-grammar
    field: "spec.requiredKeys[0].envName"
    message: 'Invalid value: "9BAD": a portable environment variable name must consist of letters, digits or ''_'', and must not start with a digit (e.g. ''MY_NAME'',  or ''_name'', regex used for validation is ''[A-Za-z_][A-Za-z0-9_]*'')'
    severity: warning
  - rule: contract/env-name-grammar
    field: "spec.requiredKeys[1].envName"
    message: 'Invalid value: "8BAD": a portable environment variable name must consist of letters, digits or ''_'', and must not start with a digit (e.g. ''MY_NAME'',  or ''_name'', regex used for validation is ''[A-Za-z_][A-Za-z0-9_]*'')'
  conditions: InvalidSpec
