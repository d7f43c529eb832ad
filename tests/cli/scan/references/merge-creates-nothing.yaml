# creationPolicy Merge never creates the Secret.
# flags: --complete
# findings: error SecretNotMade
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: app, namespace: shop}
spec:
  secretStoreRef: {name: store, kind: ClusterSecretStore}
  target: {name: app, creationPolicy: Merge}
  data: [{secretKey: A, remoteRef: {key: A}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      containers:
      - name: api
        image: example.com/api
        env:
        - {name: V0, valueFrom: {secretKeyRef: {name: app, key: A}}}
