# A definite violation takes precedence over an unknown result.
except: {controller: An API server stores no Secret of more than 1 MiB.}
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY, format: JSON}, {name: gone}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    stringData: {KEY: {$repeat: a, $times: 1048577}}
expect:
  conditions:
    KeysValid: False KeysInvalid
    Ready: False KeysInvalid
  missingKeys: [gone]
