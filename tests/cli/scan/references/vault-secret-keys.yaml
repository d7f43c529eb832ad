# A VaultSecret with `keys` makes only those.
# flags:
# findings: error KeyNotMade
apiVersion: ricoberger.de/v1alpha1
kind: VaultSecret
metadata: {name: mail, namespace: shop}
spec: {path: kv/shop/mail, type: Opaque, keys: [token]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: app
          env: [{name: VALUE, valueFrom: {secretKeyRef: {name: mail, key: login}}}]
