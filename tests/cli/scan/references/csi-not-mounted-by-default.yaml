# Without --complete, a class that nothing mounts is a warning.
# flags:
# findings: warning MakerLeftOut
apiVersion: secrets-store.csi.x-k8s.io/v1
kind: SecretProviderClass
metadata: {name: app, namespace: shop}
spec:
  provider: aws
  secretObjects: [{secretName: app, type: Opaque, data: [{key: A, objectName: a}]}]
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
