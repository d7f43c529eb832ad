# An unused Secret has the key that is taken.
# flags:
# findings: warning SimilarSecret
apiVersion: v1
kind: Secret
metadata: {name: database, namespace: shop}
stringData: {report_key: placeholder}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: app
          env: [{name: VALUE, valueFrom: {secretKeyRef: {name: reporter, key: report_key}}}]
