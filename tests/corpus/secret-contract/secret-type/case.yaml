# The Secret has the required type.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web, type: kubernetes.io/dockerconfigjson}
    requiredKeys: [{name: .dockerconfigjson, format: JSON}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    type: kubernetes.io/dockerconfigjson
    stringData: {.dockerconfigjson: '{"auths": {}}'}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
