# Under the policy the error of a Go template inside a value is a violation.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A}, {name: B}]
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {A: 'postgres://app:pw@db:%!s(float64=5432)/app', B: Bearer <no value>}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: [that a Go template prints]}
    Ready: False KeysInvalid
  violations: [{key: A, rule: plausibility}, {key: B, rule: plausibility}]
