# A time in the future is a mistake.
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
    metadata: {name: web, annotations: {secrets.codepop.tech/rotated-at: "$(now+1h)"}}
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    RotationPolicySatisfied: {is: False RotationTimeInFuture, says: [is in the future]}
    Ready: False RotationTimeInFuture
