# An unused Secret has nearly the name that is read.
# flags:
# findings: warning SimilarSecret
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: build-cluster, namespace: shop}
spec:
  secretStoreRef: {kind: SecretStore, name: vault}
  data: [{secretKey: kubeconfig, remoteRef: {key: shop/build-cluster}}]
---
apiVersion: kubernetes.crossplane.io/v1alpha1
kind: ProviderConfig
metadata: {name: east}
spec:
  credentials:
    source: Secret
    secretRef: {namespace: shop, name: build-east-cluster, key: kubeconfig}
