# A Secret without a type is Opaque.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web, type: Opaque}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {USER: app}
expect:
  conditions:
    KeysValid: True NoRules
    Ready: True ContractSatisfied
