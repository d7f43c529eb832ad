# The age of a Secret can be evaluated without looking into it.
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
    metadata: {name: web, annotations: {secrets.codepop.tech/rotated-at: "$(now-1h)"}}
    type: helm.sh/release.v1
    stringData: {KEY: a value}
expect:
  conditions:
    KeysValid: Unknown TypeNotPermitted
    RotationPolicySatisfied: True WithinMaxAge
    Ready: Unknown TypeNotPermitted
