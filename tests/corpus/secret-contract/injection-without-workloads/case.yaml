# Injection without a workload is a mistake.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: TOKEN}]
    injection: {mode: EnvVars}
expect:
  faults:
  - rule: contract/injection
    field: spec.workloadRefs
    message: 'Required value: injection.mode EnvVars needs the workloads to inject into'
  conditions: InvalidSpec
