# The wrong type is reported together with broken key rules.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web, type: kubernetes.io/dockerconfigjson}
    requiredKeys: [{name: USER, minLength: 8}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app}
expect:
  conditions:
    KeysValid: {is: False TypeMismatch, says: ['has the type "Opaque", not "kubernetes.io/dockerconfigjson"', fewer than 8]}
    Ready: False TypeMismatch
  violations: [{key: USER, rule: minLength}]
