# The template names another namespace, and the SealedSecret is not cluster-wide.
# flags:
# findings: warning SealedForOtherNamespace
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: app-keys, namespace: c09}
spec:
  encryptedData: {token: AAZtYWRlLXVwIGNpcGhlcnRleHQ=}
  template:
    metadata: {name: app-keys, namespace: c09-main}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app, namespace: c09}
spec:
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      containers:
      - name: app
        image: registry.example.test/app:1
        env:
        - name: TOKEN
          valueFrom:
            secretKeyRef: {name: app-keys, key: token}
