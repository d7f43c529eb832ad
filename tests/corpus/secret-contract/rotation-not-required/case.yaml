# A check that no policy requires is reported but does not affect Ready.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY}]
    rotation: {maxAge: "24h"}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web, annotations: {secrets.codepop.tech/rotated-at: "$(now-25h)"}}
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    RotationPolicySatisfied: False MaxAgeExceeded
    Ready: True ContractSatisfied
