# A required key that is absent is missing, and is not a violation beside.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: b}, {name: a, minLength: 3}, {name: c, required: false}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {x: x}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['2 required keys are missing: "a", "b"']}
    Ready: {is: False KeysInvalid, says: [KeysValid is False (KeysInvalid)]}
  missingKeys: [a, b]
