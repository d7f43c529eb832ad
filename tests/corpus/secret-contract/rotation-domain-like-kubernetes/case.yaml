# A domain that merely ends in the same letters is not reserved.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY}]
    rotation: {maxAge: "24h", rotatedAtAnnotation: notkubernetes.io/rotated-at}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web, annotations: {notkubernetes.io/rotated-at: "$(now-1h)"}}
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    RotationPolicySatisfied: True WithinMaxAge
    Ready: True ContractSatisfied
keeps: [contract/rotated-at-annotation]
