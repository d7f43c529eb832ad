# The message has the first five and the count; the list has all.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys:
    - {name: k1, minLength: 9}
    - {name: k2, minLength: 9}
    - {name: k3, minLength: 9}
    - {name: k4, minLength: 9}
    - {name: k5, minLength: 9}
    - {name: k6, minLength: 9}
    - {name: k7, minLength: 9}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {k1: x, k2: x, k3: x, k4: x, k5: x, k6: x, k7: x}
expect:
  conditions:
    KeysValid:
      is: False KeysInvalid
      says:
      - '7 rules are broken: "k1" has fewer than 9 bytes'
      - '"k5" has fewer than 9 bytes and 2 more.'
    Ready: False KeysInvalid
  violations:
  - {key: k1, rule: minLength}
  - {key: k2, rule: minLength}
  - {key: k3, rule: minLength}
  - {key: k4, rule: minLength}
  - {key: k5, rule: minLength}
  - {key: k6, rule: minLength}
  - {key: k7, rule: minLength}
