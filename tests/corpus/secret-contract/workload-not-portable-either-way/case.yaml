# Where either way will do, a file is enough, and nothing is warned of.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: tls.crt}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web}]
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
          containers: [{name: app, volumeMounts: [{name: v, mountPath: /v}]}]
          volumes: [{name: v, secret: {secretName: web}}]
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: True WorkloadsReferenceSecret
    Ready: True ContractSatisfied
keeps: [contract/non-portable-key]
