apiVersion: v1
kind: Secret
metadata: {name: mail}
stringData: {token: made-up-for-this-test}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      containers:
        - name: app
          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: mail, key: tokn}}}]
