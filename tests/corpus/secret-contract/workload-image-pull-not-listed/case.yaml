# A container that takes the Secret does not make it a pull Secret.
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
      template: {spec: {containers: [{name: app, envFrom: [{secretRef: {name: web}}]}]}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    WorkloadsConfigured: {is: False ReferenceMissing, says: [in imagePullSecrets, ServiceAccount]}
    Ready: False ReferenceMissing
  workloadFindings:
  - {kind: Deployment, name: web, container: "", reason: ReferenceMissing}
