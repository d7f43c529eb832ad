# A declared time longer ago than maxAge.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY}]
    rotation: {maxAge: "24h"}
    policy: {requireRotationPolicy: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web, annotations: {secrets.codepop.tech/rotated-at: "$(now-25h)"}}
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    RotationPolicySatisfied: {is: False MaxAgeExceeded, says: [longer ago than, "rotate the Secret's value first"]}
    Ready: False MaxAgeExceeded
