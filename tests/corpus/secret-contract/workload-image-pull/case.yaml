# A pull Secret only has to be listed; no container needs its keys.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: .dockerconfigjson, format: JSON}]
    workloadRefs: [{apiVersion: apps/v1, kind: Deployment, name: web, consumption: ImagePull}]
    policy: {requireWorkloadReference: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    type: kubernetes.io/dockerconfigjson
    stringData: {.dockerconfigjson: '{"auths": {}}'}
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template: {spec: {containers: [{name: app}], imagePullSecrets: [{name: web}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: True WorkloadsReferenceSecret, says: [imagePullSecrets]}
    Ready: True ContractSatisfied
keeps: [NotAPullSecret]
