# The Secret is made in one namespace and read in another.
# flags:
# findings: warning SimilarSecret
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: directory, namespace: config}
spec:
  secretStoreRef: {kind: SecretStore, name: vault}
  data: [{secretKey: token, remoteRef: {key: shop/directory}}]
---
apiVersion: example.com/v1
kind: GroupSync
metadata: {name: teams, namespace: sync}
spec:
  providers: [{name: main, github: {credentialsSecret: {name: directory, namespace: sync}}}]
