# The Vault Secrets Operator makes the destination.
# flags: --complete
# findings:
apiVersion: secrets.hashicorp.com/v1beta1
kind: HCPVaultSecretsApp
metadata: {name: app, namespace: shop}
spec: {appName: app, destination: {name: app, create: true}}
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
