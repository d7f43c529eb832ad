# A synced generation that is not a number makes the status stale.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys: [{name: KEY}]
    externalSecretRef: {name: web, apiVersion: external-secrets.io/v1}
    policy: {requireExternalSecretReady: true}
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata:
      name: web
      ownerReferences:
      - {apiVersion: external-secrets.io/v1, kind: ExternalSecret, name: web, uid: es-uid, controller: true}
    stringData: {KEY: a value}
  externalSecret:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, uid: es-uid, generation: 1}
    spec:
      refreshInterval: "1h"
    status:
      binding: {name: web}
      conditions: [{type: Ready, status: "True", reason: SecretSynced, message: secret synced}]
      refreshTime: "$(now-30m)"
      syncedResourceVersion: abc-1
expect:
  conditions:
    KeysValid: True RulesSatisfied
    ExternalSecretReady: Unknown ExternalSecretStale
    Ready: Unknown ExternalSecretStale
