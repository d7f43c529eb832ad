# A mode that this version does not know may belong to a later one.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    injection: {mode: Enabled}
expect:
  faults:
  - rule: contract/injection-mode
    field: spec.injection.mode
    message: 'Invalid value: "Enabled": must be Disabled or EnvVars'
  conditions: NotSupported
