# The same error at another workload is new.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: other, containers: [App]}]
old:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, containers: [App]}]
expect:
  faults:
  - rule: contract/container-name
    field: "spec.workloadRefs[0].containers[0]"
    message: 'Invalid value: "App": a lowercase RFC 1123 label must consist of lower case alphanumeric characters or ''-'', and must start and end with an alphanumeric character (e.g. ''my-name'',  or ''123-abc'', regex used for validation is ''[a-z0-9]([-a-z0-9]*[a-z0-9])?'')'
  conditions: InvalidSpec
