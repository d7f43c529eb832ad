# A space cannot separate date and time.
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
    metadata: {name: web, annotations: {secrets.codepop.tech/rotated-at: "2026-10-10 08:00:00Z"}}
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    RotationPolicySatisfied: False RotationTimeInvalid
    Ready: False RotationTimeInvalid
