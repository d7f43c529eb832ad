# With an envName the key can be taken alone.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: tls.crt, envName: CERTIFICATE}]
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
          - {name: app, env: [{name: CERTIFICATE, valueFrom: {secretKeyRef: {name: web, key: tls.crt}}}]}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
keeps: [contract/non-portable-key]
