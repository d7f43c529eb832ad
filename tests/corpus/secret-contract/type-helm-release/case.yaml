# A Secret whose type is on the deny-list is found but not evaluated.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: absent}]
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata: {name: web}
    type: helm.sh/release.v1
    stringData: {release: a record}
expect:
  conditions:
    KeysValid: {is: Unknown TypeNotPermitted, says: [helm.sh/release.v1]}
    Ready: Unknown TypeNotPermitted
