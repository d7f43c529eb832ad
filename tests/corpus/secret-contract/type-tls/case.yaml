# Every other type is evaluated.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: tls.crt, format: PEM}, {name: tls.key, format: PEM}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    type: kubernetes.io/tls
    stringData:
      tls.crt: "-----BEGIN CERTIFICATE-----\naGVsbG8=\n-----END CERTIFICATE-----\n"
      tls.key: "-----BEGIN PRIVATE KEY-----\naGVsbG8=\n-----END PRIVATE KEY-----\n"
expect:
  conditions:
    KeysValid: True RulesSatisfied
    Ready: True ContractSatisfied
keeps: [format]
