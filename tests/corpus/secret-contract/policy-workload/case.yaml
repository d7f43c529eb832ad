# A list without entries is not a workload.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: []
    policy: {requireWorkloadReference: true}
expect:
  faults:
  - rule: contract/policy-requires-config
    field: spec.workloadRefs
    message: "Required value: required by policy.requireWorkloadReference"
  conditions: InvalidSpec
