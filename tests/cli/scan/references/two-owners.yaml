# The second ExternalSecret fails, so the Secret never has both keys.
# flags: --complete
# findings: error MakerConflict
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: one, namespace: shop}
spec:
  secretStoreRef: {name: store, kind: ClusterSecretStore}
  target: {name: app}
  data: [{secretKey: A, remoteRef: {key: A}}]
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: two, namespace: shop}
spec:
  secretStoreRef: {name: store, kind: ClusterSecretStore}
  target: {name: app}
  data: [{secretKey: B, remoteRef: {key: B}}]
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
        - {name: V1, valueFrom: {secretKeyRef: {name: app, key: B}}}
