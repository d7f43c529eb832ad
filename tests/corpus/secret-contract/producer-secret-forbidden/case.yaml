# The result depends on the Secret, which cannot be read.
except:
  controller: The account of these tests may read everything.
  commandLine: Files need no right to be read.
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
  secret: forbidden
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
      syncedResourceVersion: "1-52f204393431cefafd4088eef"
expect:
  conditions:
    SecretExists: Unknown AccessDenied
    KeysValid: Unknown AccessDenied
    ExternalSecretReady: Unknown AccessDenied
    Ready: Unknown AccessDenied
