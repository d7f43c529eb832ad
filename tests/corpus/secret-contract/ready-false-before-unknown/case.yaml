# False takes precedence over Unknown.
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
    metadata: {name: web}
    type: helm.sh/release.v1
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: Unknown TypeNotPermitted
    RotationPolicySatisfied: False RotationTimeMissing
    Ready: {is: False RotationTimeMissing, says: [RotationPolicySatisfied is False]}
