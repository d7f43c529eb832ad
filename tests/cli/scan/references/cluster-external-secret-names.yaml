# externalSecretName names the ExternalSecrets that the operator creates. Their Secret has the name of the target.
# flags: --complete
# findings:
apiVersion: external-secrets.io/v1
kind: ClusterExternalSecret
metadata: {name: mail}
spec:
  externalSecretName: mail-sync
  externalSecretSpec:
    target: {name: mail-login}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: app
          envFrom: [{secretRef: {name: mail-login}}]
