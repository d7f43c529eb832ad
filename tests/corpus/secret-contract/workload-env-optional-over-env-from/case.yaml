# An optional reference changes nothing where envFrom has set the same value.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: tls.crt}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, consumption: EnvVars}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {tls.crt: made-up-certificate}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template:
        spec:
          containers:
          - name: app
            envFrom: [{secretRef: {name: web}}]
            env: [{name: tls.crt, valueFrom: {secretKeyRef: {name: web, key: tls.crt, optional: true}}}]
expect:
  faults:
  - rule: contract/non-portable-key
    field: "spec.requiredKeys[0].name"
    message: '"tls.crt": is not a portable variable name; give it an envName if a shell must read or pass it on'
    severity: warning
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
