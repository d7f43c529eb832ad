# Injection needs a variable for each key, and containers that take variables.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: TOKEN}, {name: ca.crt}, {name: tls.key, envName: KEY}]
    workloadRefs:
    - {apiVersion: apps/v1, kind: Deployment, name: web, consumption: EnvVars}
    - {apiVersion: apps/v1, kind: Deployment, name: files, containers: [app], consumption: Volume}
    injection: {mode: EnvVars}
expect:
  faults:
  - rule: contract/injection
    field: spec.requiredKeys[1].envName
    message: 'Required value: injection.mode EnvVars needs an envName for a key whose name is not a portable variable name'
  - rule: contract/injection
    field: spec.workloadRefs[0].containers
    message: 'Required value: injection.mode EnvVars needs a list of containers, so that no sidecar gets the Secret'
  - rule: contract/injection
    field: spec.workloadRefs[1].consumption
    message: 'Invalid value: "Volume": must be EnvVars or Any with injection.mode EnvVars; list this workload in a second contract without injection'
  conditions: InvalidSpec
