# The producer is reported before the workloads, and these before the age.
object:
  apiVersion: secrets.codepop.tech/v1alpha1
  kind: SecretContract
  metadata: {name: web}
  spec:
    secretRef: {name: web}
    requiredKeys:
    - {name: DB_USERNAME, required: true, nonEmpty: true}
    - {name: DB_PASSWORD, required: true, minLength: 16, maxLength: 256}
    - {name: provider.json, envName: PROVIDER_CONFIG, required: true, format: JSON}
    externalSecretRef: {name: web, apiVersion: external-secrets.io/v1}
    workloadRefs:
    - apiVersion: apps/v1
      kind: Deployment
      name: web
      containers: [api]
      includeInitContainers: false
      consumption: EnvVars
    injection: {mode: Disabled}
    rotation:
      restartOnChange: false
      maxAge: "720h"
      rotatedAtAnnotation: secrets.codepop.tech/rotated-at
    policy:
      requireExternalSecretReady: true
      requireWorkloadReference: true
      requireRotationPolicy: true
facts:
  secret:
    apiVersion: v1
    kind: Secret
    metadata:
      name: web
      ownerReferences:
      - {apiVersion: external-secrets.io/v1, kind: ExternalSecret, name: web, uid: es-uid, controller: true}
      annotations: {secrets.codepop.tech/rotated-at: "$(now-800h)"}
    stringData:
      DB_USERNAME: app
      DB_PASSWORD: correct horse battery
      provider.json: '{"region": "a"}'
  externalSecret:
    apiVersion: external-secrets.io/v1
    kind: ExternalSecret
    metadata: {name: web, uid: es-uid, generation: 1}
    spec:
      refreshInterval: "1h"
    status:
      binding: {name: web}
      conditions:
      - {type: Ready, status: "False", reason: SecretSyncedError, message: secret synced}
      refreshTime: "$(now-30m)"
      syncedResourceVersion: "1-52f204393431cefafd4088eef"
  workloads:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web}
    spec:
      template:
        spec:
          containers:
          - name: api
            env:
            - {name: DB_USERNAME, valueFrom: {secretKeyRef: {name: web, key: DB_USERNAME}}}
            - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: web, key: DB_PASSWORD}}}
expect:
  conditions:
    KeysValid: True RulesSatisfied
    ExternalSecretReady: False ExternalSecretNotReady
    WorkloadsConfigured: False ReferenceMissing
    RotationPolicySatisfied: False MaxAgeExceeded
    Ready: False ExternalSecretNotReady
  workloadFindings:
  - {kind: Deployment, name: web, container: api, key: provider.json, reason: ReferenceMissing}
