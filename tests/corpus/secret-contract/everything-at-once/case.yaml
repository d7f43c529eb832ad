# Every error is reported in one answer, in the order of the fields.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: Not_A_Name}
    requiredKeys:
    - {name: a b, minLength: 5, maxLength: 3, pattern: "(", envName: "9"}
    - {name: c, envName: X}
    - {name: d, envName: X}
    externalSecretRef: {name: Web, apiVersion: v1}
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: we_b, containers: [App]}]
    injection: {mode: Enabled}
    rotation: {restartOnChange: true, maxAge: "30d", rotatedAtAnnotation: rotated-at}
expect:
  faults:
  - rule: contract/secret-name
    field: spec.secretRef.name
    message: 'Invalid value: "Not_A_Name": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
  - rule: contract/key-name
    field: "spec.requiredKeys[0].name"
    message: 'Invalid value: "a b": a valid config key must consist of alphanumeric characters, ''-'', ''_'' or ''.'' (e.g. ''key.name'',  or ''KEY_NAME'',  or ''key-name'', regex used for validation is ''[-._a-zA-Z0-9]+'')'
  - rule: contract/length-bounds
    field: "spec.requiredKeys[0].maxLength"
    message: "Invalid value: 3: must be greater than or equal to minLength (5)"
  - rule: contract/pattern
    field: "spec.requiredKeys[0].pattern"
    message: 'Invalid value: "(": must be a Go regular expression: error parsing regexp: missing closing ): `(`'
  - rule: contract/env-name-grammar
    field: "spec.requiredKeys[0].envName"
    message: 'Invalid value: "9": a portable environment variable name must consist of letters, digits or ''_'', and must not start with a digit (e.g. ''MY_NAME'',  or ''_name'', regex used for validation is ''[A-Za-z_][A-Za-z0-9_]*'')'
  - {rule: contract/env-name-unique, field: "spec.requiredKeys[2].envName", message: 'Duplicate value: "X"'}
  - rule: contract/external-secret-name
    field: spec.externalSecretRef.name
    message: 'Invalid value: "Web": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
  - rule: contract/external-secret-version
    field: spec.externalSecretRef.apiVersion
    message: 'Unsupported value: "v1": supported values: "external-secrets.io/v1", "external-secrets.io/v1beta1"'
  - rule: contract/workload-name
    field: "spec.workloadRefs[0].name"
    message: 'Invalid value: "we_b": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character (e.g. ''example.com'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*'')'
  - rule: contract/container-name
    field: "spec.workloadRefs[0].containers[0]"
    message: 'Invalid value: "App": a lowercase RFC 1123 label must consist of lower case alphanumeric characters or ''-'', and must start and end with an alphanumeric character (e.g. ''my-name'',  or ''123-abc'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?'')'
  - rule: contract/injection-mode
    field: spec.injection.mode
    message: 'Invalid value: "Enabled": must be Disabled or EnvVars'
  - rule: contract/max-age
    field: spec.rotation.maxAge
    message: 'Invalid value: "30d": must be a Go duration (e.g. ''720h''): time: unknown unit "d" in duration "30d"'
  - rule: contract/rotated-at-annotation
    field: spec.rotation.rotatedAtAnnotation
    message: 'Invalid value: "rotated-at": must have a prefix (e.g. ''example.com/rotated-at'')'
  conditions: InvalidSpec
