# The store logs in with a key that the Secret lacks.
# flags:
# findings: error KeyNotMade
apiVersion: v1
kind: Secret
metadata: {name: approle, namespace: shop}
stringData: {secret_id: placeholder}
---
apiVersion: external-secrets.io/v1
kind: SecretStore
metadata: {name: vault, namespace: shop}
spec:
  provider:
    vault:
      server: https://vault.example
      auth: {appRole: {path: approle, roleId: shop, secretRef: {name: approle, key: secret-id}}}
