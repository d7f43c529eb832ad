# "$(cat FILE)" removes only the \n of a Windows line end. Several lines, a binary key, JSON and a pattern excuse the \r.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: A}, {name: LINES}, {name: BINARY}, {name: JSON}, {name: MEANT, pattern: '\r$'}]
    policy: {requirePlausibleValues: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    data: {BINARY: /wAN}
    stringData: {A: "made-up-token\r", LINES: "two\r\nlines\r", JSON: "{\"a\": 1}\r", MEANT: "line\r"}
expect:
  conditions:
    KeysValid: {is: False KeysInvalid, says: ['"A" ends in a carriage return', Windows line ends]}
    Ready: False KeysInvalid
  violations: [{key: A, rule: plausibility}]
