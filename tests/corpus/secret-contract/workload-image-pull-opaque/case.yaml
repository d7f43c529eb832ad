# The kubelet ignores a pull Secret of the type Opaque.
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
    WorkloadsConfigured: {is: False ReferenceMissing, says: ['ignores pull Secrets of the type "Opaque"']}
    Ready: False ReferenceMissing
  workloadFindings:
  - {kind: Deployment, name: web, container: "", reason: NotAPullSecret}
