apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: mail}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  data: [{secretKey: token, remoteRef: {key: shop/mail}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      containers:
        - name: app
          env: [{name: LOGIN, valueFrom: {secretKeyRef: {name: mail, key: login}}}]
