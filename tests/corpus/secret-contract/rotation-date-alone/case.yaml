# A date is not a time.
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
    metadata: {name: web, annotations: {secrets.codepop.tech/rotated-at: "2026-10-10"}}
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    RotationPolicySatisfied: {is: False RotationTimeInvalid, says: [declared, not an RFC 3339 time]}
    Ready: False RotationTimeInvalid
